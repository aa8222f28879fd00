/**
 * Assembles small WebAssembly modules (https://webassembly.github.io/spec/core/binary), for loops over bytes
 * that need what JavaScript lacks: 64-bit integers, and memory access without bounds checks.
 *
 * Code is written as expressions. `add(at, 8)` is the sequence of instructions that leaves a sum on the
 * stack; a plain number as an operand is a 32-bit constant. Operations use 32 bits unless they are in `wide`
 * or `vector`.
 */

export type Code = readonly number[]
type Operand = Code | number

export const I32 = 0x7f
export const I64 = 0x7e
export const V128 = 0x7b
type Type = typeof I32 | typeof I64 | typeof V128

export const PAGE: number = 64 * 1024
const NO_RESULT = 0x40
const END = 0x0b

/** Encodes a number in LEB128. */
function unsigned(n: number): number[] {
  const bytes: number[] = []
  for (; n >= 0x80; n >>>= 7) bytes.push((n & 0x7f) | 0x80)
  return [...bytes, n]
}

function signed(n: number): number[] {
  const bytes: number[] = []
  for (;;) {
    const low = n & 0x7f
    n >>= 7
    if ((n === 0 && (low & 0x40) === 0) || (n === -1 && (low & 0x40) !== 0)) return [...bytes, low]
    bytes.push(low | 0x80)
  }
}

const code = (operand: Operand): Code => (typeof operand === 'number' ? [0x41, ...signed(operand)] : operand)

const taking =
  (...instruction: number[]) =>
  (...operands: Operand[]): Code => [...operands.flatMap(code), ...instruction]

/** The value of a parameter or of a local variable; the latter are numbered after the parameters. */
export const local = (index: number): Code => [0x20, index]
export const set = (variable: Code, value: Operand): Code => [...code(value), 0x21, variable[1]!]

export const add = taking(0x6a)
export const subtract = taking(0x6b)
export const multiply = taking(0x6c)
export const and = taking(0x71)
export const or = taking(0x72)
export const xor = taking(0x73)
export const shiftLeft = taking(0x74)
/** Shifts in zeros from the left; comparisons are also unsigned. */
export const shiftRight = taking(0x76)
export const isZero = taking(0x45)
export const equal = taking(0x46)
export const less = taking(0x49)
export const notLess = taking(0x4f)

/** Reads and writes at an address plus `offset`, aligned or not; the address is the first operand. */
export const loadByte = (address: Operand, offset = 0): Code => taking(0x2d, 0, ...unsigned(offset))(address)
export const loadWord = (address: Operand, offset = 0): Code => taking(0x28, 0, ...unsigned(offset))(address)
export const storeByte = (address: Operand, value: Operand, offset = 0): Code =>
  taking(0x3a, 0, ...unsigned(offset))(address, value)
export const storeWord = (address: Operand, value: Operand): Code => taking(0x36, 0, 0)(address, value)

export const wide = {
  load: (address: Operand, offset = 0): Code => taking(0x29, 0, ...unsigned(offset))(address),
  store: (address: Operand, value: Code): Code => taking(0x37, 0, 0)(address, value),
  add: taking(0x7c),
  xor: taking(0x85),
  /** The number of set bits. */
  population: taking(0x7b),
  /** The number of bits is a constant. */
  shiftRight: (value: Code, bits: number): Code => [...value, 0x42, ...signed(bits), 0x88],
  /** The lower 32 bits. */
  low: taking(0xa7),
}

const simd = (opcode: number, ...more: number[]): ((...operands: Operand[]) => Code) =>
  taking(0xfd, ...unsigned(opcode), ...more)

