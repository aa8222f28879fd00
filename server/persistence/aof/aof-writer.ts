/**
 * Decides when the command log is written to the append only file (`aof-appender.ts`), and when that is
 * synced (`aof-syncer.ts`). It is a reader of the log with its own offset.
 *
 * The policy (`appendfsync`) decides when files become durable. `everysec`: one sync per second, next to the
 * writes. `no`: never; the system decides. `always`: everything that arrived while the disk was busy is
 * written and synced as one group.
 *
 * Unless each group is synced, what a turn has logged is written at once, before its replies leave: that is a
 * copy into the system's cache (3 us). While a file is being synced, such a write may have to wait for
 * that (46 ms, measured on ext4), or hang with it; so another thread does it, and the replies wait.
 *
 * A failed write is cut off and retried a second later, as long as necessary; meanwhile `error` has the
 * reason, and the log keeps the unwritten bytes.
 */

import type { Server } from '../../engine/server.ts'
import type { CommandLog, LogReader } from '../../log/command-log.ts'
import { AofAppender, type WriterParts } from './aof-appender.ts'
import { AofCursor } from './aof-cursor.ts'
import { AofSyncer } from './aof-syncer.ts'
import { type AppendFile, SUPERSEDED } from './append-disk.ts'
import type { ChecksumFile } from './checksum-file.ts'
import { divergedLine } from './place-line.ts'
import type { Segment } from './segment.ts'
import { WriteFailures } from './write-failures.ts'

/** The most bytes of a turn that are written at once; other threads write larger amounts. */
const AT_ONCE_MAX = 1024 * 1024
const SYNC_MS = 1000
/** The most bytes of a group, so that the progress of a large write shows. */
const GROUP_MAX = 16 << 20

/** A request to make everything before a log offset durable. */
interface Flush {
  readonly at: number
  /** Whether the writer ends afterwards. */
  readonly ends: boolean
  readonly done: (error: string | null) => void
}

interface WriterEvents {
  /** Something was written or synced, or failed. */
  progress(): void
  /** Whether syncs must currently be omitted (`no-appendfsync-on-rewrite`). */
  syncsPaused(): boolean
  /** Address of the primary that the log comes from, or null. */
  readonly origin: () => string | null
}

export class AofWriter implements LogReader {
  /** The log must keep everything from this offset on; what is before it stays in the file. */
  offset: number
  /** Number of syncs that were due while another was under way. */
  delayed: number
  /** Size of the earlier files, in bytes. */
  sizeBefore: number
  readonly syncer: AofSyncer
  private readonly appender: AofAppender
  private readonly server: Server
  private readonly replicationLog: CommandLog
  private readonly events: WriterEvents
  private readonly sumFile: ChecksumFile
  private next: Segment | null
  private readonly cursor: AofCursor
  private readonly failures: WriteFailures
  /** The file that ends with the line of a diverged replica. */
  private marked: Segment | null = null
  private syncedAt: number
  /** End of the group that is being written, if each group is synced. */
  private target: number
  private flushing: Flush | null

  constructor(server: Server, events: WriterEvents, sumFile: ChecksumFile, segment: Segment) {
    const { replicationLog } = server
    this.offset = segment.at
    this.delayed = 0
    this.sizeBefore = 0
    this.server = server
    this.replicationLog = replicationLog
    this.events = events
    this.sumFile = sumFile
    this.next = null
    this.cursor = new AofCursor(server, events.origin, segment)
    this.failures = new WriteFailures(server)
    const parts: WriterParts = {
      server,
      sumFile,
      cursor: this.cursor,
      failures: this.failures,
      progress: () => events.progress(),
      failed: (complaint, isNew) => this.failed(complaint, isNew),
    }
    this.appender = new AofAppender(parts)
    this.syncer = new AofSyncer(parts, this.appender, {
      keptFrom: () => this.offset,
      synced: () => this.goOn(),
      rewound: () => this.flushing === null || this.work(),
    })
    this.syncedAt = server.keyspace.state.now
    this.target = segment.at
    this.flushing = null
    replicationLog.addReader(this)
  }

  /** Everything before this log offset is written. */
  get written(): number {
    return this.cursor.written
  }

  /** Everything before this log offset is durable. */
  get durable(): number {
    return this.syncer.durable
  }

