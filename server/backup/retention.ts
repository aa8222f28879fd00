/**
 * Deletes what `spans.ts` does not keep, and only within the archiver's own deployment and its predecessors
 * (`ownership.ts`). A snapshot is deleted before its parts and its log, so whatever is still listed after an
 * interruption can be restored. A deleted interval is recorded as a *hole*, which readers tell from damage.
 */
import { assert } from '../../shared/bytes/assert.ts'
import type { Log } from '../../shared/ports/log.ts'
import type { Task } from '../scheduler/task.ts'
import { type Fact, factName, holesIn, type Interval, valuesOf } from './facts.ts'
import type { Lane } from './lane.ts'
import {
  flushesIn,
  flushName,
  HOUR_MS,
  hourOf,
  QUIET_MS,
  restoresIn,
  type Segment,
  type StoredFlush,
  segmentsIn,
  shardOf,
  snapshotName,
  timeIn,
} from './layout.ts'
import {
  abandonedFor,
  claimantsOf,
  type Deployment,
  type Folder,
  lineageOf,
  ownerOf,
  readDeployments,
  SILENCE_MS,
  succeededMs,
} from './ownership.ts'
import {
  addWithin,
  bytesOf,
  type Events,
  type Limits,
  type Loss,
  plan,
  type Span,
  spansOf,
  trustedNow,
} from './spans.ts'
import type { Window } from './status.ts'
import { StoreError } from './store.ts'
import { StoredFolder } from './stored-folder.ts'

/** Parts without a snapshot may be another primary's upload for this long. */
const UPLOAD_MAX_MS = 24 * HOUR_MS
/** The retention of a predecessor that has recorded none. */
const DEFAULT_RETENTION_S = 7 * 86_400
/** So many flushes stay listed in a hole. Otherwise an undo of the last flush would pick an earlier one. */
const LOST_FLUSHES_MAX = 8
/** Earlier histories may take this share of the size limit, and more while our own does not need the rest. */
const INHERITED_SHARE = 1 / 2
const GO_LAST: readonly Fact['kind'][] = ['into', 'from', 'place']

export interface Situation extends Limits {
  readonly timeline: string
  /** The folders of all present shards; only the shard's ID where its suffix is not known. */
  readonly live: readonly string[]
  /** The store is on this server's own disk, so nobody else writes to it or needs anything in it. */
  readonly isOwn?: boolean
}

interface Predecessor extends Deployment {
  readonly bytes: number
}

function dateOf(timeMs: number): string {
  return new Date(timeMs).toISOString()
}

function retentionMsOf({ facts }: Deployment): number {
  return 1000 * Number(valuesOf(facts, 'retention').at(-1) ?? DEFAULT_RETENTION_S)
}

function factOf({ fromMs, untilMs }: Interval): Fact {
  return { timeMs: untilMs, kind: 'hole', value: `${fromMs}` }
}

function isAmong(facts: readonly Fact[], fact: Fact): boolean {
  return facts.map(factName).includes(factName(fact))
}

/** One pass over the store. Each method may throw a StoreError. */
export class Pruning {
  private readonly lane: Lane
  private readonly own: StoredFolder
  private readonly now: Situation
  private readonly log: Pick<Log, 'notice' | 'warning'>

  constructor(lane: Lane, shard: string, now: Situation, log: Pruning['log']) {
    this.lane = lane
    this.own = new StoredFolder(lane, shard)
    this.now = now
    this.log = log
  }

  /** Returns what is left of the history; null if a failover is too recent to prune safely. */
  *run(): Task<Window | null> {
    const { now, own } = this
    if (!now.isOwn && !(yield* this.isAlone())) return null
    // After a clock was set back, the present may lie in a hole.
    const facts = (yield* own.facts()).filter(fact => fact.kind !== 'hole' || fact.timeMs <= now.currentMs)
    const spans = spansOf(yield* own.snapshots(), facts)
    if (now.bytesMax > 0) yield* own.weigh(spans)
    const inherited = yield* this.weigh(yield* this.pruneEnded(spans))
    const lentBytes = Math.min(bytesOf(inherited) / now.live.length, INHERITED_SHARE * now.bytesMax)
    const { cutMs, bytes } = yield* this.thin(spans, facts, now.bytesMax - lentBytes)
    yield* this.removeAbandonedUploads(spans)
    const left = Math.max(lentBytes, now.bytesMax - now.growthBytes - bytes)
    const inheritedCutMs = yield* this.bound(inherited, left * now.live.length)
    return { fromMs: Math.max(cutMs, spans[0]?.fromMs ?? 0), cutMs: Math.max(cutMs, inheritedCutMs) }
  }

