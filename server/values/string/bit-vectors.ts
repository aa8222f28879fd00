/**
 * Operations on sixteen bytes at a time: JavaScript has no vector instructions, but WebAssembly does. The
 * module is assembled below and works on a small memory of its own, to which pieces of each string
 * are copied.
 */
import {
  add,
  assemble,
  type Code,
  type Func,
  I64,
  leaveIf,
  less,
  local,
  loop,
  set,
  V128,
  vector,
  wide,
} from '../../../shared/bytes/assembler.ts'
import { withView } from '../../../shared/bytes/view.ts'

/** Size of a piece in bytes; a place is its offset in `bytes`. */
export const PIECE = 16 * 1024
/** Every operation rounds its size up to a multiple of this many bytes. */
export const STEP = 128
const PLACES = 4
/**
 * The offset of the first place. Long strings begin a few bytes into a page of memory, and AMD's processors
 * take five times as long for a copy (`rep movsb`) if source and target have the same offset in their pages.
 */
export const FIRST_PLACE = 2048

export interface BitVectors {
  /** The module's memory: four pieces. */
  readonly bytes: Uint8Array
  /** Combines `size` bytes at places `a` and `b`; writes the result to place `to`. */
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
  /** Ignores `a`, like the next two. */
  not(a: number, b: number, to: number, size: number): void
  /** Widens `size` such numbers at `b` to bytes. */
  unpack(a: number, b: number, to: number, size: number): void
  /** The reverse, for bytes below 64. Writes four bytes beyond the result. */
  pack(a: number, b: number, to: number, size: number): void
  /** How many of `size` bytes at place `a` have this value. */
  occurrences(a: number, size: number, value: number): number
  /** Number of set bits in `size` bytes at place `a`. */
  count(a: number, size: number): number
}

let made: BitVectors | null = null

/** The only instance, created on first use. */
export function bitVectors(): BitVectors {
  made ??= instantiate()
  return made
}

function instantiate(): BitVectors {
  const { exports } = new WebAssembly.Instance(program())
  const { memory, ...functions } = exports as unknown as Omit<BitVectors, 'bytes'> & {
    memory: WebAssembly.Memory
  }
  return { ...functions, bytes: withView(Buffer.from(memory.buffer)) }
}

const advance = (variable: Code, by: number): Code => set(variable, add(variable, by))

/** The code for each part of a step. */
const unrolled = (partBytes: number, part: (index: number) => Code): Code[] =>
  Array.from({ length: STEP / partBytes }, (_, index) => part(index))

const lanes = (of: (word: number, byte: number) => number): number[] =>
  Array.from({ length: 16 }, (_, lane) => of(lane >> 2, lane & 3))

/** `combine` gets the vector at `a`, and a variable that holds the one at `b`. */
function combining(
  name: string,
  combine: (first: Code, second: Code) => Code,
  bytesOfB = 16,
  bytesOfResult = 16,
): Func {
  const [a, b, to, end, second] = [local(0), local(1), local(2), local(3), local(4)]
  const body = [
    // Turns the size into the end position.
    set(end, add(a, end)),
    loop(
      ...unrolled(16, i => [
        ...set(second, vector.load(b, i * bytesOfB)),
        ...vector.store(to, combine(vector.load(a, i * 16), second), i * bytesOfResult),
      ]),
      advance(a, STEP),
      advance(b, (STEP / 16) * bytesOfB),
      advance(to, (STEP / 16) * bytesOfResult),
      leaveIf(0, less(a, end)),
    ),
  ]
  return { name, parameters: 4, returns: false, locals: [V128], body }
}

/** Turns the first twelve bytes of a variable into sixteen of six bits each; the variable is changed. */
function unpacked(packed: Code): Code {
  // Each word gets three bytes; then number n of a word moves up by 2n bits, to byte n.
  const spread = set(
    packed,
    vector.shuffle(
      packed,
      lanes((word, byte) => 3 * word + byte),
    ),
  )
  const moved = (n: number): Code =>
    vector.and(
      vector.shiftWordsLeft(packed, 2 * n),
      vector.constant(lanes((_, byte) => (byte === n ? 63 : 0))),
    )
  return [...spread, ...[0, 1, 2, 3].map(moved).reduce((all, one) => vector.or(all, one))]
}

/** The reverse of `unpacked`. */
function packedOf(bytes: Code): Code {
  // Each pair of numbers becomes twelve bits, and each pair of those the lower three bytes of a word.
  const even = vector.and(bytes, vector.constant(lanes((_, byte) => (byte % 2 === 0 ? 63 : 0))))
  const pairs = vector.or(even, vector.shiftWordsRight(vector.xor(bytes, even), 2))
  const words = vector.dotOfShorts(pairs, vector.constant(lanes((_, byte) => [1, 0, 0, 16][byte]!)))
  const positions = lanes((word, byte) => Math.floor(((4 * word + byte) * 4) / 3) % 16)
  return [...set(bytes, words), ...vector.shuffle(bytes, positions)]
}

/** x86 counts the bits of a word in one instruction, and needs many for a vector. */
function counting(): Func {
  const [at, end, sum] = [local(0), local(1), local(2)]
  const body = [
    set(end, add(at, end)),
    loop(
      ...unrolled(8, i => set(sum, wide.add(sum, wide.population(wide.load(at, 8 * i))))),
      advance(at, STEP),
      leaveIf(0, less(at, end)),
    ),
    wide.low(sum),
  ]
  return { name: 'count', parameters: 2, returns: true, locals: [I64], body }
}

function occurring(): Func {
  const [at, end, value, wanted, sums, zero] = [local(0), local(1), local(2), local(3), local(4), local(5)]
  const matches = unrolled(16, i => vector.equalBytes(vector.load(at, 16 * i), wanted))
  const counts = matches.reduce((all, one) => vector.subtractBytes(all, one), zero)
  const body = [
    set(end, add(at, end)),
    set(wanted, vector.repeatByte(value)),
    loop(
      set(sums, vector.addWords(sums, vector.sumsOfBytes(counts))),
      advance(at, STEP),
      leaveIf(0, less(at, end)),
    ),
    [0, 1, 2, 3].map(n => vector.word(sums, n)).reduce((all, one) => add(all, one)),
  ]
  return { name: 'occurrences', parameters: 3, returns: true, locals: [V128, V128, V128], body }
}

function program(): WebAssembly.Module {
  const functions = [
    ...(['and', 'or', 'xor', 'andNot'] as const).map(name => combining(name, vector[name])),
    combining('maxOfPacked', (bytes, packed) => vector.maxOfBytes(bytes, unpacked(packed)), 12),
    combining('not', (_, bytes) => vector.not(bytes)),
    combining('unpack', (_, packed) => unpacked(packed), 12),
    combining('pack', (_, bytes) => packedOf(bytes), 16, 12),
    occurring(),
    counting(),
  ]
  return assemble(functions, FIRST_PLACE + PIECE * PLACES)
}
