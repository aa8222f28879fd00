/**
 * Continuous backups as a part of a node (docs/internals/backups.md). A primary puts marks into its log and
 * appoints an archiver; every server holds the log that is not archived yet; the appointed one uploads it.
 */

import type { Files } from '../../shared/ports/files.ts'
import type { Process } from '../../shared/ports/process.ts'
import type { Timers } from '../../shared/ports/timers.ts'
import { Args } from '../../shared/resp/args.ts'
import { encodeRequest } from '../../shared/resp/request.ts'
import type { Cluster } from '../cluster/cluster.ts'
import type { Engine } from '../engine/engine.ts'
import type { Server } from '../engine/server.ts'
import {
  type Flush,
  type Mark,
  type Note,
  type Progress,
  type Restore,
  recordOfNote,
} from '../log/backup-notes.ts'
import { FileDisk, type FileThreads } from '../persistence/files/file-disk.ts'
import type { Quorum } from '../quorum/quorum.ts'
import type { Replication } from '../replication/replication.ts'
import type { Background } from '../scheduler/background.ts'
import type { ShutdownStep } from '../scheduler/shutdown-step.ts'
import type { Task } from '../scheduler/task.ts'
import type { Turns } from '../scheduler/turns.ts'
import { Appointment, plain, REPORT_MS, reportText } from './appointment.ts'
import { Archiver, type ArchiverParts } from './archiver.ts'
import { HeldLog } from './held-log.ts'
import { Identity } from './identity.ts'
import { IDLE_MARK_MS, isShardFolder } from './layout.ts'
import { OwnConfig } from './own-config.ts'
import { claimant, logClaim } from './slot-claim.ts'
import { SnapshotFile } from './snapshot-file.ts'
import { type BackupStatus, NO_UPKEEP, type Upkeep } from './status.ts'
import type { StorePort } from './store.ts'

/** The time between two marks while there are writes. */
const MARK_MS = 100
/** Messages and keepalives are held like writes, so this many bytes of them cause a mark too. */
const INERT_BYTES_MAX = 64 * 1024
/** Times go on rising after a clock was set back by less than this. After more, a new history begins. */
const SET_BACK_MAX_MS = 60_000
/** How long a shutdown waits for the last mark to be committed, and then to be stored. */
const COMMIT_WAIT_MS = 300
const SHUTDOWN_WAIT_MS = 2000
/** Of a full buffer, on a server that does not archive. */
const KEPT_SHARE = 0.75
const IN_GAP = 'The history has a gap until the next snapshot is in the store'

interface Parts {
  readonly engine: Engine
  readonly replication: Replication
  readonly quorum: Quorum
  readonly cluster: Cluster | null
  readonly turns: Turns
  readonly background: Background
}

interface Ports {
  readonly files: Files
  readonly threads: FileThreads | null
  readonly timers: Timers
  readonly process: Pick<Process, 'hostName'>
}

export class Backups {
  private readonly parts: Parts & ArchiverParts
  private readonly server: Server
  private readonly held: HeldLog
  private readonly ownConfig: OwnConfig
  private readonly appointment: Appointment
  private readonly name: string
  private readonly location: string
  /** The clients that have announced a restore. */
  private readonly restorers = new WeakSet<object>()
  private archiver: Archiver | null = null
  private progress: Progress | null = null
  private restorableMs = 0
  private problem = ''
  private upkeep = NO_UPKEEP
  /** What the marks have said of the history. */
  private history: 'unknown' | 'whole' | 'broken' = 'unknown'
  private gaps = 0
  private lastGapMs = 0
  /** Of this time as a primary; null before its first mark. */
  private tenure: { readonly timeline: string; readonly sinceMs: number; markedAt: number } | null = null
  /** The log's `inertBytes` at the last mark. */
  private inertAtMark = 0
  private claimedVersion = -1
  private reported = { text: '', at: 0 }
  /** A shutdown has passed its last upload. */
  private isClosed = false

