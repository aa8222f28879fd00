/**
 * Continuous backups as a part of a node (docs/internals/backups.md). These terms recur in this folder:
 * - A *mark* is an entry that the primary adds to the replication log. It gives its offset a wall-clock time,
 *   so it is a moment that can be restored. It also names the archiver, and says how far the store has got.
 * - The *archiver* is the one server of a shard that uploads snapshots and the log, preferably a replica.
 * - *Progress* is the offset up to which the store has a snapshot and all the log after it.
 * - The *held log* is what follows the progress. Every server keeps it, so that any can take over as
 *   archiver.
 * - A *timeline* is one server's period as the primary, like a term in Raft.
 * - A *folder* is the directory of one shard in the store.
 * - With `backup-to local` the store is each server's own disk, so every server is an archiver (`copies.ts`).
 *
 * This file is what every server does ten times a second. `marker.ts` has the part of the primary, and
 * `restorable.ts` works out how far the history reaches.
 */

import type { Files } from '../../shared/ports/files.ts'
import type { Process } from '../../shared/ports/process.ts'
import type { Timers } from '../../shared/ports/timers.ts'
import { LOCAL } from '../config/directives/backup.ts'
import type { Server } from '../engine/server.ts'
import type { Note, Progress, Restore } from '../log/backup-notes.ts'
import { FileDisk, type FileThreads } from '../persistence/files/file-disk.ts'
import type { ReplicaPeer } from '../replication/replica-peer.ts'
import type { Background } from '../scheduler/background.ts'
import type { ShutdownStep } from '../scheduler/shutdown-step.ts'
import type { Task } from '../scheduler/task.ts'
import { Archiver, type ArchiverParts } from './archiver.ts'
import { Bridge } from './bridge.ts'
import { BufferBound } from './buffer-bound.ts'
import { HeldLog } from './held-log.ts'
import { FolderChoice } from './identity.ts'
import { Lane } from './lane.ts'
import { uploadLast } from './last-upload.ts'
import { isUnsharded, shardOf, suffixOf, UNSHARDED } from './layout.ts'
import { type LocalBackups, Marker, type MarkerParts } from './marker.ts'
import { Misses } from './misses.ts'
import { OwnDisk } from './own-disk.ts'
import { peersIn, recordJoin } from './registration.ts'
import { isExactCopy, isFitToArchive, Reporter } from './reporter.ts'
import { Restorable } from './restorable.ts'
import { claimant } from './slot-claim.ts'
import { removeScratchFiles, SnapshotFile } from './snapshot-file.ts'
import { Spool } from './spool.ts'
import { type BackupStatus, NO_UPKEEP } from './status.ts'
import type { StorePort } from './store.ts'
import { Troubles } from './troubles.ts'

/** The time between two marks while there are writes. */
const MARK_MS = 100

export interface BackupsParts extends Omit<MarkerParts, 'held' | 'folderChoice'> {
  readonly background: Background
}

interface Ports {
  readonly files: Files
  readonly threads: FileThreads | null
  readonly timers: Timers
  readonly process: Pick<Process, 'hostName'>
}

export class Backups implements LocalBackups {
  readonly name: string
  archiver: Archiver | null = null
  progress: Progress | null = null
  isMarkOutdated = false
  hasMissedMarks = true
  private parts: BackupsParts & ArchiverParts
  private readonly server: Server
  private readonly held: HeldLog
  /** Empty while backups are off. */
  location = ''
  readonly ownStore: StorePort
  readonly disk: OwnDisk
  readonly misses: Misses
  private readonly files: Files
  private readonly reporter: Reporter
  private readonly marker: Marker
  private readonly troubles: Troubles
  private readonly restorable: Restorable
  private readonly buffer: BufferBound
  private readonly bridge = new Bridge()
  /** A shutdown has made its last upload, so no archiver may start again. */
  private isClosed = false
  /** Whether another site is the active one, and when that was last so. */
  private isResting = false
  private restedMs = 0

