/** The append only file as a whole: whether it is on, its files, its writer, its rewriter. */

import type { Objection, Prepared } from '../../../shared/config/change.ts'
import type { KeptFile } from '../../engine/damage.ts'
import type { Server } from '../../engine/server.ts'
import type { LogFile } from '../../log/confirmation.ts'
import type { RunningSum } from '../files/running-sum.ts'
import { savePoints } from '../rdb-saver.ts'
import type { StreamPlace } from '../rdb-start.ts'
import { AofFiles, type FileParts } from './aof-files.ts'
import { type AofPosition, positionOf } from './aof-reload.ts'
import type { RewriteKind } from './aof-rewrite.ts'
import { AofRewriter, type AofState, type RewriterParts, type Rewritten } from './aof-rewriter.ts'
import { AofWriter } from './aof-writer.ts'
import type { Opened } from './append-disk.ts'
import { FlushDelay } from './flush-delay.ts'
import { EMPTY_MANIFEST, type Manifest, partsOf, withIncremental } from './manifest.ts'
import { placeLine } from './place-line.ts'
import { continuing, type Segment } from './segment.ts'

/** `disk` writes bases. */
interface AofParts extends RewriterParts, FileParts {
  /** The snapshot has ended, or writes have to be refused or allowed again. */
  changed(): void
}

export class Aof implements LogFile, Rewritten {
  state: AofState
  readonly flushDelay: FlushDelay
  readonly files: AofFiles
  readonly rewriter: AofRewriter
  private readonly server: Server
  private readonly parts: AofParts
  private writer: AofWriter | null
  /** Writers that have not finished, although the file was switched off. */
  private readonly retiring: Set<AofWriter>
  /** Bytes of parts without a writer, and of all parts after the last rewrite. */
  private settled: number
  private sizeAtRewrite: number
  private delayedBefore: number
  private refused: boolean
  /** The writer was `suspect`, and no rewrite has succeeded since. */
  private repairing = false
  /** The offset that damaged files reach. */
  private withheldAt = 0
  /** What was loaded of them, while the memory has that. */
  private verified: readonly KeptFile[] | null = null
  /** The files were complete until the data was replaced, and have no new base yet. */
  private hasFormerData = false
  private onStarted: ((error: string | null) => void) | null

  constructor(server: Server, parts: AofParts) {
    this.state = 'off'
    this.flushDelay = new FlushDelay(server)
    this.files = new AofFiles(server, parts, () => {
      if (this.rewriter.scheduled) parts.wake()
    })
    this.rewriter = new AofRewriter(server, parts, this)
    this.server = server
    this.parts = parts
    this.writer = null
    this.retiring = new Set()
    this.settled = 0
    this.sizeAtRewrite = 0
    this.delayedBefore = 0
    this.refused = false
    this.onStarted = null
    server.confirmation.file = this
    server.damage.keepers.push(() => this.files.repair.kept(() => this.state === 'on' && !this.files.moves))
    server.replicationLog.onReset.push(() => this.replaced())
    server.store.onPrepare(['appendonly'], () => this.prepareSwitch(), { last: true })
    server.store.onChange('aof-disable-auto-gc', () => {
      if (this.state === 'on' && this.isSettled) this.files.clean()
    })
  }

  // Facts ---------------------------------------------------------------------------------------------------

  /** Whether the file was created when the server started, before any client could change the data. */
  get atStart(): boolean {
    return this.onStarted !== null
  }

  /** See `awaitData`. */
  get awaitsData(): boolean {
    return this.server.damage.withholdsData
  }

  /** Size of all parts in use, in bytes. */
  get size(): number {
    return this.settled + (this.writer === null ? 0 : this.writer.sizeBefore + this.writer.size)
  }

  /** That size after the last rewrite; after a start, that of the base. */
  get baseSize(): number {
    return this.sizeAtRewrite
  }

  /** Number of unwritten bytes. */
  get waiting(): number {
    return this.writer?.waiting ?? 0
  }

  get syncsPending(): number {
    return this.writer?.syncsNow ? 1 : 0
  }

  get delayedFsync(): number {
    return this.delayedBefore + (this.writer?.delayed ?? 0)
  }

