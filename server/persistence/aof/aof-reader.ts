/**
 * Splits the bytes of an append only file into its entries, commands and annotations. It is stricter than the
 * parser for clients, on which it builds: a file has no inline or empty commands, and no other line end than
 * CRLF.
 *
 * It passes on the commands of a frame (`log/frame.ts`) only when the file has shown that frame's end.
 */
import type { Args } from '../../../shared/resp/args.ts'
import { BAD, REQUEST, RequestParser } from '../../../shared/resp/request-parser.ts'
import { LOGGED_BULK_MAX } from '../../log/command-log.ts'
import { FRAME_MAX, headBytes, readHead, readSum, SUM_BYTES } from '../../log/frame.ts'
import { AofError } from './aof-error.ts'
import { type Damage, damageOf, editOf, isTornFrame } from './torn-end.ts'

/** The arguments are valid only during the call; `end` is the offset in the file after the entry. */
export interface EntryTaker {
  /** True: the rest of the file is not needed. */
  readonly done: boolean
  takeCommand(args: Args, end: number): void
  takeAnnotation(line: Args, end: number): void
  /** The two lines of a frame. The second also comes if the taker is `done` within the frame. */
  takeHead?(length: number, end: number): void
  takeSum?(sum: number, end: number): void
}

const HASH = 35
const STAR = 42
const ZEROS = new Uint8Array(16 * 1024)
const NAMELESS = 'a command without a name'

export class AofReader {
  /** The end of the last complete entry. */
  at: number
  private readonly taker: EntryTaker
  private readonly parser: RequestParser
  /** The end of the bytes that were passed to the parser. */
  private fed: number
  /** Number of zero bytes that follow them so far. */
  private zeros: number
  /** Where the current frame should end, with its sum; 0 outside a frame. */
  private frameEnd = 0
  /** No entry that ends after this position is passed on. */
  private limit = Number.POSITIVE_INFINITY

  constructor(taker: EntryTaker) {
    this.at = 0
    this.taker = taker
    this.parser = new RequestParser()
    this.parser.maxBulk = LOGGED_BULK_MAX
    this.fed = 0
    this.zeros = 0
  }

  /** Number of bytes so far. */
  get size(): number {
    return this.fed + this.zeros
  }

  /** Whether it holds back the rest of a frame. What precedes that in a long one takes no effect alone. */
  get waits(): boolean {
    return this.fed < this.frameEnd && this.frameEnd - this.fed <= FRAME_MAX + SUM_BYTES
  }

  /** A command or transaction has taken effect. Long before the end of a frame, it cannot be that frame's. */
  applied(): void {
    if (this.fed < this.frameEnd) this.frameEnd = 0
  }

  /**
   * The file has ended while it `waits`: passes on the entries up to that position all the same.
   * @throws AofError
   */
  release(limit: number): void {
    this.limit = limit
    this.frameEnd = 0
    this.parse(ZEROS, 0)
  }

  /** Counts bytes before the first entry: those of an RDB image. */
  skip(bytes: number): void {
    this.fed += bytes
    this.at = this.fed
  }

  /**
   * Reads `bytes[0, n)`. Zeros wait until something follows them: after a loss of power a file can have its
   * new length without its last blocks, and no entry ends with a zero.
   * @throws AofError
   */
  push(bytes: Uint8Array, n: number): void {
    let end = n
    while (end > 0 && bytes[end - 1] === 0) end--
    while (end > 0 && this.zeros > 0 && !this.taker.done) {
      const some = Math.min(this.zeros, ZEROS.length)
      this.zeros -= some
      this.parse(ZEROS, some)
    }
    if (end > 0) this.parse(bytes, end)
    this.zeros += n - end
  }

  /**
   * The file has ended.
   * @throws AofError unless what follows `at` is nothing, or a torn end
   */
  finish(): void {
    let isInFrame = false
    while (this.waits) {
      const rest = this.unfinished()
      isInFrame = rest !== null && isTornFrame(rest, false)
      this.release(Number.POSITIVE_INFINITY)
    }
    if (this.at === this.fed || this.taker.done || this.limit < this.fed) return
    const end = this.unfinished()
    if (end === null) this.refuse(NAMELESS)
    const damage = damageOf(end, isInFrame || this.fed < this.frameEnd)
    if (damage !== null) throw this.errorOf(damage)
  }

  private parse(bytes: Uint8Array, n: number): void {
    const { parser, taker } = this
    this.fed += n
    parser.feed(bytes, n)
    try {
      while ((!taker.done || this.at < this.frameEnd) && !this.waits && this.next());
    } finally {
      parser.retain()
    }
  }

  /** Passes the next entry on; false when it is incomplete. */
  private next(): boolean {
    const { parser } = this
    const { args } = parser
    const first = parser.peek()
    if (first >= 0 && first !== STAR && first !== HASH) this.refuse('neither a command nor an annotation')
    if (first === HASH && this.nextFrameLine()) return true
    const found = parser.next()
    if (found === BAD) this.refuse(parser.error.replace('Protocol error: ', ''))
    if (found !== REQUEST) return false
    const end = this.fed - parser.unparsed()
    if (end > this.limit) return false
    if (first === STAR) {
      if (end - this.at !== args.end - args.start) this.refuse(NAMELESS)
      if (!endsRight(args)) this.refuse('an argument that does not end where it should')
      if (!this.taker.done) this.taker.takeCommand(args, end)
    } else {
      this.frameEnd = 0
      if (!this.taker.done) this.taker.takeAnnotation(args, end)
    }
    this.at = end
    return true
  }

  /** There may be two such lines for each command, so they are not split into words. */
  private nextFrameLine(): boolean {
    const { parser, taker } = this
    const from = parser.kept() - parser.unparsed()
    const length = readHead(parser.bytes, from)
    const sum = length > 0 ? -1 : readSum(parser.bytes, from)
    const size = length > 0 ? headBytes(length) : SUM_BYTES
    if ((length === 0 && sum < 0) || size > parser.unparsed()) return false
    const end = this.fed - parser.unparsed() + size
    if (end !== this.at + size) this.refuse(NAMELESS)
    parser.pass(size)
    this.frameEnd = length > 0 && !taker.done ? end + length + SUM_BYTES : 0
    if (length === 0) taker.takeSum?.(sum, end)
    else if (!taker.done) taker.takeHead?.(length, end)
    this.at = end
    return true
  }

  /** The bytes from `at` on; null when the parser has dropped some, as it does with an empty command. */
  unfinished(): Buffer | null {
    const { bytes } = this.parser
    const length = this.fed - this.at
    const from = this.parser.kept() - length
    return from < 0 ? null : Buffer.from(bytes.buffer, bytes.byteOffset + from, length)
  }

  private refuse(what: string): never {
    const bytes = this.unfinished()
    throw this.errorOf((bytes === null ? null : editOf(bytes)) ?? { what, remedy: null })
  }

  private errorOf({ what, remedy }: Damage): AofError {
    return Object.assign(new AofError(what, this.at), { remedy })
  }
}

/** Whether each argument is followed by a line end, which the parser for clients does not check. */
function endsRight({ argc, buf, len, off }: Args): boolean {
  for (let i = 0; i < argc; i++) {
    const end = off[i]! + len[i]!
    if (buf[end] !== 13 || buf[end + 1] !== 10) return false
  }
  return true
}
