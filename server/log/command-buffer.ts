/**
 * Commands on their way to the log, encoded in RESP argument by argument:
 * `buffer.command('SET').args(args, 1, 3).text('PXAT').number(at)`. The memory is reused, so a usual command
 * allocates nothing, and the number of arguments has no limit.
 */
import { copyBytes } from '../../shared/bytes/copy.ts'
import { digits, writeInteger } from '../../shared/bytes/integer.ts'
import { writeLatin1 } from '../../shared/bytes/text.ts'
import { viewedBuffer } from '../../shared/bytes/view.ts'
import type { Args } from '../../shared/resp/args.ts'

/** Bytes of memory that `clear` keeps. */
const KEPT = 16 * 1024
/** Room for the lines around an argument, and for the digits of its command's argument count. */
const FRAME_MAX = 48
const STAR = 0x2a
const DOLLAR = 0x24

/** A receiver of encoded commands; it copies `bytes[from, to)`. */
interface Target {
  append(bytes: Uint8Array, from: number, to: number): void
}

export class CommandBuffer {
  /** Number of commands. */
  count: number
  private readonly kept: Buffer
  private memory: Buffer
  private used: number
  /** Position of the last command's argument count, and its value; 0 after it was written there. */
  private argcAt: number
  private argc: number

  constructor() {
    this.count = 0
    this.kept = viewedBuffer(KEPT)
    this.memory = this.kept
    this.used = 0
    this.argcAt = 0
    this.argc = 0
  }

  /** Discards all commands. */
  clear(): this {
    this.count = 0
    this.memory = this.kept
    this.used = 0
    this.argc = 0
    return this
  }

  /** Begins the next command. Without a `name`, the first argument that is added is its name. */
  command(name?: string): this {
    this.finishCommand()
    this.reserve(0)
    this.memory[this.used] = STAR
    this.argcAt = this.used + 1
    this.used = this.endLine(this.argcAt + 1)
    this.count++
    return name === undefined ? this : this.text(name)
  }

  /** Adds argument i of a request. */
  arg(args: Args, i: number): this {
    return this.bytes(args.buf, args.off[i]!, args.len[i]!)
  }

  /** Adds the arguments `[from, to)` of a request. */
  args(args: Args, from = 0, to = args.argc): this {
    for (let i = from; i < to; i++) this.arg(args, i)
    return this
  }

  /** Adds `bytes[off, off + len)` as an argument. */
  bytes(bytes: Uint8Array, off = 0, len = bytes.length): this {
    const at = this.frame(len)
    copyBytes(bytes, off, this.memory, at, len)
    return this
  }

  /** Adds a text in latin1. */
  text(text: string): this {
    const at = this.frame(text.length)
    writeLatin1(this.memory, at, text)
    return this
  }

  /** Adds a number, with the digits that `String` gives it. */
  number(value: number | bigint): this {
    const n = Number(value)
    if (!Number.isSafeInteger(n)) return this.text(String(value))
    const at = this.frame(digits(n))
    writeInteger(this.memory, at, n)
    return this
  }

  /** Adds each word as an argument. */
  words(words: readonly (string | Uint8Array)[]): this {
    for (const word of words) {
      if (typeof word === 'string') this.text(word)
      else this.bytes(word)
    }
    return this
  }

  /** Adds a single command that is already encoded. */
  append(bytes: Uint8Array, from: number, to: number): void {
    this.finishCommand()
    this.reserve(to - from)
    copyBytes(bytes, from, this.memory, this.used, to - from)
    this.used += to - from
    this.count++
  }

  /** Appends all commands to `target`, and clears this buffer. */
  moveTo(target: Target): void {
    this.finishCommand()
    target.append(this.memory, 0, this.used)
    this.clear()
  }

  /** Writes the lines around an argument of `len` bytes, and returns its position. May replace `memory`. */
  private frame(len: number): number {
    this.reserve(len)
    const { memory, used } = this
    memory[used] = DOLLAR
    const at = this.endLine(writeInteger(memory, used + 1, len))
    this.used = this.endLine(at + len)
    this.argc++
    return at
  }

  private endLine(at: number): number {
    this.memory[at] = 13
    this.memory[at + 1] = 10
    return at + 2
  }

  /** Writes the argument count, for which `command` has left room for one digit. */
  private finishCommand(): void {
    const { memory, argcAt, argc } = this
    if (argc === 0) return
    const more = digits(argc) - 1
    if (more > 0) memory.copyWithin(argcAt + more, argcAt, this.used)
    writeInteger(memory, argcAt, argc)
    this.used += more
    this.argc = 0
  }

  private reserve(len: number): void {
    const needed = this.used + len + FRAME_MAX
    if (needed > this.memory.length) this.grow(needed)
  }

  private grow(needed: number): void {
    // The short arguments after a long value must not cause another copy of it.
    const larger = viewedBuffer(Math.max(needed + KEPT, 2 * this.memory.length))
    this.memory.copy(larger, 0, 0, this.used)
    this.memory = larger
  }
}