  /** Why writes currently fail, or null. */
  get writeError(): string | null {
    return this.writer?.error ?? this.writer?.file.shortage() ?? null
  }

  /** The error for clients that write while the disk fails or is too slow, or null. */
  get misconf(): string | null {
    const error = this.writeError ?? (this.waiting > WAITING_MAX ? TOO_SLOW : null)
    return error === null ? null : `MISCONF Errors writing to the AOF file: ${error}`
  }

  get enabled(): boolean {
    return this.state !== 'off'
  }

  get progress(): AofWriter | null {
    return this.state === 'on' ? this.writer : null
  }

  get suspect(): boolean {
    return this.repairing || this.writer?.syncer.suspect === true
  }

  writeNow(): void {
    this.flushDelay.before(this.waiting)
    if (this.state === 'on') this.writer?.writeNow()
  }

  /** Whether INFO reports a rewrite in progress: files are being created, renamed or removed. */
  get inRewrite(): boolean {
    return this.rewriter.running !== null || this.files.busy
  }

  /** Whether the set of files is stable, apart from appends to the last one. */
  get isSettled(): boolean {
    return this.rewriter.running === null && !this.isNaming
  }

  /** The current extent of the files, which must be stable; or why they cannot be loaded. */
  position(): AofPosition | string {
    return positionOf(this.files, this.state === 'on' ? this.writer : null, this.server.replicationLog.end)
  }

  /** The parts that have all the data of the memory; null while none do. */
  wholeParts(): readonly KeptFile[] | null {
    if (this.awaitsData) return this.verified
    const { files } = this
    const { length } = partsOf(files.manifest)
    // The manifest comes last.
    const kept = this.waiting > 0 ? [] : files.repair.kept(() => this.state === 'on')
    return kept.length > length ? kept.slice(0, length) : null
  }

  // On and off ----------------------------------------------------------------------------------------------

  /**
   * Starts with the parts that were loaded, which have these sums; without sums, with new parts. Calls `done`
   * when writes go to a file, or with the reason why they cannot.
   */
  open(manifest: Manifest, loaded: readonly RunningSum[], done: (error: string | null) => void): void {
    const { files } = this
    const { replicationLog, logger } = this.server
    files.found(manifest)
    if (loaded.length === 0) {
      this.onStarted = done
      this.state = 'starting'
      this.rewriter.begin()
      return
    }
    const refusal = files.number()
    if (refusal !== null) return done(refusal)
    const known = manifest.incremental.length > 0
    const next = known ? files.manifest : withIncremental(files.manifest, files.directory.stem)
    const { name } = next.incremental.at(-1)!
    const opened: Opened = (file, error) => {
      if (file === null) return done(`Can't open the append-only file ${name}: ${error}`)
      logger.notice(`${known ? 'Opening' : 'Creating'} AOF incr file ${name} on server start`)
      const part = files.growing(name, file, known ? loaded.at(-1) : undefined)
      const named = (error: string | null): void => {
        if (error !== null) return done(`Error trying to write the AOF manifest: ${error}`)
        this.state = 'on'
        this.settled = loaded.reduce((total, { size }) => total + size, 0) - part.sums.size
        // Not the whole size, or a server that restarts before each doubling would never rewrite.
        this.sizeAtRewrite = manifest.base === null ? 0 : loaded[0]!.size
        // After our own writes the stream selects its database again; a primary's stream continues in the one
        // it was in.
        replicationLog.selected = -1
        this.startWriter(continuing(part, replicationLog, this.parts.streamDb()))
        files.sumFile.write()
        files.clean()
        done(null)
      }
      if (!known) return files.save(next, named)
      const synced = (failure: string | null): void => {
        if (failure === null) return named(null)
        logger.warning(`Fail to fsync the AOF file: ${failure}. It is made anew.`)
        file.close()
        this.state = 'starting'
        this.rewriter.scheduled = true
        done(null)
      }
      // A killed process leaves names and bytes that are not synced. Each new write depends on them.
      const failure = this.parts.appendDisk.syncNamesNow(files.directory.path)
      if (failure !== null || part.sums.size === 0) synced(failure)
      else file.sync(synced)
    }
    const path = files.directory.file(name)
    if (known) this.parts.appendDisk.open(path, opened)
    else this.parts.appendDisk.make(path, opened)
  }

