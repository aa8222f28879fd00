/**
 * Writes the command log to the append only file: a reader of the log with its own offset, which passes the
 * log's blocks to the disk without copying them, one write at a time.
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
 * reason, and the log keeps the unwritten bytes. After a failed sync it is unknown what the system has kept:
 * what the log still has is written again; otherwise `suspect` asks for a new base.
 */

import { assert } from '../../../shared/bytes/assert.ts'
import type { Server } from '../../engine/server.ts'
import type { CommandLog, LogReader } from '../../log/command-log.ts'
import { AofCursor, type FileMark } from './aof-cursor.ts'
import { type AppendFile, SUPERSEDED } from './append-disk.ts'
import { divergedLine } from './place-line.ts'
import type { SealFile } from './seal-file.ts'
import type { Segment } from './segment.ts'
import { sumLine } from './sum-line.ts'
import { WriteFailures } from './write-failures.ts'

/** The most bytes of one write. */
const PIECE = 256 * 1024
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
  /** Everything before this log offset is durable. */
  durable: number
  /** Bytes before `written` may be lost although their sync succeeded. */
  suspect: boolean
  /** Number of syncs that were due while another was under way. */
  delayed: number
  /** How long the last sync took, including any time in which this thread was busy. */
  lastSyncMs = 0
  /** Size of the earlier files, in bytes. */
  sizeBefore: number
  private readonly server: Server
  private readonly replicationLog: CommandLog
  private readonly events: WriterEvents
  private readonly seal: SealFile
  private segment: Segment
  private next: Segment | null
  private readonly cursor: AofCursor
  private readonly failures: WriteFailures
  /** The file that ends with the line of a diverged replica. */
  private marked: Segment | null = null
  /** The end of what is durable of the current file. */
  private synced: FileMark
  private writing: boolean
  private syncing: boolean
  /** After a failed sync, until the file is cut back to what is durable. */
  private rewinding = false
  private syncedAt: number
  /** End of the group that is being written, if each group is synced. */
  private target: number
  private flushing: Flush | null
  private gone: boolean

  constructor(server: Server, events: WriterEvents, seal: SealFile, segment: Segment) {
    const { replicationLog } = server
    this.offset = segment.at
    this.durable = segment.at
    this.suspect = false
    this.delayed = 0
    this.sizeBefore = 0
    this.server = server
    this.replicationLog = replicationLog
    this.events = events
    this.seal = seal
    this.segment = segment
    this.next = null
    this.cursor = new AofCursor(server, events.origin, segment)
    this.failures = new WriteFailures(server)
    this.synced = this.cursor.firstMark(segment)
    this.writing = false
    this.syncing = false
    this.syncedAt = server.keyspace.state.now
    this.target = segment.at
    this.flushing = null
    this.gone = false
    replicationLog.addReader(this)
  }

  /** Everything before this log offset is written. */
  get written(): number {
    return this.cursor.written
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
    return this.segment.file
  }

  /** Whether a sync is under way. */
  get syncsNow(): boolean {
    return this.syncing
  }

  /** A new file's first lines count too: they have the offset of its base. */
  private get isUnsynced(): boolean {
    return this.durable < this.written || this.synced.size < this.size || this.failures.sync !== null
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
    if (this.gone) return
    this.gone = true
    this.replicationLog.removeReader(this)
    this.segment.file.close()
    this.next?.file.close()
    if (this.flushing?.ends === false) this.endFlush(SUPERSEDED)
  }

  /** Must be called a few times a second. */
  tick(): void {
    const { now, steadyNow } = this.server.keyspace.state
    this.replicationLog.onDisk.tick(steadyNow, this.error !== null || this.file.shortage() !== null)
    const isBehind = this.durable < this.written || this.synced.size < this.size
    const due = this.server.settings.appendfsync === 'everysec' && isBehind
    // Only a sync that succeeds ends the error of one that failed, also with `no`.
    if ((due || (this.failures.sync !== null && !this.always)) && !this.rewinding) {
      if (now - this.syncedAt >= SYNC_MS || now < this.syncedAt) {
        this.syncedAt = now
        if (this.syncing) this.delayed++
        else if (!this.events.syncsPaused()) this.sync()
      }
    }
    this.work()
    const isIdle = !this.writing && !this.syncing && !this.gone && this.error === null
    if (isIdle && this.server.confirmation.quorumSyncs && this.seal.isBehind) this.sync()
  }

  /**
   * Does what is necessary; called at the end of turns in which the log grew, and when the disk has
   * responded.
   */
  work(): void {
    this.cursor.annotate()
    this.markDivergence()
    if (this.writing || this.gone) return
    if (this.failures.delays(this.server.keyspace.state.now)) return
    if (this.rewinding) return this.unsynced()
    const trouble = this.error
    this.writeNow()
    if (this.writing || this.error !== trouble) return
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
    if (this.writing || this.syncing || this.gone || this.turning || this.waiting > 0) return false
    const { file, sums } = this.segment
    const lines = Buffer.concat([sumLine(sums.sum), line])
    if (this.rewinding || !file.writeWholeNow(lines)) return false
    sums.add(lines)
    this.cursor.goToEnd()
    this.seal.writeNow()
    return true
  }

  private markDivergence(): void {
    const { command } = this.server.divergence
    if (command === null) this.marked = null
    else if (this.marked !== this.segment && this.close(divergedLine(command))) this.marked = this.segment
  }

  private writeAtOnce(): void {
    this.cursor.annotate()
    if (this.writing || this.syncing || this.gone || this.error !== null) return
    const { file, sums } = this.segment
    const { clock, observe } = this.server.parts
    const start = this.written
    let left = AT_ONCE_MAX
    for (let limit = this.limit(); this.written < limit && left > 0; limit = this.limit()) {
      const bytes = this.cursor.peek(Math.min(limit, this.written + left))
      const before = clock.monotonicUs()
      const result = file.writeNow(bytes)
      observe.aofWrite((clock.monotonicUs() - before) / 1e6)
      const written = typeof result === 'number' ? result : 0
      if (written < bytes.length) {
        this.seal.writeNow()
        return this.cutOff(written, bytes, typeof result === 'string' ? result : null)
      }
      sums.add(bytes)
      this.accept(written)
      left -= written
    }
    if (left < AT_ONCE_MAX) this.seal.writeNow()
    if (this.written > start) this.events.progress()
  }

  /** How far the current file may be written, as a log offset. */
  private limit(): number {
    const end = this.flushing?.ends ? this.flushing.at : this.replicationLog.committed
    return this.cursor.limit(Math.min(end, this.next?.at ?? end))
  }

  /** Nothing is added to a group while it is synced, so that a failed sync is known to affect all of it. */
  private writeLead(limit: number): void {
    if (!this.always || !this.syncing) this.write(limit)
  }

  private workInGroups(limit: number): void {
    if (this.syncing) return
    if (this.durable === this.written || this.events.syncsPaused())
      this.target = Math.min(limit, this.written + GROUP_MAX)
    const upTo = Math.min(this.target, limit)
    if (this.written < upTo) this.write(upTo)
    else if (this.isUnsynced && !this.events.syncsPaused()) this.sync()
    else this.settle()
  }

  /** Everything that belongs to the current file is written. */
  private settle(): void {
    const { flushing, next } = this
    const turns = next !== null && this.written === next.at
    const flushed = flushing !== null && this.written >= flushing.at
    if ((!turns && !flushed) || this.syncing) return
    if (this.isUnsynced) this.sync()
    else if (turns) this.turnOver(next)
    else this.endFlush(null)
  }

  /** Switches to the next file. */
  private turnOver(next: Segment): void {
    this.writing = true
    next.enter(error => {
      this.writing = false
      if (this.gone) return
      if (error === null) return this.turned(next)
      const isNew = this.failures.write === null
      this.failures.write = error
      this.failed(`Error trying to write the AOF manifest: ${error}`, isNew)
    })
  }

  private turned(next: Segment): void {
    this.segment.file.close()
    this.sizeBefore += this.size
    this.segment = next
    this.next = null
    this.cursor.enter(next)
    this.synced = this.cursor.firstMark(next)
    this.recovered(null, this.failures.sync)
  }

  private endFlush(error: string | null): void {
    const { flushing } = this
    this.flushing = null
    if (flushing?.ends) this.abandon()
    flushing?.done(error)
  }

  /** Has another thread write the next bytes before that log offset. */
  private write(limit: number): void {
    const bytes = this.cursor.peek(limit)
    this.writing = true
    const { clock, observe } = this.server.parts
    const piece = bytes.length > PIECE ? bytes.subarray(0, PIECE) : bytes
    const before = clock.monotonicUs()
    this.segment.file.write(piece, (written, error) => {
      this.writing = false
      if (this.gone) return
      observe.aofWrite((clock.monotonicUs() - before) / 1e6)
      if (written < piece.length) return this.cutOff(written, piece, error)
      this.segment.sums.add(piece)
      this.afterSeal(() => {
        this.writing = false
        if (!this.always && !this.syncing) this.file.keepReserve()
        this.accept(written)
        this.recovered(null, this.failures.sync)
      })
    })
  }

  /** Nothing else is written until the seal has the file's new end, nor after that until `next` allows it. */
  private afterSeal(next: () => void): void {
    this.writing = true
    this.seal.write(() => this.gone || next())
  }

  private accept(bytes: number): void {
    this.cursor.advance(bytes)
    this.keepFrom()
  }

  /** The log may drop what will not have to be written again. */
  private keepFrom(): void {
    const rewinds = this.always && !this.events.syncsPaused()
    this.offset = Math.max(this.offset, rewinds ? this.durable : this.written)
    this.cursor.forget(this.offset)
  }

  /** After a success: what remains wrong. */
  private recovered(writeError: string | null, syncError: string | null): void {
    this.failures.write = writeError
    this.failures.sync = syncError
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

  /** After a partial write: cuts off the incomplete part. */
  private cutOff(written: number, bytes: Uint8Array, error: string | null): void {
    const isNew = this.failures.write === null
    this.failures.write = error ?? FULL
    const complaint =
      error !== null
        ? `Error writing to the AOF file: ${error}`
        : `Short write while writing to the AOF file: (nwritten=${written}, expected=${bytes.length})`
    if (written === 0) {
      this.failed(complaint, isNew)
      return
    }
    // Writes must be refused from now on, not only once the file is cut off.
    this.events.progress()
    this.writing = true
    this.segment.file.truncate(this.size, refusal => {
      this.writing = false
      if (this.gone) return
      if (refusal !== null) {
        this.server.logger.warning(`Could not remove a short write from the append only file: ${refusal}`)
        // So the part remains, and the rest will follow it.
        this.segment.sums.add(bytes.subarray(0, written))
        this.seal.writeNow()
        this.accept(written)
      }
      this.failed(complaint, isNew)
    })
  }

  private sync(): void {
    this.syncing = true
    const { next, written } = this
    const mark = this.cursor.mark()
    this.syncedAt = this.server.keyspace.state.now
    const beganUs = this.server.parts.clock.monotonicUs()
    const release = next?.at === written ? next.approach?.() : undefined
    this.seal.syncWith(this.segment.file, error => {
      this.syncing = false
      if (!this.gone) this.syncEnded(error, written, mark, beganUs)
      release?.()
    })
  }

  private syncEnded(error: string | null, written: number, mark: FileMark, beganUs: number): void {
    const { clock, observe } = this.server.parts
    this.lastSyncMs = (clock.monotonicUs() - beganUs) / 1000
    observe.fsync(this.lastSyncMs / 1000)
    if (error !== null) {
      const isNew = this.failures.sync === null
      this.failures.sync = error
      this.unsynced()
      return this.failed(`Fail to fsync the AOF file: ${error}`, isNew)
    }
    assert(written >= this.durable, 'what is synced stays synced')
    this.durable = written
    this.synced = mark
    this.segment.sums.durable = mark
    this.seal.write()
    this.recovered(this.failures.write, null)
  }

  /** After a failed sync: writes again what the log still has of the affected bytes. */
  private unsynced(): void {
    this.replicationLog.onDisk.clear()
    this.rewinding = !this.writing && this.offset <= this.durable
    this.suspect ||= !this.rewinding
    if (!this.rewinding) return
    this.cursor.written = this.durable
    this.target = this.durable
    this.segment.sums.cutTo(this.synced)
    this.afterSeal(() => this.rewind())
  }

  private rewind(): void {
    this.segment.file.truncate(this.synced.size, refusal => {
      this.writing = false
      if (this.gone) return
      if (refusal !== null) return this.failed(`Fail to fsync the AOF file: ${refusal}`, false)
      this.rewinding = false
      this.cursor.rewind(this.synced)
      if (this.flushing !== null) this.work()
    })
  }
}

const FULL = 'No space left on device'