  constructor(parts: Parts, ports: Ports, store: StorePort) {
    const { files, threads, timers } = ports
    const { background, cluster, engine, replication, turns } = parts
    const { server } = engine
    const to = server.store.path('backup-to')
    const disk = new FileDisk(turns, files, threads, () => server.store.bool('rdb-save-incremental-fsync'))
    const shards: ArchiverParts['shards'] = which =>
      [...(cluster?.state.members.values() ?? [])]
        .filter(node => isShardFolder(node.shardId) && (which === 'all' || node.slotCount > 0))
        .map(node => node.shardId)
    this.server = server
    this.held = new HeldLog(server.replicationLog)
    this.parts = {
      ...parts,
      store,
      shards,
      identity: new Identity(server, files, ports.process.hostName),
      held: this.held,
      file: new SnapshotFile(server, disk, files, background),
    }
    this.ownConfig = new OwnConfig(server)
    this.appointment = new Appointment(replication.primary.peers)
    this.name = server.runId.slice(0, 8)
    this.location = to.startsWith('s3://') ? to : files.resolve(to)
    server.replicationLog.mode({ exports: server.replicationLog.exports + 1 })
    server.replicationLog.onReset.push(() => this.forget())
    server.beforeFlush = (db, keys) => this.noteFlush(db, keys)
    replication.wiring.onNote = (note, end) => this.take(note, end)
    replication.wiring.onReport = (peer, text) => this.appointment.hear(peer, text, turns.nowMs())
    replication.onRole.push(() => this.endTenure())
    timers.every(MARK_MS, () => turns.outsideScript(this.tick))
  }

  status(): BackupStatus {
    const { gaps, lastGapMs, location, restorableMs, server, upkeep } = this
    const retentionMs = 1000 * server.store.number('backup-retention')
    const shard = {
      archiver: this.appointment.replica?.name ?? null,
      restorableMs,
      ageMs: Math.max(0, this.nowMs - (restorableMs || (this.tenure?.sinceMs ?? server.startedAt))),
      timeline: (this.archived !== null && this.held.markAfter(this.archived - 1)?.timeline) || null,
      snapshotMs: this.progress?.snapshotMs ?? 0,
      windowMs: upkeep.fromMs === 0 ? null : Math.max(0, this.nowMs - upkeep.fromMs),
      retentionMs,
      isShort: upkeep.cutMs > Math.max(0, this.nowMs - retentionMs),
    }
    const leads = !this.parts.replication.isReplica() && !server.loading && this.shard !== undefined
    const ofShard = this.history === 'broken' ? IN_GAP : upkeep.problem
    return {
      location,
      problem: this.problem || (leads || this.archiver !== null ? ofShard : ''),
      folder: this.shard ?? null,
      gaps,
      lastGapMs,
      isArchiving: this.archiver !== null,
      heldBytes: this.held.bytes,
      shard: leads ? shard : null,
    }
  }

  readonly shutdownStep: ShutdownStep = ({ now }) => this.finish(now)

  /** The last writes reach the store, unless that fails or is slow. */
  private *finish(isUrgent: boolean): Task<boolean> {
    const { turns } = this.parts
    turns.outsideScript(this.tick)
    const { archiver } = this
    if (archiver !== null && !isUrgent && this.server.busy === null) {
      const safeUntil = (): number => this.held.safeUntil(this.server.confirmation.commit.offset)
      const { offset } = this.held.last!
      yield* turns.until(() => safeUntil() >= offset, turns.nowMs() + COMMIT_WAIT_MS)
      const end = safeUntil()
      archiver.isHurried = true
      archiver.tick()
      const isOver = (): boolean =>
        archiver !== this.archiver || archiver.uploaded >= end || archiver.problem !== ''
      yield* turns.until(isOver, turns.nowMs() + SHUTDOWN_WAIT_MS)
    }
    this.isClosed = true
    this.relieve()
    return true
  }