  constructor(parts: BackupsParts, ports: Ports, store: StorePort) {
    const { files, threads, timers } = ports
    const { background, cluster, engine, replication, turns } = parts
    const { server } = engine
    const disk = new FileDisk(turns, files, threads, () => server.store.bool('rdb-save-incremental-fsync'))
    removeScratchFiles(server, files)
    this.server = server
    this.held = new HeldLog(server.replicationLog, new Spool(server, files, new Lane(store, turns)))
    this.parts = {
      ...parts,
      store,
      disk: null,
      onSince: 0,
      peers: () => peersIn(cluster, this.shard),
      siteRole: () => parts.quorum.memberState.site && (this.isResting ? 'left' : 'active'),
      folderChoice: new FolderChoice(server, files, ports.process.hostName, cluster !== null),
      held: this.held,
      file: new SnapshotFile(server, disk, files, background, replication.wiring.saves.snapshots),
    }
    if (cluster !== null) cluster.state.myself.backupSuffix = this.parts.folderChoice.suffix
    this.marker = new Marker(this.parts, this)
    this.restorable = new Restorable(server, turns, this.held, this.marker)
    this.troubles = new Troubles(server.logger)
    this.name = server.runId.slice(0, 8)
    this.files = files
    this.ownStore = store
    this.disk = new OwnDisk(server, files, turns, store)
    this.buffer = new BufferBound(server, this.held, turns)
    this.misses = new Misses(engine)
    this.reporter = new Reporter(this.parts)
    replication.wiring.onSiteStep = () => this.keepUp()
    replication.wiring.onNote = (note, end) => this.take(note, end)
    replication.wiring.onReport = (peer, text) => this.hear(peer, text)
    server.replicationLog.onReset.push(() => {
      this.forget()
      this.hasMissedMarks = true
    })
    replication.onRole.push(() => this.marker.endTenure())
    timers.every(MARK_MS, () => turns.outsideScript(this.tick))
  }

  /** Begins a history at the location `to` of `backupLocation`, or ends the backups. */
  moveTo(to: string, open: () => StorePort): void {
    const { replicationLog } = this.server
    const location = to === '' || to === LOCAL || to.startsWith('s3://') ? to : this.files.resolve(to)
    const isOwn = to === LOCAL || to === ''
    replicationLog.mode({
      exports: replicationLog.exports + Number(to !== '') - Number(this.location !== ''),
    })
    this.relieve()
    // If only the way to the store has changed, the next archiver finds its snapshot there, and goes on.
    if (location !== this.location) this.leaveShard()
    this.hasMissedMarks ||= to === ''
    this.troubles.problem = ''
    const onSince = this.location === '' ? replicationLog.end : this.parts.onSince
    const [store, disk] = isOwn ? [this.ownStore, this.disk] : [open(), null]
    this.location = location
    this.parts = { ...this.parts, store, disk, onSince }
  }

  /** Also while the backups are off: a later start may archive that part of the log (`backfill.ts`). */
  reviewMisses(): void {
    this.misses.review(!this.parts.replication.isReplica())
  }

  private get isLocal(): boolean {
    return this.location === LOCAL
  }

  get lacksRoom(): boolean {
    return this.isLocal && this.disk.lackBytes > 0 && !this.parts.file.isInUse
  }

  status(): BackupStatus {
    this.restorable.followClock()
    const { archived, location, restedMs, server } = this
    const { gaps, lastGapMs, ofHistory, problem, upkeep } = this.troubles
    const snapshotMs = this.progress?.snapshotMs ?? 0
    const leads = !this.parts.replication.isReplica() && !server.loading && this.shard !== undefined
    return {
      location,
      problem:
        problem ||
        (this.lacksRoom ? this.disk.problem : '') ||
        (leads || this.archiver !== null ? ofHistory : ''),
      folder: this.shard ?? null,
      gaps,
      lastGapMs,
      isArchiving: this.archiver !== null,
      heldBytes: this.held.bytes,
      spooledBytes: this.held.spool.diskBytes,
      shard: leads ? this.restorable.status({ archived, snapshotMs, upkeep, restedMs }) : null,
    }
  }

  /** A replica has reported on its archiving. */
  private hear(peer: ReplicaPeer, text: string): void {
    this.marker[this.isLocal ? 'copies' : 'appointment'].hear(peer, text, this.parts.turns.nowMs())
  }

  noteFlush(db: number, keys: number): number {
    const timeMs = this.marker.noteFlush(db, keys)
    if (timeMs > 0) this.misses.noteFlush(timeMs)
    return timeMs
  }

  noteRestore(restore: Pick<Restore, 'sourceMs' | 'id' | 'isEnd'>): number {
    if (restore.isEnd) this.misses.endWatch()
    return this.marker.noteRestore(restore)
  }

  /**
   * Runs a tick at once when this site stops or begins to be active. Its last write can be restored only with
   * a mark after it, and its first write only with a snapshot before it.
   */
  private keepUp(): void {
    // We force a mark even without new writes. Otherwise the history would end at the last idle mark, up to
    // 12 s ago.
    if (this.marker.tenure !== null) this.marker.tenure.markedAt = -Infinity
    if (!this.parts.engine.propagation.inTransaction) this.tick()
  }

  readonly shutdownStep: ShutdownStep = ({ now }) => this.finish(now)

  /** The tick logs a last mark. */
  private *finish(isUrgent: boolean): Task<boolean> {
    this.parts.turns.outsideScript(this.tick)
    const { archiver } = this
    if (archiver !== null && !isUrgent && this.server.busy === null)
      yield* uploadLast(this.parts, archiver, () => archiver !== this.archiver)
    this.isClosed = true
    this.relieve()
    return true
  }

