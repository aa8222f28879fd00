/**
 * The large replies of the session table, which its trailers mark as missing. They come as *parts*, in
 * control records of the kind `reply` in the same transaction. A part is its kind (1), the number of its
 * request (6) and the size of its body (4), which follows.
 */
import { assert } from '../../shared/bytes/assert.ts'
import { ByteQueue } from '../../shared/bytes/byte-queue.ts'
import { viewOf } from '../../shared/bytes/view.ts'
import { RECORDED_REPLY_MAX } from '../../shared/resp/proxy-protocol.ts'
import { PostponedParts } from './postponed-parts.ts'

/** See recipe.ts. The first two are in logs; a reader passes over kinds that it does not know. */
export const PART = {
  /** Whether it is for RESP3 (1), a database (4), and a read as packed words; none for the next command. */
  source: 1,
  recipe: 2,
  yield: 3,
} as const
export const SOURCE_HEAD_BYTES = 5

const HEAD_BYTES = 11
/** The largest reply beside its yields, and the replies before it. */
const SESSION_BYTES_MAX = 2.5 * RECORDED_REPLY_MAX
const BYTES_MAX = 256 << 20

/** Adds a part, with the bytes that `fill` adds as its body. */
export function addPart(to: ByteQueue, kind: number, number: number, fill: (to: ByteQueue) => void): void {
  const before = to.length
  to.extend(HEAD_BYTES)
  fill(to)
  const { buf } = to
  const at = to.start + before
  buf[at] = kind
  buf.view.setUint16(at + 1, number / 2 ** 32)
  buf.view.setUint32(at + 3, number)
  buf.view.setUint32(at + 7, to.end - at - HEAD_BYTES)
}

/** Shows each part of `buf[from, to)` with the range of its body, up to the first that is cut short. */
export function visitParts(
  buf: Uint8Array,
  from: number,
  to: number,
  visit: (kind: number, number: number, start: number, end: number) => void,
): void {
  const view = viewOf(buf)
  for (let at = from; at + HEAD_BYTES <= to;) {
    const end = at + HEAD_BYTES + view.getUint32(at + 7)
    if (end > to) break
    visit(buf[at]!, numberAt(view, at), at + HEAD_BYTES, end)
    at = end
  }
}

function numberAt(view: DataView, part: number): number {
  return view.getUint16(part + 1) * 2 ** 32 + view.getUint32(part + 3)
}

interface Kept {
  /** Yields and recipes. */
  readonly queue: ByteQueue
  /** The request of the last part, and the size of its yields if it has no recipe. */
  number: number
  unusedBytes: number
}

export class ReplyParts {
  /** The one that has not written for longest is the first. */
  readonly sessions: Map<string, Kept> = new Map()
  /** They follow what `sessions` has of the same session. */
  readonly postponed: PostponedParts = new PostponedParts()
  private bytes = 0
  private bytesMax = BYTES_MAX
  /** The session of the last part. */
  private latest = ''

  add(id: string, kind: number, number: number, fill: (to: ByteQueue) => void): void {
    const { sessions } = this
    const kept = sessions.get(id) ?? { queue: new ByteQueue(true), number, unusedBytes: 0 }
    const { queue } = kept
    if (number !== kept.number) dropUnused(kept)
    if (id !== this.latest) sessions.delete(id)
    this.latest = id
    sessions.set(id, kept)
    this.bytes -= queue.buf.length
    const before = queue.length
    addPart(queue, kind, number, fill)
    this.bytes += queue.buf.length
    kept.number = number
    kept.unusedBytes = kind === PART.yield ? kept.unusedBytes + queue.length - before : 0
    if (queue.length > SESSION_BYTES_MAX) this.drop(id)
    this.limitTo(this.bytesMax)
  }

  /** The latest session stays in any case. */
  limitTo(bytes: number): void {
    const { sessions } = this
    this.bytesMax = Math.min(bytes, BYTES_MAX)
    while (this.bytes > this.bytesMax && sessions.size > 1) this.drop(sessions.keys().next().value!)
  }

  /** At the end of a transaction: drops those of the requests up to a number. */
  trim(id: string, upTo: number): void {
    const { postponed, sessions } = this
    if (postponed.count > 0) postponed.trim(id, upTo)
    const kept = sessions.size > 0 ? sessions.get(id) : undefined
    if (kept === undefined) return
    if (kept.number <= upTo || !postponed.sessions.has(id)) dropUnused(kept)
    const { queue } = kept
    const { view } = queue.buf
    while (queue.length > 0 && numberAt(view, queue.start) <= upTo)
      queue.drop(HEAD_BYTES + view.getUint32(queue.start + 7))
    assert(queue.length >= 0, 'a session holds whole parts')
    if (queue.length === 0) this.drop(id)
  }

  delete(id: string): void {
    this.postponed.take(id)
    this.drop(id)
  }

  private drop(id: string): void {
    const queue = this.sessions.get(id)?.queue
    this.bytes -= queue?.buf.length ?? 0
    queue?.dispose()
    this.sessions.delete(id)
    assert(this.sessions.size > 0 || this.bytes === 0, 'the sum follows the sessions')
  }

  clear(): void {
    for (const id of this.postponed.sessions.keys()) this.postponed.take(id)
    this.sessions.clear()
    this.bytes = 0
  }
}

/** A script's reads are named before anybody knows that its reply is small. */
function dropUnused(kept: Kept): void {
  if (kept.unusedBytes > 0) kept.queue.dropLast(kept.unusedBytes)
  kept.unusedBytes = 0
}
