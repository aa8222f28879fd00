/**
 * The work of a server while it is the archiver of its shard (`backups.ts` explains the terms). It uploads
 * the log in *segments*, takes snapshots, and deletes old backups. These are three tasks, so that neither a
 * large snapshot nor a long deletion holds up the log.
 */

import { lowerCase } from '../../shared/bytes/ascii.ts'
import { assert } from '../../shared/bytes/assert.ts'
import { flagBit } from '../../shared/command/entry.ts'
import type { Engine } from '../engine/engine.ts'
import type { Server } from '../engine/server.ts'
import type { Progress } from '../log/backup-notes.ts'
import type { Replication } from '../replication/replication.ts'
import { runTask, type Task } from '../scheduler/task.ts'
import type { Turns } from '../scheduler/turns.ts'
import { backfill } from './backfill.ts'
import { blankMessages, publishingNames } from './blank-messages.ts'
import { type Cut, SEGMENT_BYTES } from './cut.ts'
import type { Fact } from './facts.ts'
import type { HeldMark } from './held-log.ts'
import { Lane } from './lane.ts'
import {
  contentOf,
  databasesAfter,
  partName,
  type SnapshotContent,
  type StoredSnapshot,
  segmentName,
  snapshotName,
  UNSHARDED,
} from './layout.ts'
import type { OwnDisk } from './own-disk.ts'
import { bufferBytes, limitsOf, retentionOf, sizeLimit } from './reach.ts'
import { type Owner, Registration } from './registration.ts'
import { Pruning, type Situation } from './retention.ts'
import type { SnapshotFile } from './snapshot-file.ts'
import { NO_UPKEEP, type Upkeep } from './status.ts'
import { StoreError, type StorePort } from './store.ts'
import { BLOCK_BYTES, StoredFolder } from './stored-folder.ts'

/**
 * A segment is uploaded this often, since stores charge by the request; earlier if it fills EARLY_SHARE of
 * the buffer. The upload of a snapshot pauses while the log is behind by BEHIND_SHARE of the buffer.
 */
const SEGMENT_MS = 1000
const EARLY_SHARE = 1 / 8
const BEHIND_SHARE = 1 / 4
/** The longest pause between two tries of a segment. It is short, because the log piles up meanwhile. */
const SEGMENT_RETRY_MAX_MS = 500
const PART_BYTES = 8 * 2 ** 20
/** A new primary archives until a replica is ready, and leaves a snapshot that is due to that one. */
const STAND_IN_MS = 5000
/**
 * A restore replays the log since a snapshot. So we take a new one when that log is this many times its size.
 */
const LOG_PER_SNAPSHOT = 4
const LOG_BYTES_MIN = 256 * 2 ** 20
/** Retention deletes a snapshot together with its log, so that log may take only this share of the limit. */
const LOG_SHARE = 1 / 16
/** How often the archiver checks that the store still has its snapshot. */
const CHECK_MS = 60_000
const SNAPSHOT_RETRY_MAX_MS = 300_000
const PRUNE_RETRY_MS = 15_000
/** While the data files lack room, pruning is repeated this often. */
const GIVE_WAY_MS = 2000

export interface ArchiverParts extends Owner {
  readonly engine: Engine
  readonly replication: Replication
  readonly turns: Turns
  readonly store: StorePort
  readonly file: SnapshotFile
  /** Set if the store is on this server's own disk. */
  readonly disk: OwnDisk | null
  /** The offset at which backups were switched on. The log before it lacks their notes. */
  readonly onSince: number
}

export class Archiver {
  readonly shard: string
  /** The end of the last segment, or where the first will begin. */
  uploaded: number
  progress: Progress | null
  /** The process, or its site's active time, is about to end: segments leave at once. */
  isHurried = false
  isSnapshotting = false
  /** It only continues the log (`bridge.ts`), and leaves snapshots and retention to the appointed one. */
  isBridge: boolean
  upkeep: Upkeep = NO_UPKEEP
  private readonly parts: ArchiverParts
  private readonly server: Server
  private readonly lanes: Readonly<Record<'log' | 'snapshots' | 'retention', Lane>>
  private readonly folder: StoredFolder
  private readonly registration: Registration
  private readonly since: number
  private snapshot: StoredSnapshot | null = null
  private segments = 0
  private committed = -1
  private segmentsAtSnapshot = 0
  /** The offset of the running snapshot, and the first mark after it. */
  private taken: { readonly offset: number; mark: HeldMark | undefined } | null = null
  private isPruneDue = false
  /** The result of `sizeLimit` at the last pruning, which saves asking the disk at each tick. */
  private bytesMax = 0

