/** The append only file as a whole: whether it is on, its files, its writer, its rewrites. */
import type { Objection, Prepared } from '../../../shared/config/change.ts'
import type { Server } from '../../engine/server.ts'
import { SLICE_US } from '../../engine/slices.ts'
import type { LogFile } from '../../log/confirmation.ts'
import type { Disk } from '../disk.ts'
import type { StreamPlace } from '../rdb-start.ts'
import { AofFiles } from './aof-files.ts'
import { type AofPosition, positionOf } from './aof-reload.ts'
import { AofRewrite, type RewriteKind, type RewriteParts } from './aof-rewrite.ts'
import { AofWriter } from './aof-writer.ts'
import type { Opened } from './append-disk.ts'
import { FlushDelay } from './flush-delay.ts'
import { type Manifest, withIncremental } from './manifest.ts'
import { placeLine } from './place-line.ts'
import { RewriteHistory } from './rewrite-history.ts'
import { continuing, type Segment } from './segment.ts'

/** `disk` writes bases. */
interface AofParts extends Omit<RewriteParts, 'server' | 'files' | 'mayWalk'> {
  /** Writes manifests, which must not wait for a base. */
  readonly manifests: Disk
  /** More data is durable, or none is any more. */
  progressed(): void
  /** The snapshot has ended, or writes have to be refused or allowed again. */
  changed(): void
}

/** Sizes in bytes of the parts found at start. */
interface AofSizes {
  /** Of all parts, and of the last incremental one. */
  readonly total: number
  readonly last: number
}

/** `starting`: switched on, but its first base is incomplete; the files on disk contain older data. */
type AofState = 'off' | 'starting' | 'on'

export class Aof implements LogFile {
  state: AofState
  /** Whether a rewrite must begin as soon as possible. */
  scheduled: boolean
  readonly flushDelay: FlushDelay
  readonly history: RewriteHistory
  readonly files: AofFiles
  private readonly server: Server
  private readonly parts: AofParts
  private writer: AofWriter | null
  /** Writers that have not finished, although the file was switched off. */
  private readonly retiring: Set<AofWriter>
  private rewrite: AofRewrite | null
  /** Bytes of parts without a writer, and of all parts after the last rewrite. */
  private settled: number
  private sizeAtRewrite: number
  private delayedBefore: number
  private refused: boolean
  /** The writer was `suspect`, and no rewrite has succeeded since. */
  private repairing = false
  private onStarted: ((error: string | null) => void) | null

  constructor(server: Server, parts: AofParts) {
    this.state = 'off'
    this.scheduled = false
    this.flushDelay = new FlushDelay(server)
    this.history = new RewriteHistory()
    this.files = new AofFiles(server, parts.manifests, parts.appendDisk, () => {
      if (this.scheduled) parts.wake()
    })
    this.server = server
    this.parts = parts
    this.writer = null
    this.retiring = new Set()
    this.rewrite = null
    this.settled = 0
    this.sizeAtRewrite = 0
    this.delayedBefore = 0
    this.refused = false
    this.onStarted = null
    server.confirmation.file = this
    server.replicationLog.onReset = () => this.replaced()
    server.store.onPrepare(['appendonly'], () => this.prepareSwitch(), { last: true })
    server.store.onChange('aof-disable-auto-gc', () => {
      if (this.state === 'on' && this.isSettled) this.files.clean()
    })
  }

  // Facts ---------------------------------------------------------------------------------------------------

  get rewriting(): AofRewrite | null {
    return this.rewrite
  }

  /** Whether the file was created when the server started, before any client could change the data. */
  get atStart(): boolean {
    return this.onStarted !== null
  }

  /** Size of all parts in use, in bytes. */
  get size(): number {
    return this.settled + (this.writer === null ? 0 : this.writer.sizeBefore + this.writer.size)
  }