  /**
   * Whether no other primary has lately archived to our folder. Without quorum writes a failover can leave
   * two primaries, and each would delete snapshots that the other needs. Returns false if the two timelines
   * follow each other, as after any failover, and throws if they overlap.
   */
  private *isAlone(): Task<boolean> {
    const { nowMs, timeline } = this.now
    let segments: Segment[] = []
    for (const hour of new Set([hourOf(nowMs - SILENCE_MS), hourOf(nowMs)]))
      segments = segments.concat(segmentsIn(yield* this.own.list(`log/${hour}`)))
    const other = segments.findLast(
      each => each.timeline !== timeline && Math.abs(each.lastMs - nowMs) < QUIET_MS,
    )
    if (other === undefined) return true
    const ours = segments.filter(each => each.timeline === timeline)
    const { firstMs } = segments.find(each => each.timeline === other.timeline)!
    const isPredecessor = ours.every(each => each.firstMs >= other.lastMs - QUIET_MS)
    // We may be the replaced one: a primary that is cut off from its replicas may still reach the store.
    const isSuccessor = ours.every(each => each.lastMs <= firstMs)
    if (isPredecessor || isSuccessor) return false
    throw new StoreError(`Another primary archives to ${this.own.name} too, or a clock was set back`)
  }

  /** Deletes the spans that `plan` does not keep. Returns the end of the last hole, and the size left. */
  private *thin(
    spans: readonly Span[],
    facts: readonly Fact[],
    bytesMax: number,
  ): Task<{ cutMs: number; bytes: number }> {
    const { now, own } = this
    if (spans.length < 2) return { cutMs: 0, bytes: bytesOf(spans) }
    const flushes = flushesIn(yield* own.list('flushes'))
    const restores = restoresIn(yield* own.list('restores'))
    const events = { flushes, restores, facts, peers: yield* this.peers() }
    const { kept, abandoned } = plan(spans, events, { ...now, bytesMax })
    assert(kept.at(-1) === spans.at(-1), 'the last snapshot is kept')
    const bridgeMs = yield* this.bridgeEnd(spans, facts)
    const front = { fromMs: 0, untilMs: bridgeMs > 0 ? 0 : kept[0]!.fromMs }
    const inner = kept
      .map((span, at) => ({
        fromMs: kept[at - 1]?.untilMs ?? (bridgeMs || span.fromMs),
        untilMs: span.fromMs,
      }))
      .filter(({ fromMs, untilMs }) => fromMs < untilMs)
    const spares = ({ fromMs, untilMs }: Interval): boolean =>
      kept.every(span => span.untilMs <= fromMs || untilMs <= span.fromMs)
    assert([front, ...inner].every(spares), 'no log is deleted that a kept snapshot leads to')
    const isYoung = bridgeMs > 0 || (spans[0] === kept[0] && holesIn(facts)[0]?.fromMs !== 0)
    const holes = (isYoung ? inner : [front, ...inner]).map(factOf)
    // The order matters if we are interrupted. Until a hole is recorded, only its first snapshot shows where
    // it begins, and missing log would look like damage; so those two are deleted after the record. The rest
    // is deleted before it, which makes room for the record in a full store.
    const dropped = spans.filter(span => !kept.includes(span))
    const firsts = dropped.filter(span => inner.some(({ fromMs }) => fromMs === span.fromMs))
    for (const { fromMs, untilMs } of abandoned) {
      const span = `from ${dateOf(fromMs)} to ${dateOf(untilMs)}`
      this.log.warning(
        `Backup: backup-max-size leaves no room for the undo points ${span}. They are deleted.`,
      )
    }
    yield* this.removeSnapshots(dropped.filter(span => !firsts.includes(span)))
    yield* own.removeLog(front)
    for (const hole of holes) if (!isAmong(facts, hole)) yield* own.record(hole)
    yield* this.removeSnapshots(firsts)
    for (const hole of inner) yield* this.clear(hole, flushes)
    for (const fact of facts) {
      const isOld = !isYoung && (fact.kind === 'start' || fact.kind === 'gap') && fact.timeMs < front.untilMs
      if (isOld || (fact.kind === 'hole' && !isAmong(holes, fact))) yield* own.remove(factName(fact))
    }
    yield* own.removeEvents(front.untilMs - QUIET_MS)
    return { cutMs: holes.at(-1)?.timeMs ?? 0, bytes: bytesOf(kept) }
  }