  /**
   * Goes on from `progress` if the log since then is held. Otherwise it begins a history at the last mark.
   * @param isPressing the snapshot begins at once, as it must before the waiting writes of a site that has
   *   just become active
   */
  constructor(
    parts: ArchiverParts,
    shard: string,
    progress: Progress | null,
    isPressing: boolean,
    isBridge: boolean,
  ) {
    this.isBridge = isBridge
    const lane = (): Lane => new Lane(parts.store, parts.turns)
    this.parts = parts
    this.server = parts.engine.server
    this.shard = shard
    this.lanes = { log: lane(), snapshots: lane(), retention: lane() }
    this.folder = new StoredFolder(this.lanes.log, shard)
    this.registration = new Registration(this.server, parts, this.folder)
    this.since = parts.turns.nowMs()
    this.progress = progress !== null && parts.held.hasMarkAt(progress.offset) ? progress : null
    this.uploaded = this.progress?.offset ?? parts.held.last!.offset
    for (const task of [this.archiveLog(), this.takeSnapshots(isPressing)]) runTask(task)
    // Deployments of 0.3.0 all use that folder, so we prune nothing in it. It expires as a whole, once the
    // primary has been upgraded and has begun a folder with a suffix.
    if (shard !== UNSHARDED) runTask(this.retain())
  }

  get problem(): string {
    return this.lanes.log.problem || this.lanes.snapshots.problem
  }

  tick(): void {
    // We keep our own copy. The server forgets the commit offset when its site stops being the active one,
    // and we must still upload the log up to it.
    this.committed = Math.max(this.committed, this.server.confirmation.commit.offset)
    if (this.taken !== null) this.taken.mark ??= this.parts.held.markAfter(this.taken.offset)
    this.parts.file.tick()
    for (const lane of Object.values(this.lanes)) lane.tick()
  }

  check(): void {
    const { progress, uploaded } = this
    assert(this.parts.held.hasMarkAt(uploaded), 'an archiver holds all that it has not uploaded')
    assert((progress?.offset ?? 0) <= uploaded, 'only what is uploaded counts as archived')
  }

  stop(): void {
    for (const lane of Object.values(this.lanes)) lane.stop()
    this.parts.file.discard()
  }

  private get safeUntil(): number {
    return this.parts.held.safeUntil(Math.max(this.committed, this.server.confirmation.commit.offset))
  }

  /** Whether the archiver still has something to upload, and the store is working. */
  get isUploading(): boolean {
    const { registration, safeUntil, snapshot, taken, uploaded } = this
    const owesSnapshot = snapshot === null && taken !== null && taken.offset < safeUntil
    return (uploaded < safeUntil || owesSnapshot || registration.owesEnd) && this.problem === ''
  }

  private advance(): void {
    this.progress = this.snapshot && { offset: this.uploaded, snapshotMs: this.snapshot.timeMs }
  }

  /**
   * Looks up the snapshot of that time. Returns null if we cannot continue from it: the last archiver had
   * another directory, key or configuration, or somebody has emptied the bucket.
   */
  private *find(lane: Lane, timeMs: number): Task<StoredSnapshot | null> {
    const folder = new StoredFolder(lane, this.shard)
    const isIt = (each: StoredSnapshot): boolean => each.timeMs === timeMs
    let snapshot = (yield* folder.snapshots()).find(isIt)
    if (snapshot === undefined) {
      // A directory that is not mounted looks empty too. So we first write our facts again, which fails in
      // that case, and believe only a second look.
      this.registration.forget()
      yield* this.registration.update()
      snapshot = (yield* folder.snapshots()).find(isIt)
    }
    try {
      if (snapshot === undefined) throw new StoreError('The last snapshot is not in the store', true)
      const content = contentOf(yield* lane.ask('get', `${this.shard}/${snapshotName(snapshot)}`))
      const hasDatabases = this.server.keyspace.databases.length <= databasesAfter(content)
      if (hasDatabases && `${content.renamed}` === `${this.renamed()}`) return snapshot
      throw new StoreError(
        'The last snapshot was taken with fewer databases or other names of commands',
        true,
      )
    } catch (error) {
      if (!(error instanceof StoreError && error.isUnreadable)) throw error
      this.server.logger.warning(`Backup: ${error.message}. Taking a new snapshot.`)
      return null
    }
  }

