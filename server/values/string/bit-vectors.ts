/**
 * Operations on sixteen bytes at a time: JavaScript has no vector instructions, but WebAssembly does. The
 * module is assembled below and works on a small memory of its own, to which pieces of each string
 * are copied. Measured for 1 MB (ms): AND of two strings 0.18, by words in JavaScript 0.35 (redis-server 7.0
 * 0.19); counting 0.11, in JavaScript 0.42 (0.35).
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
  const { exports } = new WebAssembly.Instance(program())
  const { memory, ...functions } = exports as unknown as Omit<BitVectors, 'bytes'> & {
    memory: WebAssembly.Memory
  }
  return { ...functions, bytes: new Uint8Array(memory.buffer) }
}

const advance = (variable: Code, by: number): Code => set(variable, add(variable, by))

/** `combine` gets the vector at `a`, and a variable that holds the one at `b`. */
function combining(name: string, combine: (first: Code, second: Code) => Code, stepOfB = 16): Func {
  const [a, b, to, end, second] = [local(0), local(1), local(2), local(3), local(4)]
  const body = [
    // Turns the size into the end position.
    set(end, add(to, end)),
    loop(
      set(second, vector.load(b)),
      vector.store(to, combine(vector.load(a), second)),
      advance(a, 16),
      advance(b, stepOfB),
      advance(to, 16),
      leaveIf(0, less(to, end)),
    ),
  ]
  return { name, parameters: 4, returns: false, locals: [V128], body }
}

/** Turns the first twelve bytes of a variable into sixteen of six bits each; the variable is changed. */
function unpacked(packed: Code): Code {
  const lanes = (of: (word: number, byte: number) => number): number[] =>
    Array.from({ length: 16 }, (_, lane) => of(lane >> 2, lane & 3))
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

function counting(): Func {
  const [at, end, sums] = [local(0), local(1), local(2)]
  const body = [
    set(end, add(at, end)),
    loop(
      set(sums, vector.addWords(sums, vector.sumsOfBytes(vector.population(vector.load(at))))),
      advance(at, 16),
      leaveIf(0, less(at, end)),
    ),
    [0, 1, 2, 3].map(n => vector.word(sums, n)).reduce((all, one) => add(all, one)),
  ]
  return { name: 'count', parameters: 2, returns: true, locals: [V128], body }
}

function program(): WebAssembly.Module {
  const functions = [
    ...(['and', 'or', 'xor', 'andNot'] as const).map(name => combining(name, vector[name])),
    combining('maxOfPacked', (bytes, packed) => vector.maxOfBytes(bytes, unpacked(packed)), 12),
    counting(),
  ]
  return assemble(functions, FIRST_PLACE + PIECE * PLACES)
}