  private get nowMs(): number {
    return Math.floor(this.server.keyspace.state.now)
  }

  private get shard(): string | undefined {
    return this.parts.cluster === null ? this.parts.identity.folder : claimant(this.server.metadata)
  }

  private readonly tick = (): void => {
    const { server } = this
    const isReplica = this.parts.replication.isReplica()
    this.isClosed &&= server.shuttingDown
    if (server.loading || this.isClosed) return
    if (server.divergence.command !== null) return this.forget()
    this.bound()
    this.observe()
    if (!isReplica && this.mayMark()) this.lead()
    this.obey()
    if (isReplica) this.report()
  }

  // Every server --------------------------------------------------------------------------------------------

  /** A note is in the log, and `end` is the offset after it. */
  private take(note: Note, end: number): void {
    const { held } = this
    if (note.kind !== 'mark') return held.addEvent(note)
    if (note.timeMs <= (held.last?.timeMs ?? -1)) this.forget()
    const folder = this.parts.cluster === null ? note.folder : this.shard
    if (folder !== undefined) this.parts.identity.follow(folder)
    this.watchForGap(note)
    if (held.offset >= 0 || this.server.replicationLog.covers(end)) held.addMark(note, end)
    this.inertAtMark = this.server.replicationLog.inertBytes
    if (note.archiver !== this.name) this.relieve()
    if (this.archiver === null) this.progress = note.progress
  }

  private watchForGap({ progress, timeMs }: Mark): void {
    if (progress !== null) this.history = 'whole'
    else if (this.history === 'whole') {
      this.history = 'broken'
      this.gaps++
      this.lastGapMs = timeMs
      this.server.logger.warning(`Backup: ${IN_GAP}.`)
    }
  }

  /** Takes note of the archiver's work. */
  private observe(): void {
    const { held } = this
    const worker = this.archiver ?? this.appointment.report
    if (worker !== null && worker.uploaded >= 0) {
      const hasAdvanced = (worker.progress?.offset ?? 0) > (this.progress?.offset ?? 0)
      this.progress = worker.progress
      // A successor that has not failed yet is no sign that the store is back.
      if (worker.problem !== '' || hasAdvanced) this.complain(worker.problem)
      if (worker.upkeep.fromMs > 0 || worker.upkeep.problem !== '') this.noteUpkeep(worker.upkeep)
    } else if (this.parts.replication.isReplica()) this.problem = ''
    if (this.archived === null) return
    const next = held.markAfter(this.archived)
    if (next !== undefined)
      this.restorableMs = Math.max(this.restorableMs, held.markAfter(this.archived - 1)!.timeMs)
    else this.restorableMs = this.isMarked ? this.nowMs : Math.max(this.restorableMs, held.last!.timeMs)
  }

  /** Whether the data is as at the last mark. */
  private get isMarked(): boolean {
    return this.held.last?.offset === this.server.replicationLog.end - this.inertSinceMark
  }

  private get inertSinceMark(): number {
    return this.server.replicationLog.inertBytes - this.inertAtMark
  }

  /** The offset from which this server could go on archiving without a new snapshot. */
  private get archived(): number | null {
    return this.progress !== null && this.held.hasMarkAt(this.progress.offset) ? this.progress.offset : null
  }

  private noteUpkeep(upkeep: Upkeep): void {
    const problem = plain(upkeep.problem)
    if (problem !== '' && this.upkeep.problem === '') this.server.logger.warning(`Backup: ${problem}.`)
    this.upkeep = { ...upkeep, problem }
  }

  private complain(text: string): void {
    const problem = plain(text)
    if (problem === this.problem) return
    this.problem = problem
    if (problem === '') this.server.logger.notice('Backup: archiving works again.')
    else this.server.logger.warning(`Backup: ${problem}. Trying again.`)
  }