  // The log -------------------------------------------------------------------------------------------------

  private *archiveLog(): Task {
    const { progress } = this
    const { turns } = this.parts
    const lane = this.lanes.log
    const persistently = <T>(step: () => Task<T>): Task<T> => lane.retrying(step, SEGMENT_RETRY_MAX_MS)
    const beginning = this.beginning()
    if (progress !== null) this.snapshot = yield* persistently(() => this.find(lane, progress.snapshotMs))
    if (this.snapshot === null) this.advance()
    yield* lane.until(() => this.snapshot !== null || !this.isBridge)
    yield* persistently(() => this.registration.update())
    if (this.snapshot === null) {
      yield* persistently(() => this.folder.record(beginning))
      yield* persistently(() => this.joinFormerHistory())
    }
    for (let dueAt = 0; ;) {
      this.advance()
      yield* lane.until(() => {
        if (this.registration.owesEnd) return true
        const bytes = this.safeUntil - this.uploaded
        const isAwaited =
          this.isHurried ||
          this.parts.held.hasRestoreFrom(this.uploaded) ||
          this.uploaded <= (this.taken?.offset ?? -1)
        const early = Math.min(SEGMENT_BYTES, EARLY_SHARE * bufferBytes(this.server.store))
        return bytes >= early || (bytes > 0 && (isAwaited || turns.nowMs() >= dueAt))
      })
      if (this.safeUntil <= this.uploaded) {
        yield* persistently(() => this.registration.update())
        continue
      }
      const limit = this.safeUntil
      const begunAt = turns.nowMs()
      this.uploaded = yield* persistently(() => this.putSegment(limit))
      this.segments++
      if (this.uploaded === limit) dueAt = begunAt + SEGMENT_MS
    }
  }

  /** The fact that a new history begins here; see `facts.ts`. */
  private beginning(): Fact {
    const { held } = this.parts
    const { timeMs } = held.markAfter(this.uploaded - 1)!
    return { timeMs, kind: held.hasAllEvents ? 'gap' : 'start', value: `${this.server.keyspace.keys()}` }
  }

  /** See `backfill.ts`. With two sites, the log before our first mark may be that of the other one. */
  private *joinFormerHistory(): Task {
    const lane = this.lanes.log
    if (!this.registration.hasHistory || this.parts.siteRole() !== undefined) return
    yield* lane.until(() => this.safeUntil >= this.uploaded)
    const last = yield* this.folder.lastSegment()
    if (last !== undefined && last.end > this.parts.onSince)
      for (const cut of yield* backfill(this.server, lane, last, this.uploaded)) yield* this.put(cut)
  }

  /** Uploads the next segment, which ends at `limit` or before. Returns its end. */
  private *putSegment(limit: number): Task<number> {
    yield* this.registration.update()
    const isFirst = this.segments === 0 && this.snapshot === null
    const cut = yield* this.parts.held.cut(this.lanes.log, this.uploaded, limit, isFirst)
    const { start, end } = cut.segment
    assert(start < end && end <= limit, 'the store only advances, to safe marks')
    yield* this.put(cut)
    return end
  }

  private *put({ segment, content, log, events }: Cut): Task {
    const { shard, lanes } = this
    blankMessages(log, publishingNames(this.server.store))
    yield* lanes.log.ask('put', `${shard}/${segmentName(segment)}`, content)
    for (const name of events) yield* lanes.log.ask('put', `${shard}/${name}`, Buffer.alloc(0))
  }

