/** Decides when the append only file is rewritten and in which way, and runs one rewrite at a time. */
import type { Server } from '../../engine/server.ts'
import { SLICE_US } from '../../engine/slices.ts'
import type { DraftDisk } from '../disk.ts'
import type { ImageCopy } from '../image-copy.ts'
import { Rank, type SnapshotQueue, type Walker } from '../snapshot-queue.ts'
import type { AofFiles } from './aof-files.ts'
import { AofRewrite, type RewriteKind, type RewriteParts } from './aof-rewrite.ts'
import { ReceivedBase } from './received-base.ts'
import { RewriteHistory } from './rewrite-history.ts'
import type { Segment } from './segment.ts'

const MIN_SIZE = 'auto-aof-rewrite-min-size'
/**
 * Large writes to a small data set would have it rewritten all the time. So for this long after a rewrite,
 * the default of that size counts several times.
 */
const PAUSE_MS = 10_000
const EARLY_FACTOR = 4

export interface RewriterParts extends Omit<RewriteParts, 'server' | 'files' | 'mayWalk' | 'received'> {
  readonly snapshots: SnapshotQueue
  /** Writes the payloads of full syncs. */
  readonly payloads: DraftDisk
  /** More data is durable, or none is any more; or the link to the primary need not wait any longer. */
  progressed(): void
}

/** `starting`: switched on, but its first base is incomplete; the files on disk contain older data. */
export type AofState = 'off' | 'starting' | 'on'

/** The append only file, as far as its rewrites depend on it and change it. */
export interface Rewritten {
  readonly state: AofState
  readonly files: AofFiles
  readonly atStart: boolean
  readonly suspect: boolean
  readonly size: number
  readonly baseSize: number
  /** Whether a manifest is being written, or about to be. */
  readonly isNaming: boolean
  rewriteBegins(): void
  /** What is logged from now on goes into this file. */
  continueIn(segment: Segment): void
  /** With the size of the new base, or the error. Not called for a rewrite that is cancelled. */
  rewriteEnded(kind: RewriteKind, baseBytes: number, error: string | null): void
}

export class AofRewriter implements Walker {
  /** Whether a rewrite must begin as soon as possible. */
  scheduled = false
  running: AofRewrite | null = null
  readonly history: RewriteHistory = new RewriteHistory()
  private readonly server: Server
  private readonly parts: RewriterParts
  private readonly aof: Rewritten
  /** Whether only the file's growth has asked for the running rewrite. */
  private isAutomatic = false
  /** Since its last ride was lost, no rewrite has ended. */
  private walksAlone = false
  /** Of the last full sync. */
  private payload: ReceivedBase | null = null

  constructor(server: Server, parts: RewriterParts, aof: Rewritten) {
    this.server = server
    this.parts = parts
    this.aof = aof
  }

  /** BGREWRITEAOF; returns the outcome. */
  ask(inTransaction: boolean): 'started' | 'scheduled' | 'running' | 'refused' {
    if (this.running !== null) return 'running'
    this.history.mayRetry()
    this.scheduled = true
    if (inTransaction || this.server.keyspace.snapshotRunning) return 'scheduled'
    if (!this.begin(true)) return 'refused'
    return this.scheduled ? 'scheduled' : 'started'
  }

  /** The payload of a full sync begins; null if it cannot become the base. */
  receive(): ReceivedBase | null {
    const { aof, parts, server } = this
    const { directory } = aof.files
    this.dropPayload()
    if (aof.state === 'off' || directory.left !== null || !server.store.bool('aof-use-rdb-preamble'))
      return null
    const temporary = directory.file(directory.temporaryName('sync'))
    this.payload = new ReceivedBase(server, parts.payloads, temporary, parts.progressed)
    return this.payload
  }

  dropPayload(): void {
    this.payload?.drop()
    this.payload = null
  }

  /** See `ReceivedBase.holdsLink`. */
  holdsLink(): boolean {
    return this.payload?.holdsLink() ?? false
  }

  private readonly received = (): ReceivedBase | null => (this.payload?.isCurrent() ? this.payload : null)

  /** Works on a rewrite; true when there is more to do at once, not when it waits for the disk. */
  slice(budgetUs = SLICE_US): boolean {
    if (this.scheduled) this.begin()
    return this.running?.slice(budgetUs) ?? false
  }

  /** Called a few times a second. */
  tick(): void {
    // Its base is older than the failed sync, so another would have to follow it.
    if (this.running !== null && this.isAutomatic && this.aof.suspect) this.giveWay()
    const waits = this.waitsForStandby()
    if (this.scheduled || (!waits && this.hasGrown())) this.begin()
    if (this.running !== null) this.parts.wake()
  }

  /** The log that a standby lacks may take `site-backlog-size` more than the files would have otherwise. */
  private waitsForStandby(): boolean {
    const { replicationLog, store } = this.server
    const { onDisk } = replicationLog
    if (onDisk.demand === null) return false
    const { baseSize, size } = this.aof
    const usual = Math.max(
      store.number(MIN_SIZE) - baseSize,
      (baseSize * store.number('auto-aof-rewrite-percentage')) / 100,
    )
    onDisk.demandMax = usual + store.number('site-backlog-size')
    return onDisk.demand.isBehind && size - baseSize < onDisk.demandMax
  }