  /** Archives if the last mark says so, and lets go of what no archiver needs. */
  private obey(): void {
    const { held, shard } = this
    if (this.archiver?.shard !== shard) this.relieve()
    if (
      this.archiver === null &&
      (held.last?.archiver === this.name || this.isLeftAlone) &&
      shard !== undefined
    ) {
      this.server.logger.notice(`Backup: this server archives to ${this.location}.`)
      this.archiver = new Archiver(this.parts, shard, this.progress)
    }
    const { archiver } = this
    archiver?.tick()
    // A successor begins at what the primary has announced, which is less than has been uploaded.
    const announced = held.last?.progress?.offset
    held.releaseUntil(
      archiver === null ? (announced ?? -1) : Math.min(archiver.uploaded, announced ?? Infinity),
    )
  }

  /** A primary that has lost its replicas, and with them its lease, can log no appointment. */
  private get isLeftAlone(): boolean {
    const { quorum, turns } = this.parts
    return quorum.state === 'isolated' && this.archived !== null && this.appointment.isVacant(turns.nowMs())
  }

  private relieve(): void {
    this.archiver?.stop()
    this.archiver = null
  }

  /**
   * What is held only for a successor goes first. A replica that lags hears late of its own progress, so it
   * may hold much of that.
   */
  private bound(): void {
    const { archiver, held } = this
    const bytesMax = this.server.store.number('backup-buffer-size')
    if (held.bytes <= bytesMax) return
    const recent = held.markAfter(this.server.replicationLog.end - KEPT_SHARE * bytesMax)
    held.releaseUntil(archiver?.uploaded ?? recent?.offset ?? -1)
    if (held.bytes <= bytesMax) return
    if (this.archiver !== null && this.archived !== null)
      this.server.logger.warning(
        'Backup: more than backup-buffer-size is waiting for the store, and is given up.',
      )
    this.relieve()
    this.held.giveUp()
  }

  /** The log is no longer the history of the data. */
  private forget(): void {
    this.relieve()
    this.held.clear()
    this.endTenure()
    this.progress = null
    this.restorableMs = 0
    this.history = 'unknown'
  }

  private endTenure(): void {
    this.tenure = null
    this.claimedVersion = -1
    this.appointment.replica = null
  }

  // A primary -----------------------------------------------------------------------------------------------

  /** Not where others compare offsets, and not on a primary whose data or slots may be out of date. */
  private mayMark(): boolean {
    const { cluster, quorum } = this.parts
    const { keyspace, pauses } = this.server
    if (pauses.frozen || pauses.has('failover') || pauses.has('shutdown')) return false
    if (quorum.enforced && quorum.state !== 'leader') return false
    if (cluster === null) return true
    const { facts, myself } = cluster.state
    if (!myself.isPrimary || !facts.migrations.isRecovered || !facts.syncSet.mayTakeEpoch()) return false
    return (
      this.shard !== undefined || myself.slotCount + keyspace.keys() + cluster.topology.importing.size > 0
    )
  }

  private lead(): void {
    const { appointment, archiver, held, server } = this
    const { cluster, turns } = this.parts
    const now = turns.nowMs()
    if (this.nowMs < (held.last?.timeMs ?? 0) - SET_BACK_MAX_MS) this.forget()
    if (cluster !== null) this.claim(cluster)
    this.ownConfig.log()
    this.tenure ??= { timeline: server.random.hex(16), sinceMs: this.nowMs, markedAt: -Infinity }
    const safeUntil = held.safeUntil(server.confirmation.commit.offset)
    const isBusy = archiver?.isSnapshotting === true && archiver.problem === ''
    appointment.review({ now, archived: this.archived, safeUntil, isBusy })
    const chosen = appointment.report?.name ?? this.name
    // The first segment and the first snapshot each wait for a mark.
    const isFailing = Boolean((appointment.report ?? archiver)?.problem)
    const isAwaited = (this.progress === null || !held.last?.progress) && !isFailing
    const isOld = now - this.tenure.markedAt >= IDLE_MARK_MS || this.inertSinceMark >= INERT_BYTES_MAX
    const isDue = !this.isMarked || held.last!.archiver !== chosen || isOld
    if (!isDue && !isAwaited) return
    this.tenure.markedAt = now
    this.mark(this.tenure.timeline, chosen)
  }