  private get nowMs(): number {
    return Math.floor(this.server.keyspace.state.now)
  }

  /** The name of this shard's folder in the store; undefined in a cluster until the shard has had slots. */
  get shard(): string | undefined {
    const shard = this.parts.cluster === null ? UNSHARDED : claimant(this.server.metadata)
    return shard && shard + this.parts.folderChoice.suffix
  }

  private readonly tick = (): void => {
    const { server } = this
    const isReplica = this.parts.replication.isReplica()
    this.isClosed &&= server.shuttingDown
    if (server.loading || this.isClosed) return
    const isOwnInUse = this.isLocal && this.archiver !== null
    if (this.isLocal || this.disk.mayHaveHistory)
      this.disk.tick(!isOwnInUse ? 'none' : this.parts.file.isInUse ? 'snapshot' : 'log')
    this.reviewMisses()
    if (this.location === '') return
    this.restorable.followClock()
    this.parts.folderChoice.renew()
    if (server.divergence.command !== null) return this.forget()
    if (this.shard === undefined && this.held.last !== undefined) this.leaveShard()
    if (this.held.spool.isDamaged || !this.buffer.keep(this.archiver, this.archived)) this.giveUp()
    const hasRested = this.isResting
    if (this.rests()) return
    if (!server.authority.may('archive')) return this.suspend()
    this.observe()
    if (this.marker.mayMark()) this.marker.lead()
    this.obey(hasRested)
    if (isReplica && !this.isLocal) this.reporter.offer(this.name, this.archiver, this.progress)
    else if (isReplica && (this.archiver?.problem === '' || this.held.last === undefined))
      this.reporter.tellOfCopy(this.archived)
    this.held.check()
    this.archiver?.check()
  }

  // Every server --------------------------------------------------------------------------------------------

  /**
   * Takes a mark, or the note of a flush or restore, that the log has just got. `end` is the offset after it.
   */
  take(logged: Note, end: number): void {
    const { held } = this
    if (this.location === '' || this.rests()) return
    if (logged.kind !== 'mark') return held.addEvent(logged)
    // On its own disk each server is the archiver, and has a progress of its own.
    const note = this.isLocal ? { ...logged, archiver: this.name, progress: this.progress } : logged
    // A server that lags may apply the other site's last marks after its own site has become active. They
    // belong to that site's history, and must not become part of ours.
    if (note.site !== undefined && note.site !== this.server.store.text('deployment-id')) return this.forget()
    // The times of one history always rise, so this mark begins another.
    if (note.timeMs <= (held.last?.timeMs ?? -1)) this.forget()
    const { cluster, folderChoice } = this.parts
    if (this.shard !== undefined) this.follow(this.shard, shardOf(this.shard) + suffixOf(note.folder))
    if (cluster !== null) cluster.state.myself.backupSuffix = folderChoice.suffix
    const { startedAt } = this.server
    this.hasMissedMarks = false
    this.isMarkOutdated = note.timeMs < startedAt && this.nowMs >= startedAt
    if (!this.isMarkOutdated) this.troubles.watchForGap(note)
    this.bridge.take(note, this.mayBridge)
    // The progress of the new history says nothing of the flushes that a bridge has yet to list.
    const mark = this.bridge.isOpen ? { ...note, progress: this.progress } : note
    if (held.offset >= 0 || this.server.replicationLog.covers(end)) held.addMark(mark, end, this.nowMs)
    const isAsked = note.archiver === this.name || this.bridge.isOpen
    if (!isAsked || this.archiver?.shard !== this.shard) this.relieve()
    if (this.archiver === null && !this.bridge.isOpen) this.progress = note.progress
  }

  /**
   * Takes the folder that a mark names. A replica that was promoted by hand has begun a folder of its own, as
   * a copy would. If we were its primary and now follow it, it was our successor after all. We record that in
   * our former folder, so that restores and retention treat the two folders as one history.
   */
  private follow(last: string, folder: string): void {
    const { folderChoice, replication, store, turns } = this.parts
    const hasLed = folderChoice.role === 'host' && isUnsharded(last)
    folderChoice.follow(folder, replication.isReplica(), this.held.last && last)
    if (hasLed && folder !== last) recordJoin(new Lane(store, turns), last, folder, this.nowMs)
  }