  /**
   * After a move, the log before our first snapshot continues a snapshot of our predecessor, and must stay as
   * long as that does. Returns the end of that log, or 0 if there is none to keep. If we are a copy and the
   * original still runs, it is no predecessor.
   */
  private *bridgeEnd(spans: readonly Span[], facts: readonly Fact[]): Task<number> {
    for (const name of valuesOf(facts, 'from')) {
      if ((yield* new StoredFolder(this.lane, name).snapshots()).length === 0) continue
      const all = yield* this.deployments()
      const ours = ownerOf(this.own.name, all)
      if (ours === undefined || ownerOf(name, lineageOf(ours, all)) !== undefined)
        return Math.min(spans[0]!.fromMs, holesIn(facts)[0]?.fromMs ?? Infinity)
    }
    return 0
  }

  /**
   * The flushes and restarts of the other shards. To undo one, all shards must keep that moment. Without a
   * limit on the size they do so anyway, and we need not look.
   */
  private *peers(): Task<Events['peers']> {
    const { bytesMax, live } = this.now
    const [flushes, starts]: [Loss[], Fact[]] = [[], []]
    for (const name of live.filter(each => bytesMax > 0 && each !== this.own.name)) {
      const peer = new StoredFolder(this.lane, name)
      for (const { timeMs, keys } of flushesIn(yield* peer.list('flushes'))) flushes.push({ timeMs, keys })
      const facts = yield* peer.facts()
      const dataMs = facts.find(({ kind }) => kind === 'data')?.timeMs ?? Infinity
      starts.push(...facts.filter(({ kind, timeMs }) => kind === 'start' && timeMs > dataMs))
    }
    return { flushes, starts }
  }

  private *removeSnapshots(spans: readonly Span[]): Task {
    for (const { snapshot } of spans) {
      yield* this.own.remove(snapshotName(snapshot))
      yield* this.own.removeIn(`parts/${snapshot.upload}`, () => true)
    }
  }

  private *clear(hole: Interval, flushes: readonly StoredFlush[]): Task {
    yield* this.own.removeLog(hole)
    const lost = flushes.filter(({ timeMs }) => timeMs > hole.fromMs && timeMs < hole.untilMs - QUIET_MS)
    const kept = lost.filter(({ keys }) => keys > 0).slice(0, LOST_FLUSHES_MAX)
    for (const flush of lost) if (!kept.includes(flush)) yield* this.own.remove(flushName(flush))
  }

  private *removeAbandonedUploads(spans: readonly Span[]): Task {
    const { bytesMax, isSole, nowMs } = this.now
    const used = spans.map(({ snapshot }) => snapshot.upload)
    const lastMs = timeIn(used.findLast(upload => timeIn(upload) <= nowMs) ?? '')
    const untilMs = lastMs - (bytesMax > 0 ? SILENCE_MS : isSole ? HOUR_MS : UPLOAD_MAX_MS)
    yield* this.own.removeUploads(upload => !used.includes(upload) && timeIn(upload) < untilMs)
  }

