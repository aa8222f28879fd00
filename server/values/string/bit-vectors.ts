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
  shiftRight,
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

/** Gives the vector with these bytes. */
type Constant = (of: (word: number, byte: number) => number) => Code

/** `combine` gets variables that hold the vectors at `a` and at `b`. */
function combining(
  name: string,
  combine: (first: Code, second: Code, constant: Constant) => Code,
  bytesOfB = 16,
  bytesOfResult = 16,
): Func {
  const [a, b, to, end, second] = [local(0), local(1), local(2), local(3), local(4)]
  // V8 rebuilds a literal vector at each use. Joined with a zero that V8 cannot know, it gets a register.
  const zero = vector.repeatByte(shiftRight(end, 31))
  const constants: Code[] = []
  const constant: Constant = of => {
    const variable = local(6 + constants.length)
    const bytes = Array.from({ length: 16 }, (_, lane) => of(lane >> 2, lane & 3))
    constants.push(set(variable, vector.or(vector.constant(bytes), zero)))
    return variable
  }
  const first = local(5)
  const result = combine(first, second, constant)
  const body = [
    ...constants,
    // Turns the size into the end position.
    set(end, add(a, end)),
    loop(
      ...unrolled(16, i => [
        ...set(second, vector.load(b, i * bytesOfB)),
        ...set(first, vector.load(a, i * 16)),
        ...vector.store(to, result, i * bytesOfResult),
      ]),
      advance(a, STEP),
      advance(b, (STEP / 16) * bytesOfB),
      advance(to, (STEP / 16) * bytesOfResult),
      leaveIf(0, less(a, end)),
    ),
  ]
  return { name, parameters: 4, returns: false, locals: new Array(2 + constants.length).fill(V128), body }
}

/** Turns the first twelve bytes of a variable into sixteen of six bits each; the variable is changed. */
function unpacked(packed: Code, constant: Constant): Code {
  // Each half of a word gets two numbers in its upper twelve bits; then each moves down to its byte.
  const spread = vector.swizzle(
    packed,
    constant((word, byte) => 3 * word + [0, 1, 1, 2][byte]!),
  )
  const factors = constant((_, byte) => [16, 0, 1, 0][byte]!)
  const moved = (n: number): Code =>
    vector.and(
      vector.shiftWordsRight(packed, 4 - 2 * n),
      constant((_, byte) => (byte % 2 === n ? 63 : 0)),
    )
  return [...set(packed, vector.multiplyShorts(spread, factors)), ...vector.or(moved(0), moved(1))]
}

/** The reverse of `unpacked`. */
function packedOf(bytes: Code, constant: Constant): Code {
  const mask = constant((_, byte) => (byte % 2 === 0 ? 63 : 0))
  const factors = constant((_, byte) => [1, 0, 0, 16][byte]!)
  const positions = constant((word, byte) => Math.floor(((4 * word + byte) * 4) / 3))
  // Each pair of numbers becomes twelve bits, and each pair of those the lower three bytes of a word.
  const pairs = vector.or(vector.and(bytes, mask), vector.shiftWordsRight(vector.andNot(bytes, mask), 2))
  return vector.swizzle(vector.dotOfShorts(pairs, factors), positions)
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
    ...(['and', 'or', 'xor', 'andNot'] as const).map(name => combining(name, (a, b) => vector[name](a, b))),
    combining('maxOfPacked', (a, b, constant) => vector.maxOfBytes(a, unpacked(b, constant)), 12),
    combining('not', (_, bytes) => vector.not(bytes)),
    combining('unpack', (_, b, constant) => unpacked(b, constant), 12),
    combining('pack', (_, b, constant) => packedOf(b, constant), 16, 12),
    occurring(),
    counting(),
  ]
  return assemble(functions, FIRST_PLACE + PIECE * PLACES)
}
