/**
 * The primary's part in backups. It logs the marks, which give the log its times and appoint the archiver,
 * and the notes of flushes and restores. `backups.ts` explains the terms.
 */
import { Args } from '../../shared/resp/args.ts'
import { encodeRequest } from '../../shared/resp/request.ts'
import type { Cluster } from '../cluster/cluster.ts'
import { LOCAL } from '../config/directives/backup.ts'
import { DEMOTION_MS, mayBeReplaced } from '../engine/admission/quiet-log.ts'
import type { Server } from '../engine/server.ts'
import { type Flush, type Mark, type Progress, type Restore, recordOfNote } from '../log/backup-notes.ts'
import type { Quorum } from '../quorum/quorum.ts'
import { Appointment, LAG_MAX_MS, SILENCE_MS } from './appointment.ts'
import type { Archiver, ArchiverParts } from './archiver.ts'
import { Copies } from './copies.ts'
import type { HeldLog } from './held-log.ts'
import { IDLE_MARK_MS, UNSHARDED } from './layout.ts'
import { OwnConfig } from './own-config.ts'
import { logLimits } from './reach.ts'
import { claimant, logClaim } from './slot-claim.ts'
import { logTerm } from './terms.ts'

/** Messages and keepalives are held like writes, so this many bytes of them cause a mark too. */
const INERT_BYTES_MAX = 64 * 1024
/** Times go on rising after a clock was set back by less than this. After more, a new history begins. */
const SET_BACK_MAX_MS = 60_000

export interface MarkerParts
  extends Pick<ArchiverParts, 'engine' | 'replication' | 'turns' | 'held' | 'folderChoice'> {
  readonly quorum: Pick<Quorum, 'state' | 'enforced' | 'memberState' | 'founding'>
  readonly cluster: Cluster | null
}

/** The state of backups that the primary has like any other server. `Backups` implements it. */
export interface LocalBackups {
  /** What marks call this server: the beginning of its run ID. */
  readonly name: string
  readonly location: string
  readonly shard: string | undefined
  readonly archiver: Archiver | null
  progress: Progress | null
  /** This server has seen no mark since its start or its last full sync, so its replicas may know more. */
  readonly hasMissedMarks: boolean
  readonly archived: number | null
  /** Whether this server cannot keep the history on its own disk that it is meant to. */
  readonly lacksRoom: boolean
  /** The last mark is older than this process. After a restart of all, nobody holds its log any more. */
  readonly isMarkOutdated: boolean
  take(mark: Mark, end: number): void
  forget(): void
}

/**
 * A restarted primary waits this long for a replica before its first mark. If it has been replaced, the mark
 * would cost it a full sync. The wait is short, because a server without a member record may have no
 * replicas.
 */
const FIRST_MARK_MS = 2000
/** A newly elected leader waits this long for its replicas to report how far the store has got. */
const FIRST_REPORT_MS = 300

export class Marker {
  readonly appointment: Appointment
  readonly copies: Copies
  /** Our present period as the primary; null until we may log a mark. */
  tenure: {
    readonly timeline: string
    readonly sinceMs: number
    readonly beganAt: number
    markedAt: number
  } | null = null
  private readonly parts: MarkerParts
  private readonly local: LocalBackups
  private readonly server: Server
  private readonly held: HeldLog
  private readonly ownConfig: OwnConfig
  /** The clients that have announced a restore. */
  private readonly restorers = new WeakSet<object>()
  private claimedVersion = -1
  private firstLedAt: number | undefined

  constructor(parts: MarkerParts, local: LocalBackups) {
    this.parts = parts
    this.local = local
    this.server = parts.engine.server
    this.held = parts.held
    this.ownConfig = new OwnConfig(this.server)
    this.appointment = new Appointment(parts.replication.primary.peers)
    this.copies = new Copies(parts.replication.primary.peers)
  }

  private get nowMs(): number {
    return Math.floor(this.server.keyspace.state.now)
  }

  endTenure(): void {
    this.tenure = null
    this.claimedVersion = -1
    this.appointment.replica = null
  }