  /** Starts with damaged parts. They stay as they are until the server has data that it may serve. */
  awaitData(manifest: Manifest, verified: readonly KeptFile[] | null = null): void {
    this.verified = verified
    this.files.found(manifest)
    this.files.repair.keepsAll = true
    this.withheldAt = this.server.replicationLog.end
    this.state = 'starting'
    this.rewriter.scheduled = true
  }

  /**
   * See `AofFiles.outdate`. After a full sync a member confirms nothing until it has a new base. So its
   * former files let it vote after a crash, which the saved data would not.
   */
  saveBegins(): () => void {
    const stands = this.state === 'on' || (this.hasFormerData && this.server.confirmation.commit.isEnforced)
    return stands ? () => {} : this.files.outdate()
  }

  /** Prepares CONFIG SET appendonly. */
  private prepareSwitch(): Prepared | Objection {
    const on = this.server.store.bool('appendonly')
    if (on === (this.state !== 'off')) return {}
    if (!on) return { commit: () => this.stop() }
    this.files.move()
    const refusal = this.files.prepare()
    if (refusal === null) return { commit: () => this.switchOn() }
    this.server.logger.warning(refusal)
    this.server.logger.warning(CANNOT_BEGIN)
    return { reason: 'Unable to turn on AOF. Check server logs.' }
  }

  private switchOn(): void {
    this.state = 'starting'
    this.rewriter.scheduled = true
    // At once if possible: a client that polls INFO for the end must not find that the rewrite has not begun.
    this.rewriter.begin()
    this.parts.wake()
  }

  private stop(): void {
    const { server, writer } = this
    if (savePoints(server).length === 0) server.logger.warning(UNSAVED)
    this.rewriter.abort()
    this.rewriter.dropPayload()
    this.files.dropPrepared()
    this.hasFormerData = false
    this.files.repair.settle(EMPTY_MANIFEST)
    this.state = 'off'
    this.rewriter.scheduled = false
    this.letGoOf(writer)
    // Everything logged so far is still written.
    if (writer === null) this.files.leave()
    else {
      this.retiring.add(writer)
      writer.finish(() => {
        this.retiring.delete(writer)
        if (this.state === 'off') this.files.leave()
      })
    }
    this.tell()
  }

  private letGoOf(writer: AofWriter | null): void {
    this.delayedBefore += writer?.delayed ?? 0
    this.settled = this.size
    this.writer = null
    this.repairing = false
    this.server.replicationLog.mode({ recorded: false })
  }

  /** The data set was replaced: the files no longer contain its history. */
  private replaced(): void {
    // Their offsets are those of the old log, which the new one may never reach.
    for (const client of this.server.clients.byId.values()) client.logged = 0
    for (const writer of this.retiring) writer.abandon()
    this.retiring.clear()
    this.verified = null
    this.files.repair.keepsAll &&= this.awaitsData || this.server.replicationLog.end < this.withheldAt
    if (this.state === 'off') return
    this.hasFormerData ||= this.state === 'on'
    const { writer } = this
    this.rewriter.abort()
    this.letGoOf(writer)
    writer?.abandon()
    this.state = 'starting'
    this.rewriter.scheduled = true
    this.rewriter.history.mayRetry()
    this.tell()
    this.parts.wake()
  }

  private startWriter(segment: Segment): void {
    const { origin } = this.parts
    const events = { progress: () => this.tell(), syncsPaused: () => this.syncsPaused(), origin }
    this.writer = new AofWriter(this.server, events, this.files.sumFile, segment)
    this.server.replicationLog.mode({ recorded: true })
  }

  syncsPaused(): boolean {
    const { confirmation, keyspace, store } = this.server
    return keyspace.snapshotRunning && !confirmation.quorumSyncs && store.bool('no-appendfsync-on-rewrite')
  }