  /**
   * Returns whether backups rest, because another site is the active one. Each site archives only the times
   * in which it is active: the sites may have different stores, and after a forced promotion both may be
   * active for a while. Before it rests, the archiver uploads what it still has.
   */
  private rests(): boolean {
    const { archiver, troubles } = this
    const isResting = (this.parts.quorum.memberState.site?.role ?? 'active') !== 'active'
    if (!isResting && !this.isResting) return false
    this.isResting = isResting
    this.restedMs = this.nowMs
    this.hasMissedMarks = false
    if (isResting && archiver?.isUploading) {
      archiver.isHurried = true
      archiver.tick()
    } else {
      this.forget()
      troubles.problem = ''
      troubles.upkeep = NO_UPKEEP
    }
    return isResting
  }

  /**
   * Takes the progress and the problems of the archiver: our own, or on a primary those that its replica
   * reports.
   */
  private observe(): void {
    const worker = this.archiver ?? this.marker.appointment.report
    if (worker !== null && worker.uploaded >= 0) {
      const hasAdvanced = (worker.progress?.offset ?? 0) > (this.progress?.offset ?? 0)
      this.progress = worker.progress
      // A new archiver has no problem until its first upload fails. So only progress ends a reported outage.
      if (worker.problem !== '' || hasAdvanced) this.troubles.complain(worker.problem)
      if (worker.upkeep.fromMs > 0 || worker.upkeep.problem !== '') this.troubles.noteUpkeep(worker.upkeep)
    } else if (this.parts.replication.isReplica()) this.troubles.problem = ''
    this.restorable.advance(this.archived)
  }

  /** The offset from which this server could go on archiving without a new snapshot. */
  get archived(): number | null {
    return this.progress !== null && this.held.hasMarkAt(this.progress.offset) ? this.progress.offset : null
  }

  private get mayBridge(): boolean {
    return !this.isLocal && this.archived !== null && this.parts.replication.isReplica()
  }

  /** Starts the archiver if the last mark names this server, and releases the log that no archiver needs. */
  private obey(hasRested: boolean): void {
    const { held, shard } = this
    const isUnfit = this.isLocal && (this.disk.isExhausted || !isExactCopy(this.parts))
    if (this.archiver?.shard !== shard || isUnfit) this.relieve()
    const mayBegin = !this.isLocal || (isFitToArchive(this.parts) && this.disk.mayBegin)
    const isAppointed = held.last?.archiver === this.name || this.isLeftAlone
    if (this.bridge.ends(this.archiver, this.mayBridge) && !isAppointed) this.relieve()
    if (this.archiver === null && (isAppointed || this.bridge.isOpen) && mayBegin && shard !== undefined) {
      this.server.logger.notice(
        `Backup: this server archives to ${this.isLocal ? 'its own disk' : this.location}.`,
      )
      this.archiver = new Archiver(this.parts, shard, this.progress, hasRested || this.isLocal, !isAppointed)
    }
    const { archiver } = this
    if (archiver !== null && isAppointed) archiver.isBridge = false
    archiver?.tick()
    if (this.isLocal) {
      // Nobody else continues this history.
      if (archiver === null) this.progress = null
      return held.releaseUntil(this.progress?.offset ?? archiver?.uploaded ?? held.last?.offset ?? -1)
    }
    // Another archiver would begin at the progress in the last mark, which lags behind our uploads. So we
    // hold the log from there, in case we are appointed again.
    const announced = held.last?.progress?.offset
    held.releaseUntil(
      archiver === null ? (announced ?? -1) : Math.min(archiver.uploaded, announced ?? Infinity),
    )
  }

  /**
   * Whether this primary must archive although no mark names it. It can log no mark in two cases. If it has
   * lost its replicas and so its lease, nobody else uploads the last committed writes. If its site is sealed,
   * only the primary is sure to learn that the last mark is committed.
   */
  private get isLeftAlone(): boolean {
    const { quorum, turns } = this.parts
    if (this.server.authority.leads && quorum.founding.site?.isSealed) return this.archived !== null
    return (
      quorum.state === 'isolated' && this.archived !== null && this.marker.appointment.isVacant(turns.nowMs())
    )
  }

  /** Stops archiving on this server. */
  private relieve(): void {
    this.archiver?.stop()
    this.archiver = null
  }

  private giveUp(): void {
    this.relieve()
    this.held.giveUp()
  }

  /** After CLUSTER RESET, or for another store. What follows begins a history, which is no gap. */
  private leaveShard(): void {
    this.forget()
    this.troubles.lastGapMs = 0
    this.troubles.upkeep = NO_UPKEEP
  }

  /** Stops archiving and marking. The progress and the held log stay, because a fence may end soon. */
  private suspend(): void {
    this.relieve()
    this.marker.endTenure()
  }

  /** Stops archiving and drops the held log, because that can no longer continue the history in the store. */
  forget(): void {
    this.suspend()
    this.held.clear()
    this.bridge.close()
    this.progress = null
    this.restorable.forget()
    this.troubles.history = 'unknown'
  }
}
