/**
 * The LZF encoder in WebAssembly: a string of 64 bytes takes 0.2 us; in JavaScript it took 0.5 us, which was
 * most of the time of a snapshot.
 *
 * The algorithm is greedy: a table maps a hash of three bytes to the position where they last occurred. The
 * table is kept between calls; its addresses are relative to everything compressed before, so that old
 * entries can be recognised and need not be erased.
 */
import {
  add,
  and,
  assemble,
  block,
  type Code,
  choose,
  equal,
  giveBack,
  I32,
  isZero,
  leave,
  leaveIf,
  less,
  loadByte,
  loadWord,
  local,
  loop,
  multiply,
  notLess,
  or,
  PAGE,
  set,
  shiftLeft,
  shiftRight,
  storeByte,
  storeWord,
  subtract,
  when,
  xor,
} from './assembler.ts'
import { copyBytes } from './copy.ts'
import { withView } from './view.ts'

const HASH_SIZE = 1 << 16
export const MAX_LITERAL = 32
const MAX_DISTANCE = 1 << 13
export const MAX_MATCH: number = (1 << 8) + (1 << 3)
const SHIFT_MAX = 0x7fffffff
/** Layout of the encoder's memory: the table, then the input, then the output. */
const TABLE = HASH_SIZE * 4
/**
 * Not near the start of a page, where other buffers begin, because AMD's processors would copy five times
 * slower.
 */
const INPUT = TABLE + 2048
/** Whole words are read even if only one or three bytes are needed. */
const MARGIN = 16
/** The initial size for input. */
const ROOM_MIN = 32 * 1024

/**
 * Compresses the first `length` bytes of the input to address `to`; returns the compressed length, or 0 when
 * that would exceed `limit`. The table contains addresses plus `shift`.
 */
type Encode = (length: number, to: number, limit: number, shift: number) => number

function program(): readonly Code[] {
  const [length, to, limit, shift] = [local(0), local(1), local(2), local(3)]
  const [at, end, out, literals] = [local(4), local(5), local(6), local(7)]
  const [slot, ref, distance, match, most] = [local(8), local(9), local(10), local(11), local(12)]
  const advance = (variable: Code, by: number): Code => set(variable, add(variable, by))
  /** Sets `slot` to the position in the table for the three bytes at `at`. */
  const find = [
    set(slot, or(or(shiftLeft(loadByte(at), 16), shiftLeft(loadByte(at, 1), 8)), loadByte(at, 2))),
    set(slot, shiftLeft(and(subtract(shiftRight(slot, 8), multiply(slot, 5)), HASH_SIZE - 1), 2)),
  ]
  /** There is always room for a control byte before a run of literals. */
  const endRun = storeByte(subtract(subtract(out, literals), 1), subtract(literals, 1))
  const literal = [
    storeByte(out, loadByte(at)),
    advance(at, 1),
    advance(out, 1),
    advance(literals, 1),
    when(equal(literals, MAX_LITERAL), endRun, set(literals, 0), advance(out, 1)),
  ]
  /**
   * The last two bytes must remain for the next hash, except that liblzf compares the first 19 without
   * checking for the end if there are that many.
   */
  const left = subtract(end, at)
  const longest = [
    set(most, subtract(left, 2)),
    when(less(subtract(most, 17), 2), set(most, 19)),
    when(less(MAX_MATCH, most), set(most, MAX_MATCH)),
  ]
  const compareWords = block(
    loop(
      leaveIf(1, less(most, add(match, 4))),
      leaveIf(1, xor(loadWord(add(ref, match)), loadWord(add(at, match)))),
      advance(match, 4),
      leave(0),
    ),
  )
  const compare = block(
    loop(
      leaveIf(1, notLess(match, most)),
      leaveIf(1, xor(loadByte(add(ref, match)), loadByte(add(at, match)))),
      advance(match, 1),
      leave(0),
    ),
  )
  const writeMatch = [
    set(match, subtract(match, 2)),
    set(distance, subtract(distance, 1)),
    storeByte(out, or(shiftRight(distance, 8), shiftLeft(choose(less(match, 7), match, 7), 5))),
    advance(out, 1),
    when(notLess(match, 7), storeByte(out, subtract(match, 7)), advance(out, 1)),
    storeByte(out, distance),
    // Leaves room for the next control byte.
    advance(out, 2),
  ]
  const remember = [...find, storeWord(slot, add(at, shift)), advance(at, 1)]
  return [
    set(at, INPUT),
    set(end, add(INPUT, length)),
    set(out, add(to, 1)),
    set(limit, add(to, limit)),
    block(
      loop(
        leaveIf(1, notLess(add(at, 2), end)),
        ...find,
        set(ref, subtract(loadWord(slot), shift)),
        storeWord(slot, add(at, shift)),
        block(
          block(
            // Entries from earlier calls refer to addresses before the input. Its first byte is not matched
            // either.
            set(distance, subtract(at, ref)),
            leaveIf(0, notLess(distance, subtract(at, INPUT))),
            leaveIf(0, less(MAX_DISTANCE, distance)),
            leaveIf(1, isZero(shiftLeft(xor(loadWord(ref), loadWord(at)), 8))),
          ),
          when(notLess(out, limit), giveBack(0)),
          ...literal,
          leave(1),
        ),
        set(out, subtract(out, isZero(literals))),
        when(notLess(add(out, 4), limit), giveBack(0)),
        when(literals, endRun),
        set(literals, 0),
        ...longest,
        set(match, 3),
        compareWords,
        compare,
        set(at, add(at, match)),
        ...writeMatch,
        leaveIf(1, notLess(add(at, 2), end)),
        set(at, subtract(at, 2)),
        ...remember,
        ...remember,
        leave(0),
      ),
    ),
    // At most two bytes and a control byte are left.
    when(less(limit, add(out, 3)), giveBack(0)),
    block(loop(leaveIf(1, notLess(at, end)), ...literal, leave(0))),
    when(literals, endRun),
    subtract(subtract(out, isZero(literals)), to),
  ]
}

