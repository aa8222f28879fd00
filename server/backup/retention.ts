/**
 * Deletes what `spans.ts` does not keep, and only of the archiver's own deployment. A snapshot goes before
 * its parts and its log, so whatever an interruption leaves listed can still be restored.
 */
import { assert } from '../../shared/bytes/assert.ts'
import type { Log } from '../../shared/ports/log.ts'
import type { Task } from '../node/scheduler/task.ts'
import { type Fact, factName, holesIn, type Interval, valuesOf } from './facts.ts'
import type { Lane } from './lane.ts'
import {
  flushesIn,
  HOUR_MS,
  hourOf,
  QUIET_MS,
  restoresIn,
  type Segment,
  segmentsIn,
  snapshotName,
  timeIn,
} from './layout.ts'
import { type Deployment, type Folder, lineageOf, ownerOf, readDeployments, SILENCE_MS } from './ownership.ts'
import { type Limits, plan, type Span, spansOf, trustedNow, withinBound } from './spans.ts'
import type { Window } from './status.ts'
import { StoreError } from './store.ts'
import { StoredFolder } from './stored-folder.ts'

/** Parts without a snapshot may be another primary's upload for this long. */
const UPLOAD_MAX_MS = 24 * HOUR_MS
/** For a predecessor that has recorded none. */
const DEFAULT_RETENTION_S = 7 * 86_400

export interface Situation extends Limits {
  readonly timeline: string
  /** The time of the snapshot that the archiver's log follows, or now. */
  readonly currentMs: number
  /** The folders of all present shards. */
  readonly live: readonly string[]
}

