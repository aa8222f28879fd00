/** A client's input. Requests are parsed one at a time, when the router is ready for the next one. */
import { ByteQueue } from '../../../shared/bytes/byte-queue.ts'
import { viewedBuffer, withView } from '../../../shared/bytes/view.ts'
import { Args } from '../../../shared/resp/args.ts'
import { BAD, REQUEST, RequestParser } from '../../../shared/resp/request-parser.ts'

/**
 * The backlog is fed to the parser in pieces of this size, because the parser copies its unparsed input each
 * time that a request has to wait.
 */
const PIECE_BYTES = 16 * 1024
/** A waiting request of up to this size is copied into a buffer that is used again for the next one. */
const REUSED_BYTES = 1024

export class Input {
  readonly parser: RequestParser = new RequestParser()
  private hasMetError = false
  /** Requests that were taken and put back, the next one last, and their size. */
  private readonly returned: Args[] = []
  private returnedBytes = 0
  /** What has arrived while earlier requests waited. */
  private readonly backlog = new ByteQueue()
  private first: Args | null = null
  private reused: Args | null = null
  /** The parser has no complete request left. */
  private needsBytes = true

  get bytes(): number {
    return this.parser.heldBytes() + this.backlog.length + this.returnedBytes + (this.first?.extent() ?? 0)
  }

  /** The bytes after the last request are a protocol error. */
  get isBad(): boolean {
    return this.hasMetError && this.first === null && this.returned.length === 0
  }

  /**
   * The bytes of the incomplete request, including the part of its current argument that is still to come.
   */
  get arrivingBytes(): number {
    return this.needsBytes ? this.parser.heldBytes() + this.parser.missingBytes() : 0
  }

  /** Whether there may be another complete request. */
  get hasMore(): boolean {
    return this.hasUnparsed || this.first !== null || this.returned.length > 0
  }

  private get hasUnparsed(): boolean {
    return !this.needsBytes || this.backlog.length > 0
  }

  /** The chunk may be used in place, so `retain` must be called before it changes. */
  feed(chunk: Uint8Array, n: number): void {
    if (this.hasMore) return this.backlog.append(chunk, 0, n)
    this.parser.feed(chunk, n)
    this.needsBytes = false
  }

  /** The next request, which is valid until `drop` or `retain`. */
  peek(): Args | null {
    const { backlog, parser } = this
    if (this.first === null && this.returned.length > 0) {
      this.first = this.returned.pop()!
      this.returnedBytes -= this.first.extent()
    }
    while (this.first === null && !this.hasMetError && this.hasUnparsed) {
      if (this.needsBytes) {
        const n = Math.min(backlog.length, Math.max(PIECE_BYTES, parser.missingBytes()))
        parser.retain()
        parser.feed(withView(backlog.buf.subarray(backlog.start, backlog.start + n)), n)
        backlog.drop(n)
      }
      const found = parser.next()
      this.hasMetError = found === BAD
      this.needsBytes = found !== REQUEST
      if (found === REQUEST) this.first = parser.args
    }
    return this.first
  }

  drop(): void {
    this.first = null
  }

  /** Removes the request that `peek` has returned, and returns it with its own copy of the bytes. */
  take(): Args {
    const { first, parser } = this
    this.drop()
    return first === parser.args || first === this.reused ? first!.clone() : first!
  }

  /** Undoes the last calls of `take`, which have returned these. */
  putBack(requests: readonly Args[]): void {
    const all = this.first === null ? requests : [...requests, this.take()]
    for (const args of all.toReversed()) {
      this.returned.push(args)
      this.returnedBytes += args.extent()
    }
  }

  /** Copies whatever still refers to the chunk that was fed. */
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