/** Sixteen bytes, or four words. */
export const vector = {
  load: (address: Operand, offset = 0): Code => simd(0, 0, ...unsigned(offset))(address),
  store: (address: Operand, value: Code, offset = 0): Code =>
    simd(11, 0, ...unsigned(offset))(address, value),
  repeatByte: simd(15),
  /** -1 for each byte that is equal, 0 for the others. */
  equalBytes: simd(35),
  subtractBytes: simd(113),
  not: simd(77),
  constant: (bytes: readonly number[]): Code => simd(12, ...bytes)(),
  /** The bytes of `value` at these positions. */
  shuffle: (value: Code, positions: readonly number[]): Code => simd(13, ...positions)(value, value),
  /** The same with positions in a vector. */
  swizzle: simd(14),
  word: (value: Code, position: number): Code => simd(27, position)(value),
  and: simd(78),
  andNot: simd(79),
  or: simd(80),
  xor: simd(81),
  /** The number of set bits in each byte. */
  population: simd(98),
  maxOfBytes: simd(121),
  /** Adds the four bytes of each word. */
  sumsOfBytes: (value: Code): Code => simd(127)(simd(125)(value)),
  shiftWordsLeft: simd(171),
  shiftWordsRight: simd(173),
  addWords: simd(174),
  /** Eight bytes from memory, each widened to 16 bits; or four numbers of 16 bits, each to a word. */
  loadSignedBytes: simd(1, 0, 0),
  loadUnsignedBytes: simd(2, 0, 0),
  loadSignedShorts: simd(3, 0, 0),
  multiplyShorts: simd(149),
  subtractShorts: simd(145),
  /** Multiplies signed numbers of 16 bits, and adds the two products of each word. */
  dotOfShorts: simd(186),
  addLongs: simd(206),
  shiftLongsRight: simd(205),
  multiplyLongs: simd(213),
  /** The 64-bit products of the first two unsigned words. */
  productsOfWords: simd(222),
  addFloats: simd(228),
  subtractFloats: simd(229),
  multiplyFloats: simd(230),
  addDoubles: simd(240),
  subtractDoubles: simd(241),
  multiplyDoubles: simd(242),
}

/** A block of code; `leave(0)` in it continues after its end. Each block or loop in between adds one. */
export const block = (...body: Code[]): Code => [0x02, NO_RESULT, ...body.flat(), END]
/** A block of code that runs once; `leave(0)` in it restarts it. */
export const loop = (...body: Code[]): Code => [0x03, NO_RESULT, ...body.flat(), END]
export const when = (condition: Operand, ...body: Code[]): Code => [
  ...code(condition),
  0x04,
  NO_RESULT,
  ...body.flat(),
  END,
]
export const choose = (condition: Operand, then: Operand, otherwise: Operand): Code =>
  taking(0x1b)(then, otherwise, condition)
export const leave = (depth: number): Code => [0x0c, depth]
export const leaveIf = (depth: number, condition: Code): Code => [...condition, 0x0d, depth]
export const giveBack = taking(0x0f)

export interface Func {
  readonly name: string
  /** Number of parameters, all 32-bit integers. */
  readonly parameters: number
  /** Whether it returns a 32-bit integer. */
  readonly returns: boolean
  readonly locals: readonly Type[]
  readonly body: readonly Code[]
}

/** A module that exports its functions, and a `memory` with this initial size in bytes. */
export function assemble(functions: readonly Func[], memoryBytes: number): WebAssembly.Module {
  const list = (items: readonly Code[]): Code => [...unsigned(items.length), ...items.flat()]
  const sized = (content: Code): Code => [...unsigned(content.length), ...content]
  const section = (id: number, items: readonly Code[]): Code => [id, ...sized(list(items))]
  const named = (name: string): Code => sized([...Buffer.from(name, 'latin1')])
  const values = (count: number): Code => list(new Array<Code>(count).fill([I32]))
  return new WebAssembly.Module(
    Uint8Array.from([
      ...[0, 0x61, 0x73, 0x6d, 1, 0, 0, 0],
      ...section(
        1,
        functions.map(({ parameters, returns }) => [0x60, ...values(parameters), ...values(returns ? 1 : 0)]),
      ),
      ...section(
        3,
        functions.map((_, i) => [i]),
      ),
      ...section(5, [[0, ...unsigned(Math.ceil(memoryBytes / PAGE))]]),
      ...section(7, [...functions.map(({ name }, i) => [...named(name), 0, i]), [...named('memory'), 2, 0]]),
      ...section(
        10,
        functions.map(({ locals, body }) =>
          sized([...list(locals.map(type => [1, type])), ...body.flat(), END]),
        ),
      ),
    ]),
  )
}