  get lastSyncMs(): number {
    return this.syncer.lastMs
  }

  /** Size of the current file in bytes. */
  get size(): number {
    return this.cursor.size
  }

  /** Why writes currently fail, or null. */
  get error(): string | null {
    return this.failures.error
  }

  /** Number of unwritten bytes. */
  get waiting(): number {
    return this.replicationLog.committed - this.written
  }

  /** Whether it is about to switch to another file. */
  get turning(): boolean {
    return this.next !== null
  }

  /** The file that it writes to. */
  get file(): AppendFile {
    return this.cursor.segment.file
  }

  /** Whether a sync is under way. */
  get syncsNow(): boolean {
    return this.syncer.busy
  }

  private get isUnsynced(): boolean {
    return this.syncer.isBehind || this.failures.sync !== null
  }

  private get isIdle(): boolean {
    return !this.appender.busy && !this.syncer.busy && !this.appender.gone
  }

  private get always(): boolean {
    return this.server.settings.appendfsync === 'always' || this.server.confirmation.quorumSyncs
  }

  /** Switches to another file at a log offset that has not been written yet. */
  switchTo(segment: Segment): void {
    this.next = segment
    this.work()
  }

  /** Writes everything logged so far and makes it durable; calls `done` then, or after a failure. */
  flush(done: (error: string | null) => void): void {
    this.flushing = { at: this.replicationLog.committed, ends: false, done }
    this.failures.retryAtOnce()
    this.work()
  }

  /** `flush`, then ends the writer, successful or not. */
  finish(done: () => void): void {
    this.flushing?.done(SUPERSEDED)
    this.flushing = { at: this.replicationLog.end, ends: true, done }
    this.failures.retryAtOnce()
    this.work()
  }

  /** Ends the writer at once, whatever is unwritten. */
  abandon(): void {
    if (this.appender.gone) return
    this.appender.gone = true
    this.replicationLog.removeReader(this)
    this.cursor.segment.file.close()
    this.next?.file.close()
    if (this.flushing?.ends === false) this.endFlush(SUPERSEDED)
  }

  /** Must be called a few times a second. */
  tick(): void {
    const { now, steadyNow } = this.server.keyspace.state
    this.replicationLog.onDisk.tick(steadyNow, this.error !== null || this.file.shortage() !== null)
    const due = this.server.settings.appendfsync === 'everysec' && this.syncer.isBehind
    // Only a sync that succeeds ends the error of one that failed, also with `no`.
    if ((due || (this.failures.sync !== null && !this.always)) && !this.syncer.rewinding) {
      if (now - this.syncedAt >= SYNC_MS || now < this.syncedAt) {
        this.syncedAt = now
        if (this.syncer.busy) this.delayed++
        else if (!this.events.syncsPaused()) this.sync()
      }
    }
    this.work()
    const isIdle = this.isIdle && this.error === null
    if (!isIdle || !this.server.confirmation.quorumSyncs || !this.sumFile.isBehind) return
    this.sumFile.write()
    this.sync()
  }

  /**
   * Does what is necessary; called at the end of turns in which the log grew, and when the disk has
   * responded.
   */
  work(): void {
    this.cursor.annotate()
    this.markDivergence()
    if (this.appender.busy || this.appender.gone) return
    if (this.failures.delays(this.server.keyspace.state.now)) return
    if (this.syncer.rewinding) return this.syncer.rewind()
    const trouble = this.error
    this.writeNow()
    if (this.appender.busy || this.error !== trouble) return
    const limit = this.limit()
    if (this.cursor.hasLead && limit > this.written) this.writeLead(limit)
    else if (this.flushing !== null && this.written >= this.flushing.at) this.settle()
    else if (this.always) this.workInGroups(limit)
    else if (this.written < limit) this.write(limit)
    else this.settle()
  }

  /** Writes what was logged, unless that could block or must wait. Not used with `always`. */
  writeNow(): void {
    if (this.always) return
    // The replicas would overtake a pop whose reply waits, and a kill would then lose the element.
    if (this.server.confirmation.popsGoFirst || !this.file.isDiskSyncing()) this.writeAtOnce()
  }

  /** Writes everything logged so far, a checksum and `line`; false if that is not possible at once. */
  close(line: Uint8Array): boolean {
    this.writeAtOnce()
    return (
      this.isIdle &&
      !this.turning &&
      this.waiting <= 0 &&
      !this.syncer.rewinding &&
      this.appender.endWith(line)
    )
  }

