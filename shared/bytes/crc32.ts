/**
 * CRC32 as in gzip, for the bytes of files. Node's zlib takes four instructions per byte, so long input is
 * first reduced with vectors: x^300 + x^155 + x^117 + x^89 + 1 is a multiple of the polynomial, and so is its
 * eighth power. Hence the sum stays the same if a byte is cleared and xored into four later ones, and only
 * the last few hundred bytes are left for zlib.
 */
import { crc32 as native } from 'node:zlib'
import { add, assemble, leaveIf, less, local, loop, set, vector } from './assembler.ts'

const DEGREE = 300
const DISTANCES = [155, 117, 89, 0].map(power => DEGREE - power)
/** Bytes per round of the loop. */
const ROUND = 64
const REDUCED_MIN = 1280
const PIECE = 16 * 1024
/** Positions in the module's memory: the rest for zlib, zeros, and the input. */
const REST = 0
const REST_MAX = 6 * ROUND
const INPUT = 2048

interface Kernel {
  /** Xors into each byte of `[to, end)` those at the distances before its counterpart at `from + DEGREE`. */
  readonly fold: (to: number, end: number, from: number) => void
  readonly memory: Uint8Array
  readonly firstWord: Int32Array
}

let made: Kernel | null = null

function kernel(): Kernel {
  const [to, end, from] = [local(0), local(1), local(2)]
  const round = [0, 16, 32, 48].map(at => {
    const earlier = DISTANCES.map(distance => vector.load(from, DEGREE - distance + at))
    const value = earlier.reduce((all, one) => vector.xor(all, one), vector.load(to, at))
    return vector.store(to, value, at)
  })
  const body = [
    loop(...round, set(to, add(to, ROUND)), set(from, add(from, ROUND)), leaveIf(0, less(to, end))),
  ]
  const program = assemble([{ name: 'fold', parameters: 3, returns: false, locals: [], body }], 2 * PIECE)
  const { exports } = new WebAssembly.Instance(program)
  const { fold, memory } = exports as unknown as Pick<Kernel, 'fold'> & { memory: WebAssembly.Memory }
  return { fold, memory: new Uint8Array(memory.buffer), firstWord: new Int32Array(memory.buffer, INPUT, 1) }
}

function reduced(bytes: Uint8Array, before: number): number {
  made ??= kernel()
  const { firstWord, fold, memory } = made
  const end = INPUT + bytes.length
  const cleared = (end - DEGREE) & -ROUND
  memory.set(bytes, INPUT)
  firstWord[0]! ^= ~before
  fold(INPUT, cleared, INPUT - DEGREE)
  memory.copyWithin(REST, cleared, end).fill(0, cleared, end)
  fold(REST, REST + REST_MAX, cleared - DEGREE)
  return native(memory.subarray(REST, REST + end - cleared), 0xffffffff)
}

/** `before` is the sum of the bytes that precede these. */
export function crc32(bytes: Uint8Array, before = 0): number {
  // zlib may take an empty buffer for a request to begin again.
  if (bytes.length < REDUCED_MIN) return bytes.length === 0 ? before : native(bytes, before)
  if (bytes.length <= PIECE) return reduced(bytes, before)
  let sum = before
  for (let at = 0; at < bytes.length; at += PIECE) sum = crc32(bytes.subarray(at, at + PIECE), sum)
  return sum
}

const BYTE = Int32Array.from({ length: 256 }, (_, byte) => ~native(Uint8Array.of(byte), 0xffffffff))
/** Four tables: the sums of a byte that is followed by none, one, two and three zeros. */
const TABLE = new Int32Array(1024)
TABLE.set(BYTE)
for (let at = 256; at < TABLE.length; at++)
  TABLE[at] = BYTE[TABLE[at - 256]! & 255]! ^ (TABLE[at - 256]! >>> 8)
/** For fewer bytes a loop is faster than a view and a call. */
const LOOPED_MAX = 384

/** The same for `bytes[from, to)`. */
export function crc32Within(bytes: Uint8Array, from: number, to: number, before: number): number {
  if (to - from > LOOPED_MAX) return crc32(bytes.subarray(from, to), before)
  let sum = ~before
  let at = from
  for (; at + 4 <= to; at += 4) {
    sum =
      TABLE[768 + ((sum ^ bytes[at]!) & 255)]! ^
      TABLE[512 + (((sum >>> 8) ^ bytes[at + 1]!) & 255)]! ^
      TABLE[256 + (((sum >>> 16) ^ bytes[at + 2]!) & 255)]! ^
      TABLE[(sum >>> 24) ^ bytes[at + 3]!]!
  }
  for (; at < to; at++) sum = TABLE[(sum ^ bytes[at]!) & 255]! ^ (sum >>> 8)
  return ~sum >>> 0
}