  /**
   * A mark claims that the data is current at its time. So a primary logs none if it may have been replaced,
   * or if its slots may be out of date: a restore would take its stale data for the latest.
   */
  mayMark(): boolean {
    const { cluster } = this.parts
    const { authority, keyspace } = this.server
    if (!authority.may('mark')) return false
    if (cluster === null) return true
    const { facts, myself } = cluster.state
    if (!myself.isPrimary || !facts.migrations.isRecovered || !facts.syncSet.mayTakeEpoch()) return false
    return (
      this.local.shard !== undefined ||
      myself.slotCount + keyspace.keys() + cluster.topology.importing.size > 0
    )
  }

  /** At each tick of a primary that may mark: chooses the archiver, and logs a mark if one is due. */
  lead(): void {
    const { appointment, held, server } = this
    const { archiver } = this.local
    const { cluster, turns } = this.parts
    if (mayBeReplaced(server, FIRST_MARK_MS)) return
    const now = turns.nowMs()
    if (this.awaitsReplica(now)) return
    if (this.nowMs < (held.last?.timeMs ?? 0) - SET_BACK_MAX_MS) this.local.forget()
    if (cluster !== null) this.claim(cluster)
    else if (this.isDetached) this.parts.folderChoice.branch()
    this.ownConfig.log()
    logLimits(server)
    if (this.parts.quorum.memberState.site !== undefined) this.logTerm(0)
    this.tenure ??= {
      timeline: server.random.hex(16),
      sinceMs: this.nowMs,
      beganAt: now,
      markedAt: -Infinity,
    }
    // We were elected after a restart or a full sync, and do not know the progress. A mark without it would
    // make the replicas drop their held log, and leave a gap in a history that they can continue. So we ask
    // them.
    if (this.local.hasMissedMarks && this.isElected) {
      this.local.progress = appointment.reportedProgress
      if (this.local.progress === null && now - this.tenure.beganAt < FIRST_REPORT_MS) return
    }
    const safeUntil = held.safeUntil(server.confirmation.commit.offset)
    const isBusy = archiver?.isSnapshotting === true && archiver.problem === ''
    const overdue = held.offsetAt(this.nowMs - LAG_MAX_MS)
    const { archived, name, progress } = this.local
    // After a recent full sync we lack the log that is not archived yet, and only the replicas hold it. Their
    // reports may take a few seconds, so meanwhile we leave the appointment as it is.
    const defers = archived === null && progress !== null && now - this.tenure.beganAt < SILENCE_MS
    appointment.review({ now, archived: defers ? progress.offset : archived, safeUntil, overdue, isBusy })
    if (this.isProgressInDoubt) {
      if (!defers) this.local.forget()
      return
    }
    const chosen = appointment.report?.name ?? (defers ? held.last?.archiver : undefined) ?? name
    // A new history needs marks even without writes: its first segment and its first snapshot each end at
    // one.
    const isFailing = Boolean((appointment.report ?? archiver)?.problem) || this.local.lacksRoom
    const isAwaited =
      ((progress === null || !held.last?.progress) && !isFailing) || this.copies.times(now).includes(0)
    const isOld = now - this.tenure.markedAt >= IDLE_MARK_MS || held.inertSinceMark >= INERT_BYTES_MAX
    const isDue = !held.isMarked || held.last!.archiver !== chosen || isOld
    if (!isDue && !isAwaited) return
    this.tenure.markedAt = now
    this.mark(this.tenure.timeline, chosen)
  }

  /**
   * Without quorum writes, a server that restarts as the primary may have been replaced while it was down.
   * Marks would give its old data a new time. So it waits until a replica connects, or until the sentinels
   * have had time to demote it.
   */
  private awaitsReplica(now: number): boolean {
    const { enforced, founding } = this.parts.quorum
    this.firstLedAt ??= now
    if (enforced || !this.local.hasMissedMarks || now - this.firstLedAt >= DEMOTION_MS) return false
    return this.server.confirmation.replicas.size === 0 && (founding.roster.voters?.length ?? 0) > 1
  }