  private claim({ topology }: Cluster): void {
    if (topology.version === this.claimedVersion && this.shard === topology.myself.shardId) return
    this.claimedVersion = topology.version
    logClaim(this.server.metadata, topology)
  }

  private mark(timeline: string, archiver: string): void {
    const { confirmation, replicationLog } = this.server
    const timeMs = Math.max(this.nowMs + 1, (this.held.last?.timeMs ?? 0) + 1)
    const needsQuorum = confirmation.commit.isEnforced
    const { folder } = this.parts.identity
    const mark: Mark = {
      kind: 'mark',
      timeMs,
      timeline,
      archiver,
      needsQuorum,
      progress: this.progress,
      folder,
    }
    const bytes = encodeRequest(recordOfNote(mark))
    replicationLog.append(bytes, 0, bytes.length)
    this.parts.replication.wake()
    this.take(mark, replicationLog.end)
  }

  private noteFlush(db: number, keys: number): void {
    const { loading, metadata, replicationLog } = this.server
    if (this.restorers.has(this.server.clients.current!)) return
    // Even without keys, a shard with slots drops the indexes of the whole cluster.
    const hasSlots = (this.parts.cluster?.topology.myself.slotCount ?? 0) > 0
    const dropsIndexes = hasSlots && db <= 0 && metadata.entries('index').length > 0
    if ((keys === 0 && !dropsIndexes) || loading || this.parts.replication.isReplica()) return
    const timeMs = Math.max(this.nowMs, this.held.last?.timeMs ?? 0)
    this.note({ kind: 'flush', timeMs, offset: replicationLog.committed, db, keys })
  }

  /** For the running client, outside a transaction. Returns its time; 0 if there can be no mark now. */
  noteRestore(restore: Pick<Restore, 'sourceMs' | 'id' | 'isEnd'>): number {
    const { held, server, tenure } = this
    if (restore.isEnd) this.restorers.delete(server.clients.current!)
    else this.restorers.add(server.clients.current!)
    if (tenure === null || held.last === undefined || !this.mayMark()) return 0
    if (this.parts.cluster !== null) this.claim(this.parts.cluster)
    this.mark(tenure.timeline, held.last.archiver)
    const { timeMs, offset } = held.last
    this.note({ ...restore, kind: 'restore', timeMs, offset })
    return timeMs
  }

  private note(event: Flush | Restore): void {
    const db = Math.max(0, this.server.replicationLog.selected)
    this.parts.engine.propagation.write(db, Args.ofList(recordOfNote(event)))
    this.held.addEvent(event)
  }

  // A replica -----------------------------------------------------------------------------------------------

  /** Only a true copy offers itself, and with quorum writes only one that is told what is committed. */
  private report(): void {
    const { archiver, held, name, server } = this
    const { replication, turns } = this.parts
    const isCopy = server.store.bool('replica-read-only') && server.store.bool('replica-ignore-maxmemory')
    if (!isCopy || server.skippedKeys > 0 || held.last === undefined || !replication.linkUp()) return
    if (held.last.needsQuorum && !server.confirmation.commit.isEnforced) return
    // `this.problem` lasts until a snapshot is stored, for which the primary's patience may be too short.
    const { uploaded = -1, progress = null, problem = '', upkeep = NO_UPKEEP } = archiver ?? {}
    const text = reportText({ name, heldFrom: held.offset, uploaded, progress, problem, upkeep })
    if (text === this.reported.text && turns.nowMs() - this.reported.at < REPORT_MS) return
    this.reported = { text, at: turns.nowMs() }
    replication.link.send(encodeRequest(['REPLCONF', 'ACK', text]))
  }
}
