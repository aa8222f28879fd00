/** The backups of one shard. A week of log has half a million segments, so hours are listed as needed. */
import { type Fact, holesIn, type Interval, valuesOf } from '../../../server/backup/facts.ts'
import {
  flushesIn,
  QUIET_MS,
  restoresIn,
  type Segment,
  type SegmentIndex,
  type StoredFlush,
  type StoredRestore,
  type StoredSnapshot,
  segmentName,
  segmentsIn,
  shardOf,
  snapshotsIn,
  timeIn,
  UNSHARDED,
} from '../../../server/backup/layout.ts'
import { deploymentsOf, type Folder, ownerOf } from '../../../server/backup/ownership.ts'
import { StoreError } from '../../../server/backup/store.ts'
import { Mistake } from '../../core/errors/mistake.ts'
import { LATEST, timeText } from '../../core/flags/times.ts'
import { joinFolders, type StoreReader } from './joined-folders.ts'
import { Owners } from './owners.ts'
import { readAhead } from './read-ahead.ts'
import { bordersOn, needsPredecessor, type Period, snapshotsWithin, Timelines } from './timelines.ts'

/** A state of the shard's data. */
export interface Point {
  readonly history: ShardHistory
  readonly segment: Segment
  readonly offset: number
  readonly timeMs: number
  /** Whether it stands for the time that was asked for; if not, that lies in a gap or after the end. */
  readonly isCurrent: boolean
  /** Why it cannot be restored. That matters only if the shard is needed. */
  readonly damage: Mistake | null
}

/** The log of a segment, up to an offset. */
interface Piece {
  readonly segment: Segment
  readonly until: number
}

/** The way to a point. Without a snapshot, the pieces are all that lead there. */
export interface Route {
  readonly snapshot: StoredSnapshot | undefined
  readonly pieces: readonly Piece[]
}

export class ShardHistory {
  readonly store: StoreReader
  /** `UNSHARDED` stands for all folders of a deployment without cluster mode. */
  readonly shard: string
  readonly folders: readonly string[]
  readonly snapshots: StoredSnapshot[] = []
  /** When its deployment began; 0 if that is not recorded. */
  readonly beganMs: number
  /** Whether a second site may have been active where this history has nothing. */
  isOfSite = false
  /** The target knows that the other site has taken over, which a site that was lost has not recorded. */
  isSucceeded = false
  private readonly timelines = new Timelines()
  private readonly hours: number[] = []
  private readonly facts: Fact[] = []
  /** Where retention deletes, which is also before the first snapshot of each folder. */
  private readonly holes: Interval[] = []
  private readonly listed = new Set<number>()

  private constructor(store: StoreReader, shard: string, folders: readonly string[], beganMs: number) {
    this.store = store
    this.shard = shard
    this.folders = folders
    this.beganMs = beganMs
  }

  private async add(store: StoreReader, { name, facts }: Folder): Promise<void> {
    const snapshots = snapshotsIn(await store.list(`${name}/snapshots/`))
    const hours = (await store.list(`${name}/log/`)).map(hour => timeIn(hour.name))
    const beganMs = name === shardOf(name) || this.folders.length === 1 ? 0 : (facts[0]?.timeMs ?? 0)
    this.snapshots.push(...snapshots)
    this.snapshots.sort((a, b) => a.timeMs - b.timeMs)
    this.hours.push(...hours.filter(hour => Number.isFinite(hour) && !this.hours.includes(hour)))
    this.hours.sort((a, b) => a - b)
    this.facts.push(...facts)
    this.isOfSite ||= facts.some(({ kind }) => kind === 'site')
    this.holes.push(...holesIn(facts).filter(({ fromMs }) => fromMs > 0))
    if (snapshots.length > 0) this.holes.push({ fromMs: beganMs, untilMs: snapshots[0]!.timeMs })
  }

  /**
   * The shards of those folders, or of the store's only history, that have a snapshot.
   * @throws Mistake
   */
  static async allIn(store: StoreReader, folders?: readonly Folder[]): Promise<ShardHistory[]> {
    folders ??= (await (await Owners.of(store)).only(LATEST))?.folders ?? []
    const all: ShardHistory[] = []
    const deployments = deploymentsOf(folders)
    for (const [shard, own] of Map.groupBy(folders, ({ name }) => shardOf(name))) {
      const names = own.map(({ name }) => name)
      const { beganMs } = ownerOf(names[0]!, deployments)!
      const history = new ShardHistory(joinFolders(store, names), shard, names, beganMs)
      for (const folder of own) await history.add(store, folder)
      if (history.snapshots.length > 0) all.push(history)
    }
    return all.sort((a, b) => (a.shard < b.shard ? -1 : 1))
  }

  /** With a space before it, or ''. */
  get ofShard(): string {
    return this.shard === UNSHARDED ? '' : ` of the shard ${this.shard.slice(0, 10)}`
  }

  /** The other shards that its cluster has had. */
  get peers(): Set<string> {
    return new Set(valuesOf(this.facts, 'with').map(shardOf))
  }

