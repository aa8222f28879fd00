/** The eight 64-bit lanes in which XXH3 accumulates an input of more than 240 bytes, in WebAssembly. */
import {
  add,
  assemble,
  type Code,
  type Func,
  leaveIf,
  less,
  local,
  loop,
  set,
  V128,
  vector,
} from './assembler.ts'
import { copyBytes } from './copy.ts'
import { type Viewed, withView } from './view.ts'

/** Size of a stripe, and of a block of 16 stripes, after which the lanes are scrambled. */
const STRIPE = 64
const BLOCK = 1024
const PIECE = 16 * BLOCK

/** Places in the module's memory, which begins with the lanes. */
const INITIAL = 64
const SECRET = 128
const SCRAMBLE_KEY = SECRET + 128
const LAST_STRIPE_KEY = SECRET + 121
const INPUT = 2048

const INITIAL_LANES = [
  0xc2b2ae3dn,
  0x9e3779b185ebca87n,
  0xc2b2ae3d27d4eb4fn,
  0x165667b19e3779f9n,
  0x85ebca77c2b2ae63n,
  0x85ebca77n,
  0x27d4eb2f165667c5n,
  0x9e3779b1n,
]
const PRIME_BYTES = [0xb1, 0x79, 0x37, 0x9e, 0, 0, 0, 0]
/** The offsets of the vectors in a stripe. */
const PAIRS = [0, 16, 32, 48]

interface Kernels {
  readonly memory: WebAssembly.Memory
  accumulate(at: number, end: number, key: number): void
  scramble(): void
}

export class Xxh3Lanes {
  /** Begins with the lanes of the last input, little-endian. */
  readonly bytes: Buffer & { view: DataView }
  private readonly kernels: Kernels

  constructor(secret: Uint8Array) {
    const { exports } = new WebAssembly.Instance(assemble([accumulating(), scrambling()], INPUT + PIECE))
    this.kernels = exports as unknown as Kernels
    this.bytes = withView(Buffer.from(this.kernels.memory.buffer))
    this.bytes.set(secret, SECRET)
    for (const [i, lane] of INITIAL_LANES.entries()) this.bytes.writeBigUInt64LE(lane, INITIAL + 8 * i)
  }

  take(input: Viewed, off: number, len: number): void {
    const { bytes, kernels } = this
    bytes.copyWithin(0, INITIAL, INITIAL + STRIPE)
    // The last byte never belongs to a complete block or stripe here, but to the last stripe.
    const whole = len - 1 - ((len - 1) % STRIPE)
    for (let done = 0; done < whole; done += PIECE) {
      const end = INPUT + Math.min(PIECE, whole - done)
      copyBytes(input, off + done, bytes, INPUT, end - INPUT)
      for (let at = INPUT; at < end; at += BLOCK) {
        kernels.accumulate(at, Math.min(at + BLOCK, end), SECRET)
        if (at + BLOCK <= end) kernels.scramble()
      }
    }
    copyBytes(input, off + len - STRIPE, bytes, INPUT, STRIPE)
    kernels.accumulate(INPUT, INPUT + STRIPE, LAST_STRIPE_KEY)
  }
}

/** Each lane adds the product of the two halves of its keyed word, and its neighbour adds the word itself. */
function accumulating(): Func {
  const [at, end, key, data, keyed] = [local(0), local(1), local(2), local(3), local(4)]
  const lanes = (pair: number): Code => local(5 + pair / 16)
  const words = (value: Code, ...order: number[]): Code =>
    vector.shuffle(
      value,
      order.flatMap(word => [0, 1, 2, 3].map(byte => 4 * word + byte)),
    )
  const products = vector.productsOfWords(words(keyed, 0, 2, 0, 2), words(keyed, 1, 3, 1, 3))
  const body = [
    ...PAIRS.map(pair => set(lanes(pair), vector.load(pair))),
    loop(
      ...PAIRS.flatMap(pair => [
        set(data, vector.load(at, pair)),
        set(keyed, vector.xor(data, vector.load(key, pair))),
        set(lanes(pair), vector.addLongs(lanes(pair), vector.addLongs(products, words(data, 2, 3, 0, 1)))),
      ]),
      set(at, add(at, STRIPE)),
      set(key, add(key, 8)),
      leaveIf(0, less(at, end)),
    ),
    ...PAIRS.map(pair => vector.store(pair, lanes(pair))),
  ]
  return { name: 'accumulate', parameters: 3, returns: false, locals: new Array(6).fill(V128), body }
}

function scrambling(): Func {
  const primes = vector.constant([...PRIME_BYTES, ...PRIME_BYTES])
  const body = PAIRS.map(pair => {
    const mixed = vector.xor(vector.load(pair), vector.shiftLongsRight(vector.load(pair), 47))
    return vector.store(
      pair,
      vector.multiplyLongs(vector.xor(mixed, vector.load(SCRAMBLE_KEY, pair)), primes),
    )
  })
  return { name: 'scramble', parameters: 0, returns: false, locals: [], body }
}
