/**
 * The inner loops of distances, in WebAssembly for its vector instructions. The arena is not WebAssembly
 * memory, so a kernel works on copies, at two places of a small workspace.
 *
 * Only instructions with one defined result are used, and sums are taken in a fixed order. So every machine
 * computes the same bits, and a replica builds the same graph as its primary.
 */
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
} from '../../../shared/bytes/assembler.ts'
import { withView } from '../../../shared/bytes/view.ts'

/** The most bytes of a vector's components. */
export const VECTOR_BYTES_MAX: number = 256 * 1024
/** A kernel reads whole steps of up to this many bytes, so zeros must follow a vector up to a multiple. */
export const STEP_BYTES = 64
/** Where components begin in the workspace. There is room for a header before each place. */
export const QUERY_PLACE = 1024
export const OTHER_PLACE: number = QUERY_PLACE + VECTOR_BYTES_MAX + 2048
/** Sums that do not wait for each other. */
const ACCUMULATORS = 4

export type Component = 'FLOAT32' | 'FLOAT64' | 'FLOAT16' | 'BFLOAT16' | 'INT8' | 'UINT8' | 'BIT'

/**
 * Compares `size` bytes at two places. It leaves 16 bytes of partial sums at the start of the workspace:
 * floats, doubles, or words for components that are integers.
 */
export type Kernel = (a: number, b: number, size: number) => void

export interface Workspace {
  readonly bytes: Buffer & { view: DataView }
  readonly words: Int32Array
  readonly floats: Float32Array
  readonly doubles: Float64Array
  /** The sum of products. */
  dot(component: Component): Kernel
  /** The sum of squared differences. */
  squares(component: Component): Kernel
}

type Operation = (a: Code, b: Code) => Code

interface Arithmetic {
  readonly add: Operation
  readonly subtract: Operation
  readonly multiply: Operation
}

interface Lanes extends Arithmetic {
  /** Reads `bytes` of components, and widens them for the arithmetic. */
  readonly load: (address: Code) => Code
  readonly bytes: number
}

let made: Workspace | null = null

/** The only instance, created on first use. */
export function workspace(): Workspace {
  made ??= instantiate()
  return made
}

function instantiate(): Workspace {
  const functions = Object.entries(lanesOfComponents()).flatMap(([name, lanes]) => [
    summing(`dot ${name}`, lanes, lanes.multiply),
    summing(`squares ${name}`, lanes, (a, b) => [...set(a, lanes.subtract(a, b)), ...lanes.multiply(a, a)]),
  ])
  const { exports } = new WebAssembly.Instance(assemble(functions, OTHER_PLACE + VECTOR_BYTES_MAX))
  const { buffer } = exports.memory as WebAssembly.Memory
  return {
    bytes: withView(Buffer.from(buffer)),
    words: new Int32Array(buffer),
    floats: new Float32Array(buffer),
    doubles: new Float64Array(buffer),
    dot: component => exports[`dot ${component}`] as Kernel,
    squares: component => exports[`squares ${component}`] as Kernel,
  }
}

function lanesOfComponents(): Record<Component, Lanes> {
  const floats = { add: vector.addFloats, subtract: vector.subtractFloats, multiply: vector.multiplyFloats }
  const shorts = { add: vector.addWords, subtract: vector.subtractShorts, multiply: vector.dotOfShorts }
  const shifted = (address: Code, bits: number): Code =>
    vector.shiftWordsLeft(vector.loadSignedShorts(address), bits)
  // Exponent and fraction move to their places in a float; the factor 2^112 corrects the exponent's bias.
  const loadHalves = (address: Code): Code =>
    vector.multiplyFloats(vector.and(shifted(address, 13), fourTimes(0x8fffe000)), fourTimes(0x77800000))
  return {
    FLOAT32: { ...floats, load: vector.load, bytes: 16 },
    FLOAT64: {
      add: vector.addDoubles,
      subtract: vector.subtractDoubles,
      multiply: vector.multiplyDoubles,
      load: vector.load,
      bytes: 16,
    },
    FLOAT16: { ...floats, load: loadHalves, bytes: 8 },
    BFLOAT16: { ...floats, load: address => shifted(address, 16), bytes: 8 },
    INT8: { ...shorts, load: vector.loadSignedBytes, bytes: 8 },
    UINT8: { ...shorts, load: vector.loadUnsignedBytes, bytes: 8 },
    BIT: {
      add: vector.addWords,
      subtract: vector.xor,
      multiply: (a, b) => vector.sumsOfBytes(vector.population(vector.and(a, b))),
      load: vector.load,
      bytes: 16,
    },
  }
}

function fourTimes(word: number): Code {
  return vector.constant(Array.from({ length: 16 }, (_, byte) => (word >>> (8 * (byte & 3))) & 0xff))
}

/** `term` gets two variables, which it may change. */
function summing(name: string, lanes: Lanes, term: Operation): Func {
  const [a, b, end, left, right] = [local(0), local(1), local(2), local(3), local(4)]
  const sums = Array.from({ length: ACCUMULATORS }, (_, i) => local(5 + i))
  const body = [
    // Turns the size into the end position.
    set(end, add(a, end)),
    loop(
      ...sums.flatMap((sum, i) => [
        set(left, lanes.load(add(a, i * lanes.bytes))),
        set(right, lanes.load(add(b, i * lanes.bytes))),
        set(sum, lanes.add(sum, term(left, right))),
      ]),
      set(a, add(a, ACCUMULATORS * lanes.bytes)),
      set(b, add(b, ACCUMULATORS * lanes.bytes)),
      leaveIf(0, less(a, end)),
    ),
    vector.store(
      0,
      sums.reduce((all, one) => lanes.add(all, one)),
    ),
  ]
  return { name, parameters: 3, returns: false, locals: new Array(2 + ACCUMULATORS).fill(V128), body }
}