  /** Whether it ends because the other site has taken over. */
  get hasLeft(): boolean {
    const last = this.facts.findLast(({ kind }) => kind === 'site')
    return this.isSucceeded || (last?.value === 'left' && last.timeMs >= this.snapshots.at(-1)!.timeMs)
  }

  hasLeftWithin(sinceMs: number, untilMs: number): boolean {
    return this.facts.some(({ timeMs, value }) => value === 'left' && timeMs >= sinceMs && timeMs <= untilMs)
  }

  /** A shard of a cluster also lists those that have deleted nothing. */
  async flushes({ alsoEmpty = false } = {}): Promise<StoredFlush[]> {
    const all = flushesIn(await this.store.list(`${this.shard}/flushes/`))
    return all
      .filter(flush => (alsoEmpty || flush.keys > 0) && !this.timelines.isRivals(flush))
      .sort((a, b) => a.timeMs - b.timeMs || a.offset - b.offset)
  }

  async restores(): Promise<StoredRestore[]> {
    return restoresIn(await this.store.list(`${this.shard}/restores/`))
  }

  /** Lets a timeline count where there are several. Returns whether the shard has it around that time. */
  async prefer(timeline: string, timeMs: number): Promise<boolean> {
    await this.listAround(timeMs)
    this.timelines.preferred.push(timeline)
    return this.timelines.of(timeline).length > 0
  }

  /** Whether a flush since then may not be listed. */
  async hasGapAfter(timeMs: number): Promise<boolean> {
    await this.listAround(timeMs)
    await this.list(this.hours.filter(hour => hour > timeMs))
    // Where each server keeps a history, the log of another may lead to the start of one.
    const isBreak = (fact: Fact): boolean => fact.kind === 'start' && !this.timelines.hasMarkAt(fact.timeMs)
    if (this.facts.some(fact => fact.timeMs > timeMs && isBreak(fact))) return true
    const isAfterGap = ({ isFirst, firstMs }: Segment): boolean =>
      isFirst && this.facts.some(fact => fact.kind === 'gap' && Math.abs(firstMs - fact.timeMs) <= QUIET_MS)
    return this.timelines.headsAfter(timeMs).some(head => !bordersOn(head, this.holes) && !isAfterGap(head))
  }

  async survey(): Promise<{ periods: Period[]; damage: string[] }> {
    await this.list(this.hours)
    const { periods, orphans } = this.timelines.survey(this.snapshots, this.holes)
    // Retention deletes the log before the first snapshot. A clock that is set back makes another first.
    const firsts = this.facts
      .filter(({ kind }) => kind === 'start')
      .flatMap(start => this.snapshots.find(({ timeMs }) => timeMs >= start.timeMs) ?? [])
    const damaged = orphans.filter(orphan => snapshotsWithin(orphan, firsts).length === 0)
    return { periods, damage: damaged.map(orphan => `${this.lackBefore(orphan)}.`) }
  }

  async read(segment: Segment): Promise<{ index: SegmentIndex; log: Uint8Array }> {
    const content = await this.store.get(`${this.shard}/${segmentName(segment)}`).catch(error => {
      if (!(error instanceof StoreError && error.isUnreadable && error.message.includes(segment.timeline)))
        throw error
      throw new Mistake(`${error.message}; moments before ${timeText(segment.firstMs)} do not need it.`)
    })
    const end = content.indexOf(10)
    return {
      index: JSON.parse(Buffer.from(content.subarray(0, end)).toString()),
      log: content.subarray(end + 1),
    }
  }

  /** The last point up to a time that has a snapshot before it. */
  async pointAt(timeMs: number): Promise<Point | null> {
    await this.listAround(timeMs)
    for (const baseless = new Set<Segment>(); ;) {
      const { segment, rival } = this.timelines.at(timeMs, baseless)
      if (segment === undefined) {
        if (await this.listBefore(timeMs)) continue
        return null
      }
      const isWithin = timeMs < segment.lastMs
      const index = isWithin ? (await this.read(segment)).index : [[segment.lastMs, segment.end] as const]
      const [markMs, offset] = index.findLast(([ms]) => ms <= timeMs)!
      const point = { history: this, segment, offset, timeMs: markMs, isCurrent: true, damage: null }
      const { snapshot, pieces } = await this.routeTo(point)
      if (snapshot !== undefined && rival !== undefined)
        return { ...point, damage: this.fork(segment, rival) }
      if (snapshot !== undefined) return timeMs <= segment.lastMs ? point : this.extended(point, timeMs)
      const first = pieces[0]!.segment
      if (needsPredecessor(first, this.holes)) return { ...point, damage: this.missingBefore(first) }
      for (const piece of pieces) baseless.add(piece.segment)
    }
  }