  /** That size after the last rewrite, or at start. */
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
    return this.repairing || this.writer?.suspect === true
  }

  writeNow(): void {
    this.flushDelay.before(this.waiting)
    if (this.state === 'on') this.writer?.writeNow()
  }

  /** Whether INFO reports a rewrite in progress: files are being created, renamed or removed. */
  get inRewrite(): boolean {
    return this.rewrite !== null || this.files.busy
  }

  /** Whether the set of files is stable, apart from appends to the last one. */
  get isSettled(): boolean {
    return !this.inRewrite && !this.writer?.turning && this.retiring.size === 0
  }

  /** The current extent of the files, which must be stable; or why they cannot be loaded. */
  position(): AofPosition | string {
    return positionOf(this.files, this.state === 'on' ? this.writer : null, this.server.replicationLog.end)
  }

  // On and off ----------------------------------------------------------------------------------------------

  /**
   * Starts with the parts that were found and loaded, or without any. Calls `done` when writes go to a file,
   * or with the reason why they cannot.
   */
  open(manifest: Manifest, sizes: AofSizes, done: (error: string | null) => void): void {
    const { files } = this
    const { replicationLog, logger } = this.server
    files.found(manifest)
    if (manifest.base === null && manifest.incremental.length === 0) {
      this.onStarted = done
      this.state = 'starting'
      this.begin()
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
      const named = (error: string | null): void => {
        if (error !== null) return done(`Error trying to write the AOF manifest: ${error}`)
        this.state = 'on'
        this.settled = sizes.total - sizes.last
        this.sizeAtRewrite = sizes.total
        // After our own writes the stream selects its database again; a primary's stream continues in the one
        // it was in.
        replicationLog.selected = -1
        this.startWriter(continuing(file, sizes.last, replicationLog, this.parts.streamDb()))
        files.clean()
        done(null)
      }
      if (!known) return files.save(next, named)
      if (sizes.last === 0) return named(null)
      // A killed process leaves bytes that are not synced. If they are lost, nothing may follow the hole.
      file.sync(failure => {
        if (failure === null) return named(null)
        logger.warning(`Fail to fsync the AOF file: ${failure}. It is made anew.`)
        file.close()
        this.state = 'starting'
        this.scheduled = true
        done(null)
      })
    }
    const path = files.directory.file(name)
    if (known) this.parts.appendDisk.open(path, opened)
    else this.parts.appendDisk.make(path, opened)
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
    this.scheduled = true
    // At once if possible: a client that polls INFO for the end must not find that the rewrite has not begun.
    this.begin()
    this.parts.wake()
  }

  private stop(): void {
    const { writer } = this
    this.abortRewrite()
    this.files.dropPrepared()
    this.state = 'off'
    this.scheduled = false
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
    if (this.state === 'off') return
    const { writer } = this
    this.abortRewrite()
    this.letGoOf(writer)
    writer?.abandon()
    this.state = 'starting'
    this.scheduled = true
    this.history.mayRetry()
    this.tell()
    this.parts.wake()
  }

  private startWriter(segment: Segment): void {
    const { origin } = this.parts
    const events = { progress: () => this.tell(), syncsPaused: () => this.syncsPaused(), origin }
    this.writer = new AofWriter(this.server, events, segment)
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

  /** Works on a rewrite; true when there is more to do at once, not when it waits for the disk. */
  slice(budgetUs = SLICE_US): boolean {
    if (this.scheduled) this.begin()
    return this.rewrite?.slice(budgetUs) ?? false
  }

  /** Called a few times a second. */
  tick(): void {
    const { writer } = this
    writer?.tick()
    this.tell()
    this.server.confirmation.tick(this.server.keyspace.state.now)
    if (this.suspect && this.rewrite === null && writer?.error === null) this.scheduled = true
    if (!this.scheduled && this.state === 'on' && writer?.file.isRemoved() && this.mayBegin()) {
      this.server.logger.warning(
        `The append only file in ${this.files.directory.path} was removed while it was written to: ` +
          'it is made anew',
      )
      this.scheduled = true
    }
    if (this.scheduled || this.hasGrown()) this.begin()
    if (this.rewrite !== null) this.parts.wake()
  }

  private hasGrown(): boolean {
    const { store, logger } = this.server
    const percentage = store.number('auto-aof-rewrite-percentage')
    if (this.state !== 'on' || percentage === 0 || !this.mayBegin()) return false
    if (this.size <= store.number('auto-aof-rewrite-min-size')) return false
    const base = Math.max(1, this.sizeAtRewrite)
    const growth = Math.floor((this.size * 100) / base) - 100
    if (growth < percentage) return false
    logger.notice(`Starting automatic rewriting of AOF on ${growth}% growth`)
    return true
  }

  private mayBegin(): boolean {
    const { keyspace, logger, shuttingDown } = this.server
    // Only one manifest may be written at a time.
    const naming = this.files.busy || this.writer?.turning || this.retiring.size > 0
    if (this.rewrite !== null || naming || !this.mayWalk()) return false
    const urgency = shuttingDown ? 'shutdown' : this.state === 'starting' ? 'no file' : null
    return this.history.limit(keyspace.state.now, logger, urgency)
  }

  /** At start the data is complete, although clients still get LOADING errors. */
  private mayWalk(): boolean {
    const { keyspace, loading, shuttingDown } = this.server
    // A shutdown waits for the first base, so that rewrite may still begin.
    const ending = shuttingDown && this.state !== 'starting'
    return !keyspace.snapshotRunning && !ending && (!loading || this.onStarted !== null)
  }

  // Rewriting -----------------------------------------------------------------------------------------------

  /** BGREWRITEAOF; returns the outcome. */
  ask(inTransaction: boolean): 'started' | 'scheduled' | 'running' | 'refused' {
    if (this.rewrite !== null) return 'running'
    this.history.mayRetry()
    this.scheduled = true
    if (inTransaction || this.server.keyspace.snapshotRunning) return 'scheduled'
    if (!this.begin(true)) return 'refused'
    return this.scheduled ? 'scheduled' : 'started'
  }

  /**
   * Begins a rewrite when possible; false when it is refused at once. `asked`: a client wants to know whether
   * the incremental file can be created.
   */
  private begin(asked = false): boolean {
    const { server, parts, files } = this
    if (!this.mayBegin()) return true
    this.scheduled = false
    this.repairing = this.suspect
    if (this.writer !== null) this.writer.suspect = false
    const kind = this.kind()
    if (kind === 'alone') files.forget()
    if (files.directory.left !== null) files.move()
    const mayWalk = (): boolean => this.mayWalk()
    if (kind !== 'start') this.history.began()
    const refusal = asked && kind === 'usual' ? files.prepare() : files.number()
    if (refusal !== null) {
      server.logger.warning(refusal)
      this.ended(kind, server.keyspace.state.now, 0, refusal)
      return false
    }
    this.rewrite = new AofRewrite(
      { ...parts, files, mayWalk, server },
      {
        began: segment => {
          if (this.writer === null) {
            // Nothing was logged before, or not for this file: the first write must select its database.
            if (segment.header.length === 0) server.replicationLog.selected = -1
            this.startWriter(segment)
          } else this.writer.switchTo(segment)
        },
        ended: (bytes, error) => this.ended(kind, this.rewrite!.startedAt, bytes, error),
      },
      files.manifest,
      kind,
    )
    return true
  }

  private kind(): RewriteKind {
    if (this.state === 'on') return this.files.moves ? 'moved' : 'usual'
    if (this.state === 'off') return 'alone'
    return this.onStarted === null ? 'initial' : 'start'
  }

  /** Cancels the running rewrite. */
  abortRewrite(): void {
    if (this.rewrite === null) return
    this.server.logger.notice('Background AOF rewrite cancelled')
    this.rewrite.stop()
    this.rewrite = null
  }

  private ended(kind: RewriteKind, startedAt: number, bytes: number, error: string | null): void {
    const { logger, keyspace } = this.server
    const ok = error === null
    this.rewrite = null
    if (kind !== 'start') {
      this.history.ended(startedAt, keyspace.state.now, ok)
      if (ok) logger.notice('Background AOF rewrite terminated with success')
      else logger.warning('Background AOF rewrite terminated with error')
    }
    if (ok) this.succeeded(bytes)
    else if (kind === 'initial') this.tryAgain()
    else if (kind === 'moved') this.scheduled = true
    this.tell()
    this.parts.changed()
    const { onStarted } = this
    this.onStarted = null
    onStarted?.(error)
  }

  private succeeded(bytes: number): void {
    const { writer } = this
    this.repairing = false
    this.settled = bytes
    // A file that the writer is about to leave no longer counts as a part.
    if (writer !== null) this.settled -= writer.sizeBefore + (writer.turning ? writer.size : 0)
    this.sizeAtRewrite = this.size
    if (this.state === 'starting') this.state = 'on'
    this.files.clean()
  }

  /** Switching the file on has failed: schedules another attempt. */
  private tryAgain(): void {
    const { writer } = this
    this.letGoOf(writer)
    writer?.abandon()
    this.scheduled = true
  }
}

/** When a disk hangs, this many bytes may wait in memory before writes are refused. */
const WAITING_MAX = 512 * 1024 * 1024
const TOO_SLOW = 'The disk does not keep up'
const SOLVED = 'AOF write error looks solved, Redis can write again.'
const CANNOT_BEGIN =
  "Redis needs to enable the AOF but can't trigger a background AOF rewrite operation. Check the above " +
  'logs for more info about the error.'