  // Snapshots -----------------------------------------------------------------------------------------------

  private *takeSnapshots(isPressing: boolean): Task {
    const { turns } = this.parts
    const lane = this.lanes.snapshots
    // We wait for the first segment, so that no snapshot is made for a store that does not work.
    yield* lane.until(() => !this.isBridge && (isPressing || this.segments > 0))
    for (;;) {
      const checkAt = turns.nowMs() + CHECK_MS
      yield* lane.until(() => this.isSnapshotDue() || turns.nowMs() >= checkAt)
      this.isSnapshotting = this.isSnapshotDue()
      this.snapshot = yield* this.isSnapshotting
        ? lane.retrying(() => this.putSnapshot(), SNAPSHOT_RETRY_MAX_MS)
        : lane.retrying(() => this.find(lane, this.snapshot!.timeMs))
      this.isSnapshotting = false
      this.advance()
    }
  }

  private isSnapshotDue(): boolean {
    const { snapshot, parts } = this
    const { store } = this.server
    if (snapshot === null) return true
    if (!parts.replication.isReplica() && parts.turns.nowMs() - this.since < STAND_IN_MS) return false
    const { repairOrderedAt } = parts.replication.wiring
    // `verify` has ordered the repair of a replica since the snapshot, which may have been taken from bad
    // data.
    if (snapshot.offset <= repairOrderedAt && repairOrderedAt < this.uploaded) return true
    const logBytes = this.uploaded - snapshot.offset + BLOCK_BYTES * (this.segments - this.segmentsAtSnapshot)
    const ageMs = parts.held.last!.timeMs - snapshot.timeMs
    return logBytes > this.logBytesMax || ageMs >= 1000 * store.number('backup-snapshot-interval')
  }

  /** So much log makes the next snapshot due. */
  private get logBytesMax(): number {
    const snapshotBytes = this.snapshot?.bytes ?? 0
    const usual = Math.max(LOG_BYTES_MIN, LOG_PER_SNAPSHOT * snapshotBytes)
    const bytesMax = this.server.store.number('backup-max-size') || this.bytesMax
    return Math.min(usual, Math.max(snapshotBytes, LOG_SHARE * bytesMax || usual))
  }

  private *putSnapshot(): Task<StoredSnapshot> {
    const { server, shard } = this
    const { file, held, replication } = this.parts
    const lane = this.lanes.snapshots
    yield* lane.until(() => this.lanes.log.problem === '' && this.lackBytes === 0 && file.mayBegin())
    const taken = { offset: server.replicationLog.end, mark: undefined as HeldMark | undefined }
    const [keys, db] = [server.keyspace.keys(), replication.streamDb()]
    const upload = `${held.last!.timeMs}.${server.random.hex(8)}`
    this.taken = taken
    this.segmentsAtSnapshot = this.segments
    const bytes = yield* file.write(lane)
    if (bytes === null) return yield* this.putSnapshot()
    const parts = Math.ceil(bytes / PART_BYTES)
    // One buffer serves all parts. Otherwise many large ones would wait for the garbage collector.
    const buffer = Buffer.allocUnsafeSlow(Math.min(bytes, PART_BYTES))
    for (let index = 0; index < parts; index++) {
      // The log goes first: it fills a bounded buffer, while the snapshot is safe in its file.
      yield* lane.until(() => this.safeUntil - this.uploaded < BEHIND_SHARE * bufferBytes(server.store))
      const part = yield* file.read(lane, buffer)
      // A request takes ownership of its bytes, so each try gets a copy.
      yield* lane.retrying(() =>
        lane.ask('put', `${shard}/${partName(upload, index)}`, Uint8Array.prototype.slice.call(part)),
      )
    }
    file.discard()
    // The snapshot may contain uncommitted writes, which a failover would undo. Only committed log is
    // uploaded, so we publish the snapshot when the uploads have passed its offset.
    yield* lane.until(() => taken.mark !== undefined && this.uploaded > taken.offset)
    // If this process was suspended for long, another archiver may have deleted the parts as abandoned.
    const stored = yield* lane.retrying(() => lane.ask('list', `${shard}/parts/${upload}/`))
    if (stored.length < parts) throw new StoreError('Parts of the snapshot have been deleted')
    const { timeMs, timeline } = taken.mark!
    const snapshot = { timeMs, timeline, offset: taken.offset, keys, bytes, upload }
    const databases = server.keyspace.databases.length
    const text = JSON.stringify({ parts, db, databases, renamed: this.renamed() } satisfies SnapshotContent)
    yield* lane.retrying(() => lane.ask('put', `${shard}/${snapshotName(snapshot)}`, Buffer.from(text)))
    server.logger.notice(`Backup: a snapshot of ${keys} keys and ${bytes} bytes is in the store.`)
    this.isPruneDue = true
    return snapshot
  }

