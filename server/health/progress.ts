/**
 * Whether writes get anywhere. A server whose disk hangs, or whose replicas confirm nothing, still answers
 * PING and refuses nothing. So the offsets are compared at the ticks of the timer; requests pay nothing.
 */
import type { Server } from '../engine/server.ts'
import type { Aof } from '../persistence/aof/aof.ts'

/** A longer time between two ticks was a stall of this process, in which nothing could be heard. */
const TICK_MAX_MS = 1000
/** The longest wait for the disk is remembered for between one and two such periods. */
const PEAK_PERIOD_MS = 10_000
const MARK_EVERY_MS = 100
const MARKS_MAX = 600

/** The end of the log at some time. */
interface Mark {
  readonly offset: number
  readonly at: number
}

export class Progress {
  /** Grows with the time that the disk is waited for, up to `disk-stall-timeout`; else falls half as fast. */
  diskDebtMs = 0
  private peakMs = 0
  private earlierPeakMs = 0
  private peakEndsAt = 0
  /** For how long a write and a sync of the append only file have been under way, ms. */
  private writingMs = 0
  private syncingMs = 0
  private written = -1
  private durable = -1
  /** Those that no majority has confirmed, the oldest first. */
  private readonly marks: Mark[] = []
  /** The sum of the times between ticks. */
  private now = 0
  private tickedAt: number | null = null
  private readonly server: Server
  private readonly aof: Aof

  constructor(server: Server, aof: Aof) {
    this.server = server
    this.aof = aof
  }

  get diskWaitMs(): number {
    return Math.max(this.writingMs, this.syncingMs)
  }

  /** The greatest `diskWaitMs` lately. */
  get diskPeakMs(): number {
    return Math.max(this.peakMs, this.earlierPeakMs)
  }

  /** The age of the oldest write that waits for a majority, ms. */
  get unconfirmedMs(): number {
    const { offset } = this.server.confirmation.commit
    return this.now - (this.marks.find(mark => mark.offset > offset)?.at ?? this.now)
  }

  tick(leads: boolean): void {
    const { steadyNow } = this.server.keyspace.state
    const elapsedMs = Math.min(steadyNow - (this.tickedAt ?? steadyNow), TICK_MAX_MS)
    this.tickedAt = steadyNow
    this.now += elapsedMs
    // In a tick that is late, the disk may have answered long before we could hear it.
    this.watchDisk(Math.min(elapsedMs, 1000 / Math.max(1, this.server.settings.hz)))
    if (leads) this.watchMajority()
    else this.marks.length = 0
  }

  /** A disk that fails has answered. */
  private watchDisk(elapsedMs: number): void {
    const { progress: file } = this.aof
    const isWatched = file !== null && file.error === null
    const writes = isWatched && file.waiting > 0 && file.written === this.written
    const syncs = isWatched && file.syncsNow && file.durable === this.durable
    this.writingMs = writes ? this.writingMs + elapsedMs : 0
    this.syncingMs = syncs ? this.syncingMs + elapsedMs : 0
    this.written = isWatched && file.waiting > 0 ? file.written : -1
    this.durable = isWatched && file.syncsNow ? file.durable : -1
    const debtMs = this.diskDebtMs + (writes || syncs ? elapsedMs : -elapsedMs / 2)
    this.diskDebtMs = Math.max(0, Math.min(debtMs, this.server.settings.diskStallTimeoutMillis))
    if (this.now >= this.peakEndsAt) {
      this.peakEndsAt = this.now + PEAK_PERIOD_MS
      this.earlierPeakMs = this.peakMs
      this.peakMs = 0
    }
    this.peakMs = Math.max(this.peakMs, this.diskWaitMs)
  }

  private watchMajority(): void {
    const { marks, now } = this
    const { offset } = this.server.confirmation.commit
    const { end } = this.server.replicationLog
    while (marks.length > 0 && marks[0]!.offset <= offset) marks.shift()
    const last = marks.at(-1)
    const isDue = last === undefined ? end > offset : end > last.offset && now - last.at >= MARK_EVERY_MS
    if (isDue && marks.length < MARKS_MAX) marks.push({ offset: end, at: now })
  }
}