  /** @throws Mistake */
  async pointBefore({ timeline, offset, timeMs }: StoredFlush): Promise<Point> {
    await this.listAround(timeMs)
    const segment = this.timelines.leadingTo(timeline, offset + 1)
    const flush = `the flush at ${timeText(timeMs)}`
    if (segment === undefined) {
      const fate = this.isInHole(timeMs) ? 'was deleted to stay within backup-max-size' : 'is missing'
      const lack = `The segment of the log${this.ofShard} with ${flush} ${fate}`
      throw new Mistake(`${lack}; "holdfast backups" lists what can be restored with --at.`)
    }
    const point = { history: this, segment, offset, timeMs, isCurrent: true, damage: null }
    const { snapshot, pieces } = await this.routeTo(point)
    if (snapshot !== undefined) return point
    if (needsPredecessor(pieces[0]!.segment, this.holes)) throw this.missingBefore(pieces[0]!.segment)
    throw new Mistake(
      `No snapshot${this.ofShard} leads to ${flush}; "holdfast backups" lists what can be restored.`,
    )
  }

  /** From the last snapshot that is not later than `startMs`; if there is none, from the first. */
  async routeTo(point: Point, startMs = Number.POSITIVE_INFINITY): Promise<Route> {
    const pieces: Piece[] = []
    let snapshot: StoredSnapshot | undefined
    let needed: number | undefined
    let piece: Piece | null = { segment: point.segment, until: point.offset }
    while (piece !== null) {
      const { segment, until }: Piece = piece
      const within = snapshotsWithin(segment, this.snapshots).filter(({ offset }) => offset <= until)
      const early = within.findLast(({ timeMs }) => timeMs <= startMs)
      pieces.push(piece)
      if (within.length > 0) [snapshot, needed] = [early ?? within[0], pieces.length]
      if (early !== undefined) break
      piece = await this.pieceBefore(segment)
    }
    return { snapshot, pieces: pieces.slice(0, needed).reverse() }
  }

  private async pieceBefore({ parent, start, isFirst, firstMs }: Segment): Promise<Piece | null> {
    do {
      const segment = this.timelines.leadingTo(parent, start)
      if (segment !== undefined) return { segment, until: start }
    } while (!isFirst && (await this.listBefore(firstMs)))
    return null
  }

  /** Judges whether the end of a segment stands for a later time. */
  private extended(point: Point, timeMs: number): Point {
    const later = this.timelines.after(point.segment)
    const restarts = this.facts.filter(fact => /^(start|gap)$/.test(fact.kind) && fact.timeMs > point.timeMs)
    const isNear = timeMs - point.timeMs <= QUIET_MS
    const following = later.find(({ start }) => start <= point.offset)
    // No mark tells the times of the writes that a server took while its backups were off.
    if (following !== undefined)
      return { ...point, isCurrent: isNear || !restarts.some(fact => fact.timeMs === following.firstMs) }
    if (this.isInHole(timeMs)) return { ...point, isCurrent: false }
    const [next] = later.sort((a, b) => a.start - b.start)
    if (next !== undefined && !next.isFirst) return { ...point, damage: this.missingBefore(next) }
    const mayBeElsewhere = this.isOfSite && !this.timelines.preferred.includes(point.segment.timeline)
    // Where the history breaks off and begins anew, its last writes may not have been archived.
    return { ...point, isCurrent: next === undefined && isNear && restarts.length === 0 && !mayBeElsewhere }
  }

  private isInHole(timeMs: number): boolean {
    return this.holes.some(({ fromMs, untilMs }) => fromMs < timeMs && timeMs < untilMs)
  }

  private fork(...both: Segment[]): Mistake {
    const [older, younger] = both
      .map(({ timeline }) => this.timelines.of(timeline)[0]!)
      .sort((a, b) => a.firstMs - b.firstMs)
    return new Mistake(
      `Two primaries${this.ofShard} were archiving at that time; add --timeline ${older!.timeline} for the ` +
        `earlier one, or --timeline ${younger!.timeline} for the later one.`,
    )
  }

  private lackBefore({ firstMs }: Segment): string {
    return `A segment of the log${this.ofShard} is missing before ${timeText(firstMs)}`
  }

  private missingBefore(segment: Segment): Mistake {
    return new Mistake(`${this.lackBefore(segment)}; "holdfast backups" lists what can still be restored.`)
  }

  private listAround(timeMs: number): Promise<void> {
    const at = this.hours.findLastIndex(hour => hour <= timeMs)
    return this.list(this.hours.slice(Math.max(0, at - 1), at + 2))
  }

  /** Lists one more hour; false if none is left. */
  private async listBefore(timeMs: number): Promise<boolean> {
    const hour = this.hours.findLast(each => each <= timeMs && !this.listed.has(each))
    if (hour !== undefined) await this.list([hour])
    return hour !== undefined
  }

  /** A listing may show a segment that arrives meanwhile and not the one before. The last hour has two. */
  private async list(hours: readonly number[]): Promise<void> {
    const once = async (hour: number) => segmentsIn(await this.store.list(`${this.shard}/log/${hour}/`))
    const settled = async (hour: number): Promise<Segment[]> => {
      const first = await once(hour)
      if (hour !== this.hours.at(-1)) return first
      return (await once(hour)).filter(({ lastMs }) => lastMs <= (first.at(-1)?.lastMs ?? 0))
    }
    const found = await Array.fromAsync(
      readAhead(
        hours.filter(hour => !this.listed.has(hour)),
        settled,
      ),
    )
    for (const hour of hours) this.listed.add(hour)
    this.timelines.add(found.flatMap(([, segments]) => segments))
  }
}
