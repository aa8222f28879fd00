/**
 * For each session of a proxy: the number of its last request that is in the log, and the replies up to that
 * one which the proxy may lack. The table follows from the control records of the kind `proxy`, so all
 * servers have the same at the same offset, except for what each has had to forget.
 *
 * A trailer is a list of items. Each has the session's ID, the log offset, the number of replies that the
 * proxy has acknowledged, the number of its first reply (0 ends the session), and the size of its replies,
 * which follow. A further item may have the fingerprints of its writes. A snapshot holds one trailer without
 * replies.
 */

import { assert } from '../../shared/bytes/assert.ts'
import { ByteQueue } from '../../shared/bytes/byte-queue.ts'
import { copyBytes } from '../../shared/bytes/copy.ts'
import { latin1 } from '../../shared/bytes/text.ts'
import { viewOf } from '../../shared/bytes/view.ts'
import type { MessageLog } from './message-log.ts'
import { ReplyParts } from './reply-parts.ts'

export const SESSIONS_FIELD = 'holdfast-proxy'
export const ID_BYTES = 12
export const ITEM_BYTES: number = ID_BYTES + 28
/**
 * An item with this ID says that the table is complete from its offset on. In place of the acknowledged
 * replies it has the number of the last message (message-log.ts).
 */
export const NO_SESSION: string = '\0'.repeat(ID_BYTES)
/** In place of the length of a reply that is large (reply-parts.ts), or is not recorded. */
export const MISSING = 0xffff
/** The most bytes of the others that are kept for one session. */
export const SMALL_REPLIES_MAX: number = 1 << 20
/** So many bytes of replies are worth a trailer that only frees them. */
export const RELEASED_MIN: number = 16 * 1024

/** The ID of an item with fingerprints, and what it has in place of the acknowledged replies. */
const FINGERPRINTS_ID = '\x01'.repeat(ID_BYTES)
const FINGERPRINTS = -1

const SESSIONS_MAX = 65_536
const TABLE_BYTES_MAX = 64 << 20

/** The replies to consecutive requests, each after its length in two bytes. */
export class Replies {
  readonly bytes: ByteQueue = new ByteQueue()
  /** The numbers of their requests; without replies, `first` is `last + 1`. */
  first = 1
  last = 0
  /** In the table: the log offset of the last trailer. */
  offset = 0
  /** In the table: those of that trailer (engine/proxied/resends/fingerprint.ts). */
  readonly fingerprints: number[] = []

  /** @param size may be `MISSING` */
  add(buf: Uint8Array, from: number, size: number): void {
    const { bytes } = this
    const at = bytes.extend(size === MISSING ? 2 : 2 + size)
    bytes.buf.view.setUint16(at, size)
    if (size !== MISSING) copyBytes(buf, from, bytes.buf, at + 2, size)
    this.last++
  }

  /** Drops those up to a number, and the oldest ones beyond the limit. */
  trim(upTo: number): void {
    const { bytes } = this
    if (upTo >= this.last || this.first > this.last) return this.restart(this.last)
    for (; this.first <= upTo || bytes.length > SMALL_REPLIES_MAX; this.first++)
      bytes.drop(sizeAt(bytes.buf, bytes.start))
    assert(this.first <= this.last && bytes.length > 0, 'each number has a reply')
  }

  restart(last: number): void {
    this.bytes.drop(this.bytes.length)
    this.first = last + 1
    this.last = last
  }

  /** Those after a number, up to the first that is missing here and that `large` does not find. */
  after(answered: number, large: (number: number) => Uint8Array | null = () => null): Uint8Array[] {
    const { buf, start } = this.bytes
    const found: Uint8Array[] = []
    if (this.first > answered + 1) return found
    for (let n = this.first, at = start; n <= this.last; n++, at += sizeAt(buf, at)) {
      if (n <= answered) continue
      assert(at < this.bytes.end, 'each number has a reply')
      const reply = buf.view.getUint16(at) === MISSING ? large(n) : buf.subarray(at + 2, at + sizeAt(buf, at))
      if (reply === null) break
      found.push(reply)
    }
    return found
  }
}

function sizeAt(buf: Uint8Array, at: number): number {
  const length = (buf[at]! << 8) | buf[at + 1]!
  return length === MISSING ? 2 : 2 + length
}

/** To make a string and its hash costs a replica more than the write that the item is about. */
const recentIds: string[] = new Array(1024).fill(NO_SESSION)

export function idAt(buf: Uint8Array, at: number): string {
  const place = ((buf[at]! << 8) | buf[at + 1]!) & (recentIds.length - 1)
  const recent = recentIds[place]!
  for (let i = 0; i < ID_BYTES; i++)
    if (recent.charCodeAt(i) !== buf[at + i]) return (recentIds[place] = latin1(buf, at, ID_BYTES))
  return recent
}

/** Adds the head of an item; `size` bytes of replies must follow. */
export function addItem(
  to: ByteQueue,
  id: string,
  offset: number,
  acked: number,
  first: number,
  size: number,
): void {
  const at = to.extend(ITEM_BYTES) + ID_BYTES
  const { buf } = to
  for (let i = 0; i < ID_BYTES; i++) buf[at - ID_BYTES + i] = id.charCodeAt(i)
  buf.view.setFloat64(at, offset)
  buf.view.setFloat64(at + 8, acked)
  buf.view.setFloat64(at + 16, first)
  buf.view.setUint32(at + 24, size)
}

/**
 * Adds an item for the one before. To a reader of 0.7.0 it is the end of an unknown session, with one reply.
 */
