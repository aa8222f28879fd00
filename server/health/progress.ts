/**
 * Whether writes get anywhere. A server whose disk hangs, or whose replicas confirm nothing, still answers
 * PING and refuses nothing. So the offsets are compared at the ticks of the timer; requests pay nothing.
 */
import type { Server } from '../engine/server.ts'
import type { Aof } from '../persistence/aof/aof.ts'

/** A longer time between two ticks was a stall of this process, in which nothing could be heard. */
const TICK_MAX_MS = 1000
/** A shorter sync counts as no wait. */
const SYNC_MIN_MS = 20
const MARK_EVERY_MS = 100
const MARKS_MAX = 600

/** The end of the log at some time. */
interface Mark {
  readonly offset: number
  readonly at: number
}

/** The greatest of the values, each of which is remembered for between one and two periods. */
class Peak {
  private latest = 0
  private earlier = 0
  private endsAt = 0
  private readonly periodMs: number

  constructor(periodMs: number) {
    this.periodMs = periodMs
  }

  get value(): number {
    return Math.max(this.latest, this.earlier)
  }

  add(value: number, now: number): void {
    if (now >= this.endsAt) [this.earlier, this.latest, this.endsAt] = [this.latest, 0, now + this.periodMs]
    this.latest = Math.max(this.latest, value)
  }
}

export class Progress {
  /** Grows with the time that the disk is waited for, up to `disk-stall-timeout`; else falls half as fast. */
  diskDebtMs = 0
  private readonly longPeak = new Peak(10_000)
  private readonly shortPeak = new Peak(1000)
  /** How long the last sync took, and up to where the file was durable after it. */
  private lastSync = { ms: 0, durable: -1 }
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
    return this.longPeak.value
  }

  /** How slow the disk is now. One that has recovered is fast after two seconds. */
  get diskLatencyMs(): number {
    return Math.max(this.shortPeak.value, this.lastSync.ms)
  }

  /** The append only file has no base yet, or its disk fails: no wait shows how fast that disk is. */
  get isDiskInDoubt(): boolean {
    const { enabled, progress, suspect } = this.aof
    return enabled && (progress === null || progress.error !== null || suspect)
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
    const durable = isWatched ? file.durable : -1
    if (durable !== this.lastSync.durable) {
      this.lastSync = { ms: this.syncingMs, durable }
      // The ticks miss up to one interval at each end of a sync, so a slow disk could look fast.
      const ms = Math.min(file?.lastSyncMs ?? 0, this.syncingMs + 2 * elapsedMs)
      if (ms >= SYNC_MIN_MS) this.shortPeak.add(ms, this.now)
    }
    this.writingMs = writes ? this.writingMs + elapsedMs : 0
    this.syncingMs = syncs ? this.syncingMs + elapsedMs : 0
    this.written = isWatched && file.waiting > 0 ? file.written : -1
    this.durable = isWatched && file.syncsNow ? file.durable : -1
    const debtMs = this.diskDebtMs + (writes || syncs ? elapsedMs : -elapsedMs / 2)
    this.diskDebtMs = Math.max(0, Math.min(debtMs, this.server.settings.diskStallTimeoutMillis))
    this.longPeak.add(this.diskWaitMs, this.now)
    this.shortPeak.add(this.diskWaitMs, this.now)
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