const LOCALS = new Array<typeof I32>(9).fill(I32)

/** The largest output for input of this size, when nothing matches. */
const mostOutput = (length: number): number => length + Math.ceil(length / MAX_LITERAL) + MARGIN

export class LzfEncoder {
  private readonly encode: Encode
  private readonly memory: WebAssembly.Memory
  private bytes: Buffer & { view: DataView }
  /** The size for input, and the address of the output after it. */
  private room: number
  private output: number
  private shift: number

  constructor() {
    const encode = { name: 'encode', parameters: 4, returns: true, locals: LOCALS, body: program() } as const
    const { exports } = new WebAssembly.Instance(assemble([encode], TABLE))
    const { memory, ...functions } = exports as { encode: Encode; memory: WebAssembly.Memory }
    this.encode = functions.encode
    this.memory = memory
    this.bytes = withView(Buffer.from(memory.buffer))
    this.room = 0
    this.output = 0
    this.shift = 0
  }

  /** Compresses `src[off, off + len)`; returns the length of the result, or 0 when it exceeds `limit`. */
  compress(src: Uint8Array, off: number, len: number, limit: number): number {
    if (len > this.room) this.grow(Math.max(len, ROOM_MIN))
    if (this.shift + len > SHIFT_MAX) {
      this.bytes.fill(0, 0, TABLE)
      this.shift = 0
    }
    const { shift } = this
    this.shift += len
    copyBytes(src, off, this.bytes, INPUT, len)
    return this.encode(len, this.output, limit, shift)
  }

  /** Copies the result of `compress`, `size` bytes, to `target[at]`. */
  copyTo(target: Uint8Array, at: number, size: number): void {
    copyBytes(this.bytes, this.output, target, at, size)
  }

  private grow(length: number): void {
    const { memory } = this
    this.room = length
    this.output = INPUT + length + MARGIN
    const needed = this.output + mostOutput(length)
    memory.grow(Math.ceil((needed - memory.buffer.byteLength) / PAGE))
    this.bytes = withView(Buffer.from(memory.buffer))
  }
}