  /**
   * Deletes expired folders that have no archiver of their own: those of shards that have left the cluster,
   * of our predecessors, and of abandoned histories. Each is deleted whole. Returns the predecessors that
   * are left and that no other deployment needs, the latest first.
   */
  private *pruneEnded(spans: readonly Span[]): Task<Deployment[]> {
    const { now } = this
    const all = yield* this.deployments()
    const ours = ownerOf(this.own.name, all)
    if (ours === undefined) return []
    const lineage = lineageOf(ours, all)
    const others = all.flatMap(({ folders }) => folders).filter(({ name }) => name !== this.own.name)
    if (now.lackBytes) {
      yield* this.erase(others)
      return []
    }
    const nowMs = trustedNow(spans, now, ours.beganMs)
    const hasExpired = ({ name, endMs }: Folder): boolean =>
      endMs < nowMs - now.retentionMs && !now.live.includes(shardOf(name))
    const strays = now.isOwn ? all.filter(each => !lineage.includes(each)) : []
    yield* this.erase([ours, ...strays].flatMap(({ folders }) => folders).filter(hasExpired))
    const isOver = (ended: Deployment, sinceMs: number): boolean =>
      nowMs - sinceMs > Math.max(now.retentionMs, retentionMsOf(ended), SILENCE_MS)
    const branchesOf = (origin: Deployment): Deployment[] =>
      all.filter(each => abandonedFor(each, all) === origin)
    for (const branch of lineage.flatMap(branchesOf))
      if (isOver(branch, branch.endMs)) yield* this.erase(branch.folders)
    // We delete the oldest first. Only the facts of its heir link it to us, so it would be orphaned without
    // them.
    while (lineage.length > 1) {
      const oldest = lineage.at(-1)!
      const isWanted = (heir: Deployment): boolean =>
        !lineage.includes(heir) && nowMs - heir.beganMs <= retentionMsOf(heir)
      if (!isOver(oldest, succeededMs(oldest, lineage, all)) || claimantsOf(oldest, all).some(isWanted)) break
      // Its abandoned histories are found only through it, so it stays until they have expired.
      if (branchesOf(oldest).some(branch => !isOver(branch, branch.endMs))) break
      yield* this.erase(oldest.folders)
      lineage.pop()
    }
    return lineage.slice(1).filter(each => claimantsOf(each, all).every(heir => lineage.includes(heir)))
  }

  /** Returns none if there is no limit on the size. */
  private *weigh(predecessors: readonly Deployment[]): Task<Predecessor[]> {
    const weighed: Predecessor[] = []
    for (const each of this.now.bytesMax > 0 ? predecessors : []) {
      let bytes = 0
      for (const folder of each.folders) bytes += bytesOf(yield* this.spansIn(folder))
      weighed.push({ ...each, bytes })
    }
    return weighed
  }

  private *spansIn({ name, facts }: Folder): Task<Span[]> {
    const folder = new StoredFolder(this.lane, name)
    const spans = spansOf(yield* folder.snapshots(), facts)
    yield* folder.weigh(spans)
    return spans
  }

  /**
   * Makes the predecessors, given latest first, fit into `room`. The latest and the largest stay, and are
   * thinned if that is not enough; others are deleted whole. Returns the end of the latest of those, or 0.
   */
  private *bound(predecessors: readonly Predecessor[], room: number): Task<number> {
    if (bytesOf(predecessors) <= room) return 0
    const kept = new Set([predecessors[0]!, predecessors.toSorted((a, b) => b.bytes - a.bytes)[0]!])
    addWithin(kept, predecessors, room)
    const dropped = predecessors.filter(each => !kept.has(each) && each.bytes > 0)
    for (const { name } of dropped.flatMap(({ folders }) => folders)) {
      yield* new StoredFolder(this.lane, name).removeHistory()
      this.log.warning(
        `Backup: backup-max-size leaves no room for the earlier history ${name}. It is deleted.`,
      )
    }
    const share = room / bytesOf(kept)
    for (const { endMs, folders } of share < 1 ? kept : []) {
      const live = folders.map(({ name }) => name)
      // Its spans expire together, so only their size counts here.
      const ended = { ...this.now, nowMs: endMs, currentMs: endMs, retentionMs: endMs, growthBytes: 0, live }
      for (const folder of folders) {
        const spans = yield* this.spansIn(folder)
        const pruning = new Pruning(this.lane, folder.name, ended, this.log)
        yield* pruning.thin(spans, folder.facts, Math.max(1, share * bytesOf(spans)))
      }
    }
    return dropped[0]?.endMs ?? 0
  }

  /** The facts that say whose it is go last, so that the next pass can finish an interrupted one. */
  private *erase(folders: readonly Folder[]): Task {
    for (const { name } of folders) yield* new StoredFolder(this.lane, name).removeHistory()
    for (const { name, facts } of folders) {
      const folder = new StoredFolder(this.lane, name)
      for (const fact of facts.toReversed().sort((a, b) => GO_LAST.indexOf(a.kind) - GO_LAST.indexOf(b.kind)))
        yield* folder.remove(factName(fact))
      if (facts.length > 0)
        this.log.notice(`Backup: the earlier history ${name} has expired, and is deleted.`)
    }
  }

  private deployments(): Task<Deployment[]> {
    return this.lane.follow(readDeployments(this.now.live))
  }
}