  private markDivergence(): void {
    const { command } = this.server.divergence
    if (command === null) this.marked = null
    else if (this.marked !== this.cursor.segment && this.close(divergedLine(command)))
      this.marked = this.cursor.segment
  }

  private writeAtOnce(): void {
    this.cursor.annotate()
    if (!this.isIdle || this.error !== null) return
    const start = this.written
    let left = AT_ONCE_MAX
    for (let limit = this.limit(); this.written < limit && left > 0; limit = this.limit()) {
      const written = this.appender.writeNow(limit)
      if (written === 0) return
      this.keepFrom()
      left -= written
    }
    if (left < AT_ONCE_MAX) this.sumFile.follow()
    if (this.written > start) this.events.progress()
  }

  /** How far the current file may be written, as a log offset. */
  private limit(): number {
    const end = this.flushing?.ends ? this.flushing.at : this.replicationLog.committed
    return this.cursor.limit(Math.min(end, this.next?.at ?? end))
  }

  /** Nothing is added to a group while it is synced, so that a failed sync is known to affect all of it. */
  private writeLead(limit: number): void {
    if (!this.always || !this.syncer.busy) this.write(limit)
  }

  private workInGroups(limit: number): void {
    if (this.syncer.busy) return
    const grouped = this.events.syncsPaused() ? 0 : this.written - this.durable
    if (grouped === 0) this.target = limit
    const upTo = Math.min(this.target, limit)
    if (this.written < upTo && grouped < GROUP_MAX) this.writeGroup(upTo)
    else if (this.isUnsynced && !this.events.syncsPaused()) this.sync()
    else this.settle()
  }

  /** The detour through another thread would take longer than a short write. */
  private writeGroup(limit: number): void {
    const mayBlock = this.error !== null || this.file.isDiskSyncing() || limit - this.written > AT_ONCE_MAX
    if (mayBlock) return this.write(limit)
    if (this.appender.writeNow(limit) === 0) return
    this.sumFile.follow()
    this.goOn()
  }

  /** Everything that belongs to the current file is written. */
  private settle(): void {
    const { flushing, next } = this
    const turns = next !== null && this.written === next.at
    const flushed = flushing !== null && this.written >= flushing.at
    if ((!turns && !flushed) || this.syncer.busy) return
    if (this.isUnsynced) this.sync()
    else if (turns) this.turnOver(next)
    else this.endFlush(null)
  }

  /** Switches to the next file. */
  private turnOver(next: Segment): void {
    this.appender.during(next.enter, error => {
      if (error === null) return this.turned(next)
      const isNew = this.failures.write === null
      this.failures.write = error
      this.failed(`Error trying to write the AOF manifest: ${error}`, isNew)
    })
  }

  private turned(next: Segment): void {
    this.cursor.segment.file.close()
    this.sizeBefore += this.size
    this.next = null
    this.cursor.enter(next)
    this.syncer.entered()
    this.failures.write = null
    this.goOn()
  }

  private endFlush(error: string | null): void {
    const { flushing } = this
    this.flushing = null
    if (flushing?.ends) this.abandon()
    flushing?.done(error)
  }

  /** Has another thread write the next bytes before that log offset. */
  private write(limit: number): void {
    this.appender.write(limit, () => {
      if (!this.always && !this.syncer.busy) this.file.keepReserve()
      this.failures.write = null
      this.goOn()
    })
  }

  /** The log may drop what will not have to be written again. */
  private keepFrom(): void {
    const rewinds = this.always && !this.events.syncsPaused()
    this.offset = Math.max(this.offset, rewinds ? this.durable : this.written)
    this.cursor.forget(this.offset)
  }

  /** After a success. */
  private goOn(): void {
    this.keepFrom()
    this.events.progress()
    this.work()
  }

  /** After a failure: logs it and schedules another attempt. */
  private failed(complaint: string, isNew: boolean): void {
    this.failures.report(complaint, isNew)
    this.events.progress()
    if (this.flushing !== null) this.endFlush(this.error)
  }

  private sync(): void {
    const { next, written } = this
    this.syncedAt = this.server.keyspace.state.now
    this.syncer.sync(next?.at === written ? next.approach?.() : undefined)
  }
}