export function addFingerprints(to: ByteQueue, offset: number, fingerprints: readonly number[]): void {
  const size = 4 * fingerprints.length
  addItem(to, FINGERPRINTS_ID, offset, FINGERPRINTS, 0, 2 + size)
  const at = to.extend(2 + size)
  to.buf.view.setUint16(at, size)
  for (let i = 0; i < fingerprints.length; i++) to.buf.view.setInt32(at + 2 + 4 * i, fingerprints[i]!)
}

/** The log offsets in the items of a trailer. */
export function* offsetsIn(trailer: Uint8Array): Generator<number> {
  const view = viewOf(trailer)
  for (let at = 0; at + ITEM_BYTES <= trailer.length; at += ITEM_BYTES + view.getUint32(at + ITEM_BYTES - 4))
    yield view.getFloat64(at + ID_BYTES)
}

export class SessionTable {
  /** A session without an entry has no trailer after this offset. Before it, nothing is known. */
  completeFrom: number = Number.POSITIVE_INFINITY
  readonly entries: Map<string, Replies> = new Map()
  readonly parts: ReplyParts = new ReplyParts()
  private bytes = 0
  /** The trailers of a transaction that has not ended. */
  private readonly staged = new ByteQueue()
  private readonly messages: MessageLog | undefined

  constructor(messages?: MessageLog) {
    this.messages = messages
  }

  /**
   * Takes the table of a snapshot, which may have none.
   * @param isCurrent it comes from a running primary, so clients may still resend its writes
   */
  replace(field = '', isCurrent = false): void {
    this.completeFrom = Number.POSITIVE_INFINITY
    this.entries.clear()
    this.messages?.countFrom(0)
    this.parts.clear()
    this.bytes = 0
    this.discard()
    this.apply(Buffer.from(field, 'latin1'), 0, field.length)
    if (!isCurrent) for (const { fingerprints } of this.entries.values()) fingerprints.length = 0
  }

  /** The trailer for a snapshot; null if no proxy has been here. */
  snapshot(): string | null {
    if (this.completeFrom === Number.POSITIVE_INFINITY) return null
    const trailer = new ByteQueue()
    addItem(trailer, NO_SESSION, this.completeFrom, this.messages?.last ?? 0, 0, 0)
    for (const [id, { fingerprints, offset, last }] of this.entries) {
      addItem(trailer, id, offset, last, last + 1, 0)
      if (fingerprints.length > 0) addFingerprints(trailer, offset, fingerprints)
    }
    return latin1(trailer.buf, 0, trailer.end)
  }

  /** For a reader of the log: a trailer counts only with the `commit` at the end of its transaction. */
  stage(trailer: Uint8Array): void {
    this.staged.append(trailer, 0, trailer.length)
  }

  commit(): void {
    const { staged } = this
    if (staged.end === 0) return
    this.apply(staged.buf, 0, staged.end)
    this.discard()
  }

  discard(): void {
    this.staged.drop(this.staged.length)
  }

  /** A malformed trailer leaves nothing known. `knownId` saves reading that of a single item. */
  apply(buf: Uint8Array, from: number, to: number, knownId?: string): void {
    const view = viewOf(buf)
    let entry: Replies | undefined
    for (let at = from; at < to;) {
      const start = at + ITEM_BYTES
      const end = start > to ? start : start + view.getUint32(start - 4)
      if (end > to) return this.replace()
      const offset = view.getFloat64(at + ID_BYTES)
      const first = view.getFloat64(at + ID_BYTES + 16)
      const acked = view.getFloat64(at + ID_BYTES + 8)
      if (!Number.isSafeInteger(first) || !Number.isSafeInteger(acked)) return this.replace()
      if (acked === FINGERPRINTS) {
        for (at = start + 2; at + 4 <= end; at += 4) entry?.fingerprints.push(view.getInt32(at))
        at = end
        continue
      }
      const id = knownId ?? idAt(buf, at)
      if (first === 0 && id === NO_SESSION) this.messages?.countFrom(acked)
      entry = this.entries.get(id)
      if (entry === undefined) this.entries.set(id, (entry = new Replies()))
      this.bytes -= entry.bytes.buf.length
      if (first !== entry.last + 1) entry.restart(first - 1)
      entry.trim(acked)
      this.parts.trim(id, first === 0 ? Number.POSITIVE_INFINITY : acked)
      entry.bytes.append(buf, start, end)
      entry.offset = offset
      if (entry.fingerprints.length > 0) entry.fingerprints.length = 0
      for (at = start; at < end; at += sizeAt(buf, at)) entry.last++
      if (at !== end) return this.replace()
      entry.trim(0)
      if (start === end) entry.bytes.shrink()
      if (first === 0 && this.entries.delete(id)) entry.bytes.dispose()
      else this.bytes += entry.bytes.buf.length
      if (offset < this.completeFrom) this.completeFrom = offset
    }
    assert(this.entries.size > 0 || this.bytes === 0, 'the sum follows the entries')
    if (this.entries.size > SESSIONS_MAX || this.bytes > TABLE_BYTES_MAX) this.evict()
  }

  /** The sessions that have not written for longest lose their replies, or their entries. */
  private evict(): void {
    const kept = this.entries.size > SESSIONS_MAX ? SESSIONS_MAX * 0.75 : SESSIONS_MAX
    for (const [id, entry] of [...this.entries].sort((a, b) => a[1].offset - b[1].offset)) {
      if (this.entries.size > kept) {
        this.entries.delete(id)
        this.completeFrom = Math.max(this.completeFrom, entry.offset)
      } else if (this.bytes <= TABLE_BYTES_MAX / 2) return
      this.bytes -= entry.bytes.buf.length
      entry.restart(entry.last)
      entry.bytes.renew()
      this.parts.delete(id)
    }
  }
}
