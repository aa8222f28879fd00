/**
 * The part of the log that may not be in the store yet, with its marks and its *events*, the notes of flushes
 * and restores. Every server holds it, so that any of them can go on where the archiver has stopped. It
 * begins just after its first mark.
 */
import { assert } from '../../shared/bytes/assert.ts'
import type { Flush, Mark, Restore } from '../log/backup-notes.ts'
import type { CommandLog } from '../log/command-log.ts'
import type { Task } from '../scheduler/task.ts'
import { type Cut, cutSegment, type LogEvent, type SegmentMark } from './cut.ts'
import type { Lane } from './lane.ts'
import type { Spool } from './spool.ts'

/** What a note counts for against `backup-buffer-size`. */
const NOTE_BYTES = 1024
/** When the log is given up, so many of its last events are kept. */
const EVENTS_KEPT = 64

export interface HeldMark extends Mark, SegmentMark {
  /** The mark's time by our own clock: `timeMs`, or earlier if our clock is behind or was set back since. */
  localMs: number
}

export class HeldLog {
  /** -1 while nothing is held. */
  offset = -1
  /**
   * Whether every flush and restore is either in `events` or listed in the store, even if log was given up.
   */
  hasAllEvents = false
  readonly spool: Spool
  private readonly marks: HeldMark[] = []
  private events: LogEvent[] = []
  /** The log's `inertBytes` at the last mark. */
  private inertAtMark = 0
  private readonly log: CommandLog

  constructor(log: CommandLog, spool: Spool) {
    this.spool = spool
    this.log = log
  }

  get last(): HeldMark | undefined {
    return this.marks.at(-1)
  }

  /**
   * Whether nothing has changed the data since the last mark. Messages and keepalives are *inert*, and do
   * not.
   */
  get isMarked(): boolean {
    return this.last?.offset === this.log.end - this.inertSinceMark
  }

  get inertSinceMark(): number {
    return this.log.inertBytes - this.inertAtMark
  }

  get hasFlushedKeys(): boolean {
    return this.events.some(event => event.kind === 'flush' && event.keys > 0)
  }

  /** The bytes that it keeps in memory. */
  get bytes(): number {
    if (this.offset < 0) return 0
    return this.spool.memoryBytes + NOTE_BYTES * (this.marks.length + this.events.length)
  }

  /** `offset` must still be in the log. */
  addMark(mark: Mark, offset: number, nowMs: number): void {
    const { progress, timeline } = mark
    assert(offset > (this.last?.offset ?? -1), 'marks follow each other')
    this.marks.push({ ...mark, offset, localMs: Math.min(mark.timeMs, nowMs + 1) })
    this.inertAtMark = this.log.inertBytes
    if (progress !== null) this.events = this.events.filter(event => event.offset >= progress.offset)
    for (const event of this.events) event.timeline ||= timeline
    this.hasAllEvents ||= progress !== null && this.hasMarkAt(progress.offset)
    if (this.offset >= 0) return
    this.offset = offset
    this.spool.begin(offset)
  }

  setClockBack(ms: number): void {
    for (const mark of this.marks) mark.localMs -= ms
  }

  addEvent(event: Flush | Restore): void {
    if (this.offset >= 0 || this.hasAllEvents) this.events.push({ ...event, timeline: '' })
  }

  /**
   * Whether a restore has begun since. Its tool waits until the store has the state before it, so uploads
   * hurry.
   */
  hasRestoreFrom(offset: number): boolean {
    return this.events.some(event => event.kind === 'restore' && event.offset >= offset)
  }

  hasMarkAt(offset: number): boolean {
    return this.markAfter(offset - 1)?.offset === offset
  }

  markAfter(offset: number): HeldMark | undefined {
    return this.marks.find(mark => mark.offset > offset)
  }

  /** The end of the last mark up to that time, or -1. */
  offsetAt(timeMs: number): number {
    return this.marks.findLast(mark => mark.timeMs <= timeMs)?.offset ?? -1
  }

  /**
   * The end of the last mark that may be uploaded, or -1. With quorum writes that is the last committed one,
   * since a failover can undo any later mark.
   */
  safeUntil(committed: number): number {
    return this.marks.findLast(mark => !mark.needsQuorum || mark.offset <= committed)?.offset ?? -1
  }

  /**
   * The next segment. There must be a mark at `start`, and a later one at `limit`.
   * @throws StoreError
   */
  *cut(lane: Lane, start: number, limit: number, isFirst: boolean): Task<Cut> {
    const cut = cutSegment(this.marks, this.events, start, limit, isFirst)
    yield* this.spool.read(lane, start, cut.log)
    return cut
  }

  /** Nothing before the mark at that offset is needed any more. */
  releaseUntil(offset: number): void {
    if (offset <= this.offset || !this.hasMarkAt(offset)) return
    this.marks.splice(
      0,
      this.marks.findIndex(mark => mark.offset === offset),
    )
    this.offset = offset
    this.spool.releaseUntil(offset)
  }

  /**
   * Drops the log, but keeps the last events. If a flush were forgotten, an operator who undoes "the last
   * flush" would get the state before an earlier one.
   */
  giveUp(): void {
    this.spool.clear()
    this.offset = -1
    this.marks.length = 0
    this.hasAllEvents &&= this.events.length <= EVENTS_KEPT
    this.events = this.events.slice(-EVENTS_KEPT)
  }

  check(): void {
    assert(this.offset === (this.marks[0]?.offset ?? -1), 'the held log begins at its first mark')
    this.spool.check(this.offset)
  }

  clear(): void {
    this.giveUp()
    this.events = []
    this.hasAllEvents = false
  }
}