  /**
   * Whether this server was a replica, and was made a primary by hand instead of by a failover or an
   * election. Its former primary may still be archiving, so the two must not share a folder.
   */
  private get isDetached(): boolean {
    const { folderChoice, quorum, replication } = this.parts
    if (folderChoice.role !== 'guest' || quorum.memberState.site !== undefined) return false
    return !replication.isSuccessor && !this.isElected
  }

  private get isElected(): boolean {
    const { enforced, memberState } = this.parts.quorum
    return enforced && memberState.epoch > 1
  }

  /**
   * All servers have restarted, and we have the progress only from a replayed mark. If no replica holds the
   * log since that offset either, a new mark that repeated it would hide the gap in the history.
   */
  private get isProgressInDoubt(): boolean {
    const { archived, isMarkOutdated, progress } = this.local
    if (!isMarkOutdated || progress === null || archived !== null) return false
    return (this.appointment.report?.heldFrom ?? Infinity) > progress.offset
  }

  private claim({ topology }: Cluster): void {
    if (
      topology.version === this.claimedVersion &&
      claimant(this.server.metadata) === topology.myself.shardId
    )
      return
    this.claimedVersion = topology.version
    logClaim(this.server.metadata, topology)
  }

  private mark(timeline: string, archiver: string): void {
    const { confirmation, replicationLog } = this.server
    const timeMs = Math.max(this.nowMs + 1, (this.held.last?.timeMs ?? 0) + 1)
    const needsQuorum = confirmation.commit.isEnforced
    const { cluster, folderChoice } = this.parts
    // Outside a cluster a mark always names a suffix, because other deployments may use the folder without
    // one.
    const folder =
      UNSHARDED + (cluster === null ? folderChoice.suffix || folderChoice.ownSuffix : folderChoice.suffix)
    const mark: Mark = {
      kind: 'mark',
      timeMs,
      timeline,
      archiver,
      needsQuorum,
      // A replica that has been given a store must not take our own disk's progress for that of the store.
      progress: this.local.location === LOCAL ? null : this.local.progress,
      folder,
      site: this.parts.quorum.memberState.site && this.server.store.text('deployment-id'),
    }
    replicationLog.appendInert(encodeRequest(recordOfNote(mark)))
    this.parts.replication.wake()
    this.local.take(mark, replicationLog.end)
  }

  /** Logs that the running command flushes `db`, so that it can be undone. Returns the note's time, or 0. */
  noteFlush(db: number, keys: number): number {
    const { loading, replicationLog } = this.server
    if (this.restorers.has(this.server.clients.current!)) return 0
    // A flush of no keys needs no note, except in a shard with slots: there it is one part of the cluster's
    // flush, and it drops the search indexes.
    const hasSlots = (this.parts.cluster?.topology.myself.slotCount ?? 0) > 0
    if ((keys === 0 && !hasSlots) || loading || this.parts.replication.isReplica()) return 0
    const timeMs = Math.max(this.nowMs, this.held.last?.timeMs ?? 0)
    this.note({ kind: 'flush', timeMs, offset: replicationLog.committed, db, keys })
    if (this.parts.cluster === null) this.logTerm(timeMs)
    return timeMs
  }

  private logTerm(flushMs: number): void {
    const { metadata, store } = this.server
    const { location, shard } = this.local
    const epoch = this.parts.quorum.memberState.site?.record.epoch ?? 0
    const [site, sinceMs] = [store.text('deployment-id'), epoch > 1 ? this.nowMs : 0]
    logTerm(metadata, { epoch, sinceMs, flushMs, site, folder: shard!, location: encodeURI(location) })
  }

  /**
   * Logs that the running client begins or ends a restore, with a mark before it to which that can be undone.
   * Must be called outside a transaction. Returns the time of the mark; 0 if there can be none now.
   */
  noteRestore(restore: Pick<Restore, 'sourceMs' | 'id' | 'isEnd'>): number {
    const { held, server, tenure } = this
    if (restore.isEnd) this.restorers.delete(server.clients.current!)
    else this.restorers.add(server.clients.current!)
    if (tenure === null || held.last === undefined || !this.mayMark() || this.isProgressInDoubt) return 0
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
}
