/**
 * The incremental files of the append only file as a long backlog: where in them the bytes of the log are.
 * The files are held open, so one that a rewrite has removed can still be read. That is done only
 * for a replica: a killed process frees such a file before it closes its sockets, which delays a failover.
 */

import { addRun, copyLog, type Extent, type LogPart, narrowed, type ReadableFile } from './extents.ts'

interface Held {
  readonly file: ReadableFile
  /** A second rewrite has begun since it was written. */
  isOld: boolean
  readAt: number
  /** The offset at which the next file begins. */
  end: number
}

/** A file counts as in use for this long after a read. */
const READING_MS = 10_000
/** A replica may never catch up, and old files may keep a name. */
const FILES_MAX = 4
const DEMANDED_FILES_MAX = 64

export class DiskBacklog {
  /** A replica is away, and may need what a rewrite removes. */
  isAwaited = false
  /** A standby site lacks the log from that offset on. While it is behind, automatic rewrites wait. */
  demand: { readonly from: number; readonly isBehind: boolean } | null = null
  /** The most bytes of log that are held for it. */
  demandMax: number = Number.POSITIVE_INFINITY
  /** In order, and without a gap. */
  private extents: Extent[] = []
  private readonly held = new Map<LogPart, Held>()
  private now = 0

  get start(): number {
    return this.extents[0]?.offset ?? Number.POSITIVE_INFINITY
  }

  get end(): number {
    const last = this.extents.at(-1)
    return last === undefined ? -1 : last.offset + last.length
  }

  /** That file has `length` bytes of the log, from `offset` on, at `position`; see `addRun`. */
  add(part: LogPart, position: number, offset: number, length: number, isFrame: boolean): void {
    const previous = offset === this.end ? this.extents.at(-1)!.part : undefined
    addRun(this.extents, part, position, offset, length, isFrame)
    if (part !== previous) this.hold(part, previous, offset)
  }

  /** Begins with what a start has found. */
  restore(extents: Extent[]): void {
    this.extents = extents
    for (const [i, { offset, part }] of extents.entries()) this.hold(part, extents[i - 1]?.part, offset)
  }

  private hold(part: LogPart, previous: LogPart | undefined, offset: number): void {
    const { held } = this
    if (held.has(part)) return
    for (const [older, each] of held) {
      each.isOld ||= older !== previous
      each.end = Math.min(each.end, offset)
    }
    held.set(part, { file: part.reader(), isOld: false, readAt: -Infinity, end: Infinity })
  }

  /** Fills `bytes` with the log from `offset` on. */
  read(offset: number, bytes: Uint8Array, done: (ok: boolean) => void): void {
    if (bytes.length === 0) return done(true)
    const ranges = this.rangesOf(offset, offset + bytes.length)
    if (ranges.length === 0) return done(false)
    const { part, position: start } = ranges[0]!
    const last = ranges.at(-1)!
    this.readPart(part, start, last.end, read => {
      if (read === null) return done(false)
      for (const range of ranges) copyLog(range, read.subarray(range.position - start), bytes, offset)
      const end = last.offset + last.length
      this.read(end, bytes.subarray(end - offset), done)
    })
  }

  /** Bytes of a file as they are, with annotations; see `ReadableFile.read`. */
  readPart(part: LogPart, start: number, end: number, done: (bytes: Uint8Array | null) => void): void {
    const held = this.held.get(part)
    if (held === undefined) return done(null)
    held.readAt = this.now
    held.file.read(start, end, read => {
      if (this.held.get(part) !== held) return done(null)
      // Otherwise the replica would ask for the same bytes again and again.
      if (read === null) this.clear()
      done(read)
    })
  }

  /** The last one that begins at or before that offset. */
  extentAt(offset: number): Extent | undefined {
    return this.extents.findLast(each => each.offset <= offset)
  }

  /** Where the log is from one offset towards another, as far as one file has it. */
  private rangesOf(from: number, to: number): Extent[] {
    const { extents } = this
    const ranges: Extent[] = []
    const first = extents.findLastIndex(each => each.offset <= from)
    if (first < 0 || from >= this.end) return ranges
    for (let i = first; extents[i]?.part === extents[first]!.part && extents[i]!.offset < to; i++)
      ranges.push(narrowed(extents[i]!, from, to))
    return ranges
  }

  /** A few times a second. `needsRoom`: the disk refuses writes. */
  tick(now: number, needsRoom: boolean): void {
    this.now = now
    const all = [...this.held]
    const from = this.demand !== null && this.end - this.start <= this.demandMax ? this.demand.from : Infinity
    let dropped = Math.max(0, all.length - (from < Infinity ? DEMANDED_FILES_MAX : FILES_MAX))
    let isRead = false
    for (const [i, [, held]] of all.entries()) {
      isRead ||= now - held.readAt < READING_MS
      const isNeeded = !needsRoom && (isRead || held.end > from || (this.isAwaited && !held.isOld))
      if (!isNeeded && held.file.isRemoved()) dropped = Math.max(dropped, i + 1)
    }
    for (const [part, held] of all.slice(0, dropped)) {
      this.extents = this.extents.filter(each => each.part !== part)
      this.held.delete(part)
      held.file.close()
    }
  }

  clear(): void {
    if (this.held.size === 0) return
    for (const { file } of this.held.values()) file.close()
    this.held.clear()
    this.extents = []
  }
}