  private hasGrown(): boolean {
    const { aof } = this
    const { keyspace, store, logger } = this.server
    const percentage = store.number('auto-aof-rewrite-percentage')
    if (aof.state !== 'on' || percentage === 0) return false
    const isEarly = Math.abs(keyspace.state.now - this.history.endedAt) < PAUSE_MS && !store.given(MIN_SIZE)
    if (aof.size <= store.number(MIN_SIZE) * (isEarly ? EARLY_FACTOR : 1)) return false
    const growth = Math.floor((aof.size * 100) / Math.max(1, aof.baseSize)) - 100
    if (growth < percentage || !this.mayBegin()) return false
    logger.notice(`Starting automatic rewriting of AOF on ${growth}% growth`)
    return true
  }

  mayBegin(): boolean {
    const { damage, keyspace, logger, shuttingDown } = this.server
    if (this.running !== null || this.aof.isNaming || damage.withholdsData) return false
    const urgency = shuttingDown ? 'shutdown' : this.rank === Rank.base ? 'no file' : null
    if (!this.history.limit(keyspace.state.now, logger, urgency)) return false
    // To ride on the walk of a full sync, it needs its incremental file before that begins.
    return this.mayWalk() || (!keyspace.snapshotRunning && this.parts.snapshots.carrier !== undefined)
  }

  get rank(): number {
    if (this.aof.state === 'starting' || this.aof.suspect) return Rank.base
    return (this.running === null ? !this.scheduled : this.isAutomatic) ? Rank.routine : Rank.asked
  }

  get mayRide(): boolean {
    return !this.walksAlone && this.running?.mayRide === true
  }

  ride(): ImageCopy {
    return this.running!.ride(() => {
      this.walksAlone = true
      this.giveWay()
    })
  }

  /** Cancels the running rewrite, for another one later. That does not count as a failure. */
  giveWay(): void {
    const { kind } = this.running!
    this.abort()
    this.scheduled ||= !this.isAutomatic
    this.aof.rewriteEnded(kind, 0, 'put off')
  }

  /** At start the data is complete, although clients still get LOADING errors. */
  private readonly mayWalk = (): boolean => {
    const { loading, shuttingDown } = this.server
    if (this.received() !== null) return true
    // A shutdown waits for the first base and for a repair, so those rewrites may still begin.
    const ending = shuttingDown && this.aof.state !== 'starting' && !this.aof.files.repair.isDue
    return !ending && (!loading || this.aof.atStart) && this.parts.snapshots.admits(this)
  }

  /**
   * Begins a rewrite when possible; false when it is refused at once. `asked`: a client wants to know whether
   * the incremental file can be created.
   */
  begin(asked = false): boolean {
    const { aof, mayWalk, parts, received, server } = this
    const { files } = aof
    if (!this.mayBegin()) return true
    this.isAutomatic = this.rank === Rank.routine
    this.scheduled = false
    aof.rewriteBegins()
    const kind = this.kind()
    if (kind === 'alone') files.forget()
    if (files.directory.left !== null) {
      this.dropPayload()
      files.move()
    }
    if (kind !== 'start') this.history.began()
    const refusal = asked && kind === 'usual' ? files.prepare() : files.number()
    if (refusal !== null) {
      server.logger.warning(refusal)
      this.ended(kind, server.keyspace.state.now, 0, refusal)
      return false
    }
    this.running = new AofRewrite(
      { ...parts, files, mayWalk, received, server },
      {
        began: segment => aof.continueIn(segment),
        writes: base => parts.snapshots.began(this, base),
        ended: (bytes, error) => this.ended(kind, this.running!.startedAt, bytes, error),
      },
      files.manifest,
      kind,
    )
    return true
  }

  private kind(): RewriteKind {
    const { atStart, files, state } = this.aof
    if (state === 'on') return files.moves ? 'moved' : 'usual'
    if (state === 'off') return 'alone'
    return atStart ? 'start' : 'initial'
  }

  /** Cancels the running rewrite. */
  abort(): void {
    this.received()?.drop()
    this.parts.snapshots.leave(this)
    if (this.running === null) return
    this.server.logger.notice('Background AOF rewrite cancelled')
    this.running.stop()
    this.running = null
  }

  private ended(kind: RewriteKind, startedAt: number, bytes: number, error: string | null): void {
    const { logger, keyspace } = this.server
    const ok = error === null
    this.running = null
    this.walksAlone = false
    this.parts.snapshots.leave(this)
    this.received()?.drop(error)
    if (kind !== 'start') {
      this.history.ended(startedAt, keyspace.state.now, ok)
      if (ok) logger.notice('Background AOF rewrite terminated with success')
      else logger.warning('Background AOF rewrite terminated with error')
    }
    this.aof.rewriteEnded(kind, bytes, error)
  }
}
