/**
 * The latest messages of the command log, for subscribers that a proxy brings from another connection. They
 * are kept apart, because writes push them out of the backlog in milliseconds. Nothing is kept until a
 * primary begins to number them; it logs the first number, and every reader of the log counts from there.
 */
import { copyBytes } from '../../shared/bytes/copy.ts'
import { viewedBuffer } from '../../shared/bytes/view.ts'
import type { Clock } from '../../shared/ports/clock.ts'
import type { Args } from '../../shared/resp/args.ts'

/** Twice what a subscriber may leave unread by default. */
export const MESSAGE_BYTES_MAX: number = 64 << 20
const PAGE_BYTES = 256 * 1024
/** The time, the two lengths, and its sort. */
const HEAD_BYTES = 17
const [PLAIN, SHARDED, NOTIFICATION] = [0, 1, 2]
const EMPTY = viewedBuffer(0)

/** A log has a keyspace notification as PUBLISH in this spelling, so that every reader counts it. */
export const NOTIFY = 'pUbLiSh'

export function isNotification(args: Args): boolean {
  return args.buf[args.off[0]! + 1] === NOTIFY.charCodeAt(1) && args.text(0) === NOTIFY
}

/** Consecutive messages, which are dropped together. */
export interface Page {
  /** The numbers of the message before it, and of its last. */
  readonly after: number
  last: number
  /** Places in the ring. */
  readonly start: number
  end: number
  lastUs: number
}

/** Its bytes are valid until the next `add`. */
export interface Message {
  /** When this server got it, by the monotonic clock. */
  readonly atUs: number
  readonly isSharded: boolean
  readonly isNotification: boolean
  readonly channel: Uint8Array
  readonly text: Uint8Array
  /** The place of the next one. */
  readonly end: number
}

export class MessageLog {
  /** The number of the latest message; 0 while they have none. */
  last = 0
  /** Counts the breaks in the numbers. */
  generation = 0
  /** All bytes that were ever added. */
  addedBytes = 0
  /** Those up to this number come from files or a snapshot, so it is only known that they are older. */
  loaded = 0
  loadedUs: number = Number.NEGATIVE_INFINITY
  /** `last` when another primary last handed over to this server. */
  inherited = 0
  /** The time of the last one that had to make room. */
  droppedUs: number = Number.NEGATIVE_INFINITY
  readonly pages: Page[] = []
  private ring = EMPTY
  private readonly clock: Clock

  constructor(clock: Clock) {
    this.clock = clock
  }

  /** All messages after this number are here. */
  get keptAfter(): number {
    return this.pages[0]?.after ?? this.last
  }

  /** The log or a snapshot says what `last` is. */
  countFrom(last: number): void {
    if (last === this.last) return
    this.generation++
    this.last = this.loaded = last
    this.loadedUs = this.clock.monotonicUs()
    this.pages.length = 0
    this.ring = EMPTY
  }

  /** `args` are those of PUBLISH or SPUBLISH. */
  add(args: Args, isSharded: boolean, nowUs: number, isLoaded: boolean): void {
    const channelBytes = args.len[1]!
    const textBytes = args.len[2]!
    const size = HEAD_BYTES + channelBytes + textBytes
    this.addedBytes += size
    if (size > MESSAGE_BYTES_MAX) {
      this.pages.length = 0
      this.droppedUs = nowUs
    } else {
      const page = this.pageFor(size)
      const { ring } = this
      const at = page.end
      ring.view.setFloat64(at, nowUs, true)
      ring.view.setUint32(at + 8, channelBytes, true)
      ring.view.setUint32(at + 12, textBytes, true)
      ring[at + 16] = isSharded ? SHARDED : isNotification(args) ? NOTIFICATION : PLAIN
      copyBytes(args.buf, args.off[1]!, ring, at + HEAD_BYTES, channelBytes)
      copyBytes(args.buf, args.off[2]!, ring, at + HEAD_BYTES + channelBytes, textBytes)
      page.end += size
      page.last++
      page.lastUs = nowUs
    }
    this.last++
    if (!isLoaded) return
    this.loaded = this.last
    this.loadedUs = nowUs
  }

  /** The page at whose end so many bytes are free. */
  private pageFor(size: number): Page {
    const { last, pages } = this
    let page = pages.at(-1)
    let start = page?.end ?? 0
    if (start + size > MESSAGE_BYTES_MAX) {
      this.clear(start, MESSAGE_BYTES_MAX)
      start = 0
    }
    if (start + size > this.ring.length) this.grow(start + size)
    this.clear(start, start + size)
    if (page === undefined || start === 0 || start - page.start >= PAGE_BYTES)
      pages.push((page = { after: last, last, start, end: start, lastUs: 0 }))
    return page
  }

  private clear(from: number, to: number): void {
    const { pages } = this
    while (pages.length > 0 && pages[0]!.start >= from && pages[0]!.start < to)
      this.droppedUs = pages.shift()!.lastUs
  }

  /** In large steps: the system provides the memory only as it is written. */
  private grow(needed: number): void {
    const ring = viewedBuffer(needed > PAGE_BYTES ? MESSAGE_BYTES_MAX : PAGE_BYTES)
    ring.set(this.ring)
    this.ring = ring
  }

  read(at: number): Message {
    const { ring } = this
    const textAt = at + HEAD_BYTES + ring.view.getUint32(at + 8, true)
    const end = textAt + ring.view.getUint32(at + 12, true)
    return {
      atUs: ring.view.getFloat64(at, true),
      isSharded: ring[at + 16] === SHARDED,
      isNotification: ring[at + 16] === NOTIFICATION,
      channel: ring.subarray(at + HEAD_BYTES, textAt),
      text: ring.subarray(textAt, end),
      end,
    }
  }
}