function dateOf(timeMs: number): string {
  return new Date(timeMs).toISOString()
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

  /** Null if it is too early after a failover. */
  *run(): Task<Window | null> {
    const { now, own } = this
    if (!(yield* this.isAlone())) return null
    // After a clock was set back, the present may lie in a hole.
    const facts = (yield* own.facts()).filter(fact => fact.kind !== 'hole' || fact.timeMs <= now.currentMs)
    const spans = spansOf(yield* own.snapshots(), facts)
    const cutMs = spans.length > 1 ? yield* this.thin(spans, facts) : 0
    yield* this.removeAbandonedUploads(spans)
    const inheritedCutMs = yield* this.pruneEnded(spans.at(-2)?.fromMs ?? 0)
    return { fromMs: Math.max(cutMs, spans[0]?.fromMs ?? 0), cutMs: Math.max(cutMs, inheritedCutMs) }
  }

  /** A replica that was made a primary beside its own, or a copy of a cluster, has the same folder. */
  private *isAlone(): Task<boolean> {
    const { nowMs, timeline } = this.now
    let segments: Segment[] = []
    for (const hour of new Set([hourOf(nowMs - SILENCE_MS), hourOf(nowMs)]))
      segments = segments.concat(segmentsIn(yield* this.own.list(`log/${hour}`)))
    const other = segments.findLast(
      each => each.timeline !== timeline && Math.abs(each.lastMs - nowMs) < QUIET_MS,
    )
    if (other === undefined) return true
    const isEarlier = (each: Segment): boolean =>
      each.timeline === timeline && each.firstMs < other.lastMs - QUIET_MS
    if (!segments.some(isEarlier)) return false
    throw new StoreError(`Another primary archives to ${this.own.name} too; give it a backup-to of its own`)
  }

  /** Returns the end of the last hole. */
  private *thin(spans: readonly Span[], facts: readonly Fact[]): Task<number> {
    const { now, own } = this
    if (now.bytesMax > 0) yield* own.weigh(spans)
    const flushes = flushesIn(yield* own.list('flushes'))
    const restores = restoresIn(yield* own.list('restores'))
    const { kept, abandoned } = plan(spans, { flushes, restores, facts }, now)
    assert(kept.at(-1) === spans.at(-1), 'the last snapshot is kept')
    const dropped = spans.filter(span => !kept.includes(span))
    for (const { snapshot } of dropped) yield* own.remove(snapshotName(snapshot))
    for (const { fromMs, untilMs } of abandoned) {
      const span = `from ${dateOf(fromMs)} to ${dateOf(untilMs)}`
      this.log.warning(
        `Backup: backup-max-size leaves no room for the undo points ${span}. They are deleted.`,
      )
    }
    // This makes room in a full store.
    yield* own.removeUploads(upload => dropped.some(({ snapshot }) => snapshot.upload === upload))
    const between = kept
      .map((span, at) => ({ fromMs: kept[at - 1]?.untilMs ?? 0, untilMs: span.fromMs }))
      .filter(({ fromMs, untilMs }) => fromMs < untilMs)
    const isYoung = spans[0] === kept[0] && holesIn(facts)[0]?.fromMs !== 0
    const holes = between.slice(isYoung ? 1 : 0)
    yield* own.removeLog(between[0]!)
    try {
      yield* this.recordHoles(holes, facts, isYoung ? 0 : kept[0]!.fromMs)
    } finally {
      for (const hole of between.slice(1)) yield* own.removeLog(hole)
    }
    yield* own.removeEvents(kept[0]!.fromMs - QUIET_MS)
    return holes.at(-1)?.untilMs ?? 0
  }

  /** Also drops the facts that these replace, and those about the time before `firstMs`. */
  private *recordHoles(holes: readonly Interval[], facts: readonly Fact[], firstMs: number): Task {
    const wanted = holes.map(
      ({ fromMs, untilMs }): Fact => ({ timeMs: untilMs, kind: 'hole', value: `${fromMs}` }),
    )
    const isAmong = (all: readonly Fact[], fact: Fact): boolean => all.map(factName).includes(factName(fact))
    for (const fact of wanted) if (!isAmong(facts, fact)) yield* this.own.record(fact)
    for (const fact of facts) {
      const isOld = (fact.kind === 'start' || fact.kind === 'gap') && fact.timeMs < firstMs
      if (isOld || (fact.kind === 'hole' && !isAmong(wanted, fact))) yield* this.own.remove(factName(fact))
    }
  }

  private *removeAbandonedUploads(spans: readonly Span[]): Task {
    const { bytesMax, isSole, nowMs } = this.now
    const used = spans.map(({ snapshot }) => snapshot.upload)
    const lastMs = timeIn(used.findLast(upload => timeIn(upload) <= nowMs) ?? '')
    const untilMs = lastMs - (bytesMax > 0 ? SILENCE_MS : isSole ? HOUR_MS : UPLOAD_MAX_MS)
    yield* this.own.removeUploads(upload => !used.includes(upload) && timeIn(upload) < untilMs)
  }

  /**
   * Shards that have left the cluster, and the deployment's predecessors, have no archiver. They go whole.
   * Returns the end of the last one for which there was no room.
   */
  private *pruneEnded(earlierMs: number): Task<number> {
    const { now } = this
    const all = yield* this.deployments()
    const ours = ownerOf(this.own.name, all)
    if (ours === undefined) return 0
    const lineage = lineageOf(ours, all)
    const nowMs = trustedNow(now, Math.max(earlierMs, ours.beganMs))
    yield* this.erase(ours.folders.filter(({ endMs }) => endMs < nowMs - now.retentionMs))
    // The oldest first, because it may be known only through the next.
    while (lineage.length > 1) {
      const { facts, folders } = lineage.at(-1)!
      const askedMs = 1000 * Number(valuesOf(facts, 'retention').at(-1) ?? DEFAULT_RETENTION_S)
      if (nowMs - lineage.at(-2)!.beganMs <= Math.max(now.retentionMs, askedMs, SILENCE_MS)) break
      yield* this.erase(folders)
      lineage.pop()
    }
    return now.bytesMax > 0 && lineage.length > 2 ? yield* this.bound(lineage.slice(1)) : 0
  }

  /** The latest first. */
  private *bound(predecessors: readonly Deployment[]): Task<number> {
    const { bytesMax, live } = this.now
    const weighed: (Deployment & { bytes: number })[] = []
    for (const each of predecessors) {
      let bytes = 0
      for (const { name, facts } of each.folders) {
        const folder = new StoredFolder(this.lane, name)
        const spans = spansOf(yield* folder.snapshots(), facts)
        yield* folder.weigh(spans)
        for (const span of spans) bytes += span.bytes
      }
      weighed.push({ ...each, bytes })
    }
    const largest = weighed.toSorted((a, b) => b.bytes - a.bytes).slice(0, 1)
    const kept = withinBound(bytesMax * live.length, [...largest, ...weighed])
    const dropped = weighed.filter(each => !kept.has(each))
    for (const { name } of dropped.flatMap(({ folders }) => folders)) {
      yield* new StoredFolder(this.lane, name).removeHistory()
      this.log.warning(
        `Backup: backup-max-size leaves no room for the earlier history ${name}. It is deleted.`,
      )
    }
    return dropped[0]?.endMs ?? 0
  }

  private *erase(folders: readonly Folder[]): Task {
    for (const { name, facts } of folders) {
      const folder = new StoredFolder(this.lane, name)
      yield* folder.removeHistory()
      for (const fact of facts.toReversed()) yield* folder.remove(factName(fact))
      if (facts.length > 0)
        this.log.notice(`Backup: the earlier history ${name} has expired, and is deleted.`)
    }
  }

  private *deployments(): Task<Deployment[]> {
    const listing = readDeployments(this.now.live)
    let step = listing.next()
    while (!step.done) step = listing.next(yield* this.lane.ask('list', step.value))
    return step.value
  }
}