  /** After progress or a failure of the writer: informs everything that depends on it. */
  private tell(): void {
    const { confirmation, logger } = this.server
    if (confirmation.fileChanged()) this.parts.progressed()
    const { misconf, writer } = this
    if ((misconf !== null) === this.refused) return
    this.refused = misconf !== null
    // The writer logs its own errors.
    if (writer?.error === null) logger.warning(misconf?.replace('MISCONF ', '') ?? SOLVED)
    this.parts.changed()
  }

  /** Writes what was logged and makes it durable; called before the process ends. */
  flush(done: (error: string | null) => void): void {
    if (this.writer === null) done(null)
    else this.writer.flush(done)
  }

  /** After `flush`, before the process ends: appends the data's position in the replication history. */
  close(place: StreamPlace | null): void {
    if (this.state === 'on') this.writer?.close(placeLine(place))
    this.files.leave()
  }

  // Work ----------------------------------------------------------------------------------------------------

  /** Called at the end of turns in which the log grew, or in which writes began or ceased to fail. */
  work(): void {
    this.server.confirmation.failing = this.writeError !== null
    this.flushDelay.before(this.waiting)
    this.writer?.work()
  }

  /** Called a few times a second. */
  tick(): void {
    const { rewriter, writer } = this
    writer?.tick()
    this.files.sumFile.tick()
    this.tell()
    this.server.confirmation.tick(this.server.keyspace.state.now)
    const needsBase = this.suspect || this.files.repair.isDue
    if (needsBase && rewriter.running === null && writer?.error === null) rewriter.scheduled = true
    if (!rewriter.scheduled && this.state === 'on' && writer?.file.isRemoved() && rewriter.mayBegin()) {
      this.server.logger.warning(
        `The append only file in ${this.files.directory.path} was removed while it was written to: ` +
          'it is made anew',
      )
      rewriter.scheduled = true
    }
    rewriter.tick()
  }

  // For the rewriter ----------------------------------------------------------------------------------------

  /** A rewrite must wait then: only one manifest may be written at a time. */
  get isNaming(): boolean {
    return this.files.busy || this.writer?.turning === true || this.retiring.size > 0
  }

  rewriteBegins(): void {
    this.repairing = this.suspect
    if (this.writer !== null) this.writer.syncer.suspect = false
  }

  continueIn(segment: Segment): void {
    if (this.writer !== null) return this.writer.switchTo(segment)
    // Nothing was logged before, or not for this file: the first write must select its database.
    if (segment.header.length === 0) this.server.replicationLog.selected = -1
    this.startWriter(segment)
  }

  rewriteEnded(kind: RewriteKind, bytes: number, error: string | null): void {
    if (error === null) this.succeeded(bytes)
    else if (kind === 'initial') this.tryAgain()
    else if (kind === 'moved') this.rewriter.scheduled = true
    this.tell()
    this.parts.changed()
    const { onStarted } = this
    this.onStarted = null
    onStarted?.(error)
  }

  private succeeded(bytes: number): void {
    const { writer } = this
    this.repairing = false
    this.hasFormerData = false
    this.settled = bytes
    // A file that the writer is about to leave no longer counts as a part.
    if (writer !== null) this.settled -= writer.sizeBefore + (writer.turning ? writer.size : 0)
    this.sizeAtRewrite = this.size
    if (this.state === 'starting') this.state = 'on'
    this.files.clean()
    this.files.repair.settle(this.files.manifest)
  }

  /** Switching the file on has failed: schedules another attempt. */
  private tryAgain(): void {
    const { writer } = this
    this.letGoOf(writer)
    writer?.abandon()
    this.rewriter.scheduled = true
  }
}

/** When a disk hangs, this many bytes may wait in memory before writes are refused. */
const WAITING_MAX = 512 * 1024 * 1024
const TOO_SLOW = 'The disk does not keep up'
const SOLVED = 'AOF write error looks solved, Redis can write again.'
const UNSAVED =
  'The append only file is switched off and there are no save points, so a restart loses data. ' +
  'To keep snapshots, set save, for example to "3600 1"'
const CANNOT_BEGIN =
  "Redis needs to enable the AOF but can't trigger a background AOF rewrite operation. Check the above " +
  'logs for more info about the error.'