  /**
   * The renamed commands that the log may contain. Other renamings are meant to be secret, and are not
   * stored.
   */
  private renamed(): SnapshotContent['renamed'] {
    return this.server.store.fileLines('rename-command').filter(([, to]) => {
      const entry = this.parts.engine.commands.get(lowerCase(to!))
      return (
        entry?.name === 'function' || ((entry?.flags ?? 0) & (flagBit.write | flagBit.may_replicate)) !== 0
      )
    })
  }

  // Retention -----------------------------------------------------------------------------------------------

  /**
   * Prunes soon after the start, after each snapshot, and when the limits change. It also does while uploads
   * fail, because the store may be full.
   */
  private *retain(): Task {
    const { disk, turns } = this.parts
    const { logger } = this.server
    const lane = this.lanes.retention
    const limits = (): string => `${retentionOf(this.server)} ${limitsOf(this.server, 'size')}`
    yield* lane.until(() => !this.isBridge)
    for (let isSettled = false, retryAt = this.since + STAND_IN_MS, giveWayAt = 0, last = limits(); ;) {
      const isOwed = (): boolean => (!isSettled || this.problem !== '') && turns.nowMs() >= retryAt
      const mustGiveWay = (): boolean => this.lackBytes > 0 && turns.nowMs() >= giveWayAt
      yield* lane.until(() => this.isPruneDue || limits() !== last || isOwed() || mustGiveWay())
      if (disk !== null) yield* disk.measure(lane)
      last = limits()
      this.isPruneDue = isSettled = false
      try {
        const window = yield* new Pruning(lane, this.shard, this.situation(), logger).run()
        if (window !== null) this.upkeep = { ...window, problem: '' }
        isSettled = window !== null
      } catch (error) {
        if (!(error instanceof StoreError)) throw error
        // If uploads fail too, they report the outage, and they are also the first to notice its end.
        const problem = this.problem === '' ? `Old backups cannot be deleted. ${error.message}` : ''
        this.upkeep = { ...this.upkeep, problem }
      }
      retryAt = turns.nowMs() + PRUNE_RETRY_MS
      giveWayAt = turns.nowMs() + GIVE_WAY_MS
    }
  }

  /** A snapshot under way has been given its room. */
  private get lackBytes(): number {
    return this.parts.file.isInUse ? 0 : (this.parts.disk?.lackBytes ?? 0)
  }

  private situation(): Situation {
    const { store } = this.server
    const { timeMs: nowMs, needsQuorum: isSole, timeline } = this.parts.held.last!
    const { disk, peers } = this.parts
    const live = [...new Set([this.shard, ...(disk === null ? peers() : []).map(({ folder }) => folder)])]
    const freeBytes = disk?.freeBytes ?? this.server.parts.world.process().resources?.backupDisk?.free
    this.bytesMax = sizeLimit(this.server, live.length, freeBytes)
    return {
      nowMs,
      retentionMs: 1000 * retentionOf(this.server),
      intervalMs: 1000 * store.number('backup-snapshot-interval'),
      bytesMax: this.bytesMax,
      // The log may make the next snapshot larger by its own size.
      growthBytes: 2 * this.logBytesMax + (this.snapshot?.bytes ?? 0),
      lackBytes: this.lackBytes,
      isSole: isSole || disk !== null,
      isOwn: disk !== null,
      timeline,
      currentMs: this.snapshot?.timeMs ?? nowMs,
      live,
    }
  }
}
