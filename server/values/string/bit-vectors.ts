/**
 * Operations on sixteen bytes at a time: JavaScript has no vector instructions, but WebAssembly does. The
 * module is assembled below by hand and works on a small memory of its own, to which pieces of each string
 * are copied. Measured for 1 MB (ms): AND of two strings 0.18, by words in JavaScript 0.35 (redis-server 7.0
 * 0.19); counting 0.11, in JavaScript 0.42 (0.35).
 */

/** Size of a piece in bytes; a place is its offset in `bytes`. */
export const PIECE = 16 * 1024
const PLACES = 5
/**
 * The offset of the first place. Long strings begin a few bytes into a page of memory, and AMD's processors
 * take five times as long for a copy (`rep movsb`) if source and target have the same offset in their pages.
 */
export const FIRST_PLACE = 2048

export interface BitVectors {
  /** The module's memory: five pieces. */
  readonly bytes: Uint8Array
  /**
   * Combines `size` bytes, rounded up to a multiple of 16, at places `a` and `b`; writes the result to place
   * `to`.
   */
  and(a: number, b: number, to: number, size: number): void
  or(a: number, b: number, to: number, size: number): void
  xor(a: number, b: number, to: number, size: number): void
  /** The bits of `a` that are not set in `b`. */
  andNot(a: number, b: number, to: number, size: number): void
  /**
   * The greater of each byte at `a` and the number of six bits with the same index at `b`, where they are
   * packed with the lowest bits first. Reads four bytes beyond them.
   */
  maxOfPacked(a: number, b: number, to: number, size: number): void
  /** Number of set bits in `size` bytes, rounded up to a multiple of 16, at place `a`. */
  count(a: number, size: number): number
}

let made: BitVectors | null = null

/** The only instance, created on first use (0.3 ms). */
export function bitVectors(): BitVectors {
  made ??= instantiate()
  return made
}

function instantiate(): BitVectors {
  const { exports } = new WebAssembly.Instance(new WebAssembly.Module(assemble()))
  const { memory, ...functions } = exports as unknown as Omit<BitVectors, 'bytes'> & {
    memory: WebAssembly.Memory
  }
  return { ...functions, bytes: new Uint8Array(memory.buffer) }
}

// The assembler: WebAssembly's binary format, https://webassembly.github.io/spec/core/binary
// -----------------------

const I32 = 0x7f
const V128 = 0x7b
const EMPTY = 0x40
const LOOP = 0x03
const END = 0x0b
const BRANCH_IF = 0x0d
const GET = 0x20
const SET = 0x21
const TEE = 0x22
const CONST = 0x41
const ADD = 0x6a
const LESS = 0x49
const PAGE = 64 * 1024

function number(n: number): number[] {
  const bytes: number[] = []
  for (; n >= 0x80; n >>>= 7) bytes.push((n & 0x7f) | 0x80)
  return [...bytes, n]
}

const simd = (opcode: number): number[] => [0xfd, ...number(opcode)]
const ALIGNED = [4, 0]
const LOAD = [...simd(0), ...ALIGNED]
const STORE = [...simd(11), ...ALIGNED]
const VECTOR = simd(12)
const SHUFFLE = simd(13)
const AND = simd(78)
const AND_NOT = simd(79)
const OR = simd(80)
const XOR = simd(81)
const POPULATION = simd(98)
const MAX_OF_BYTES = simd(121)
const PAIRS_OF_BYTES = simd(125)
const PAIRS_OF_SHORTS = simd(127)
const SHIFT_WORDS = simd(171)
const ADD_WORDS = simd(174)
const LANE = simd(27)
/** Adds to a local variable; `then` keeps the sum on the stack (TEE) or not (SET). */
const step = (local: number, then: number, by = 16): number[] => [GET, local, CONST, by, ADD, then, local]

/** Parameters: a, b, to, size. `to` advances to the end of the result. Local variable 4 is a vector. */
function combining(operation: number[], stepOfB = 16): number[] {
  const result = [GET, 2, GET, 0, ...LOAD, GET, 1, ...LOAD, ...operation, ...STORE]
  const again = [...step(0, SET), ...step(1, SET, stepOfB), ...step(2, TEE), GET, 3, LESS, BRANCH_IF, 0]
  // Turns the size into the end position.
  return [1, 1, V128, GET, 2, GET, 3, ADD, SET, 3, LOOP, EMPTY, ...result, ...again, END, END]
}

/** Turns the first twelve bytes of the vector on the stack into sixteen of six bits each. */
function unpacking(): number[] {
  const lanes = (of: (word: number, byte: number) => number): number[] =>
    Array.from({ length: 16 }, (_, lane) => of(lane >> 2, lane & 3))
  // Each word gets three bytes; then number n of a word moves up by 2n bits, to byte n.
  const spread = [TEE, 4, GET, 4, ...SHUFFLE, ...lanes((word, byte) => 3 * word + byte), SET, 4]
  const moved = (n: number): number[] => {
    const mask = [...VECTOR, ...lanes((_, byte) => (byte === n ? 63 : 0))]
    return [GET, 4, CONST, 2 * n, ...SHIFT_WORDS, ...mask, ...AND]
  }
  return [...spread, ...moved(0), ...[1, 2, 3].flatMap(n => [...moved(n), ...OR])]
}

/** Parameters: a, size. A local variable holds four sums of 32 bits. */
function counting(): number[] {
  const sums = [
    GET,
    2,
    GET,
    0,
    ...LOAD,
    ...POPULATION,
    ...PAIRS_OF_BYTES,
    ...PAIRS_OF_SHORTS,
    ...ADD_WORDS,
    SET,
    2,
  ]
  const again = [...step(0, TEE), GET, 1, LESS, BRANCH_IF, 0]
  const lane = (n: number): number[] => [GET, 2, ...LANE, n]
  const total = [...lane(0), ...lane(1), ADD, ...lane(2), ADD, ...lane(3), ADD]
  return [1, 1, V128, GET, 0, GET, 1, ADD, SET, 1, LOOP, EMPTY, ...sums, ...again, END, ...total, END]
}

function assemble(): Uint8Array<ArrayBuffer> {
  const list = (items: number[][]): number[] => [...number(items.length), ...items.flat()]
  const section = (id: number, content: number[]): number[] => [id, ...number(content.length), ...content]
  const exported = (name: string, kind: number, index: number): number[] => [
    ...number(name.length),
    ...Buffer.from(name, 'latin1'),
    kind,
    index,
  ]
  const maxOfPacked = combining([...unpacking(), ...MAX_OF_BYTES], 12)
  const bodies = [combining(AND), combining(OR), combining(XOR), combining(AND_NOT), maxOfPacked, counting()]
  const names = ['and', 'or', 'xor', 'andNot', 'maxOfPacked', 'count']
  const four = [0x60, ...list([[I32], [I32], [I32], [I32]]), 0]
  const two = [0x60, ...list([[I32], [I32]]), ...list([[I32]])]
  return Uint8Array.from([
    ...[0, 0x61, 0x73, 0x6d, 1, 0, 0, 0],
    ...section(1, list([four, two])),
    ...section(3, list([[0], [0], [0], [0], [0], [1]])),
    ...section(5, list([[0, Math.ceil((FIRST_PLACE + PIECE * PLACES) / PAGE)]])),
    ...section(7, list([...names.map((name, i) => exported(name, 0, i)), exported('memory', 2, 0)])),
    ...section(10, list(bodies.map(body => [...number(body.length), ...body]))),
  ])
}
