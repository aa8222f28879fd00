/** What a client has sent, parsed only as far as its requests can be routed. */
import { ByteQueue } from '../../../shared/bytes/byte-queue.ts'
import { viewedBuffer, withView } from '../../../shared/bytes/view.ts'
import { Args } from '../../../shared/resp/args.ts'
import { BAD, REQUEST, RequestParser } from '../../../shared/resp/request-parser.ts'

/** The parser moves what it has not read each time that the requests have to wait. */
const PIECE_BYTES = 16 * 1024
/** A request that waits and has up to so many bytes is copied into memory that the next one uses again. */
const REUSED_BYTES = 1024

export class Input {
  readonly parser: RequestParser = new RequestParser()
  /** The bytes after the last request are none. */
  isBad = false
  /** What has arrived while earlier requests waited. */
  private readonly backlog = new ByteQueue()
  private first: Args | null = null
  private reused: Args | null = null
  /** The parser has no whole request. */
  private isHungry = true

  get bytes(): number {
    return this.parser.heldBytes() + this.backlog.length + (this.first?.extent() ?? 0)
  }

  /** Those of the request that is not complete, with the rest of its current argument. */
  get arrivingBytes(): number {
    return this.isHungry ? this.parser.heldBytes() + this.parser.missingBytes() : 0
  }

  /** Whether a request may be complete. */
  get hasMore(): boolean {
    return !this.isHungry || this.backlog.length > 0
  }

  /** `retain` has to follow before the chunk changes. */
  feed(chunk: Uint8Array, n: number): void {
    if (this.hasMore) return this.backlog.append(chunk, 0, n)
    this.parser.feed(chunk, n)
    this.isHungry = false
  }

  /** The next request, which is valid until `drop` or `retain`. */
  peek(): Args | null {
    const { backlog, parser } = this
    while (this.first === null && !this.isBad && this.hasMore) {
      if (this.isHungry) {
        const n = Math.min(backlog.length, Math.max(PIECE_BYTES, parser.missingBytes()))
        parser.retain()
        parser.feed(withView(backlog.buf.subarray(backlog.start, backlog.start + n)), n)
        backlog.drop(n)
      }
      const found = parser.next()
      this.isBad = found === BAD
      this.isHungry = found !== REQUEST
      if (found === REQUEST) this.first = parser.args
    }
    return this.first
  }

  drop(): void {
    this.first = null
  }

  /** `drop`, and returns that request with bytes of its own. */
  take(): Args {
    const { first, parser } = this
    this.drop()
    return first === parser.args || first === this.reused ? first!.clone() : first!
  }

  retain(): void {
    if (this.first === this.parser.args) this.first = this.copyOf(this.first)
    this.parser.retain()
  }

  private copyOf(args: Args): Args {
    if (args.end === 0 || args.extent() > REUSED_BYTES) return args.clone()
    this.reused ??= Object.assign(new Args(), { buf: viewedBuffer(REUSED_BYTES) })
    return args.copyTo(this.reused)
  }

  tidy(): void {
    this.backlog.shrink()
  }
}
