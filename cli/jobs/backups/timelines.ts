/**
 * How the segments of a shard fit together. A failover begins a timeline that branches off the last one.
 * Segments may overlap where the archiver has changed.
 */
import type { Interval } from '../../../server/backup/facts.ts'
import { QUIET_MS, type Segment, type StoredSnapshot } from '../../../server/backup/layout.ts'

/** Timelines that follow each other may seem to overlap this much, by the clocks of their servers. */
const OVERLAP_MS = 2000
const CERTAIN = Number.MAX_SAFE_INTEGER

/** A time in which every mark can be restored. */
export interface Period {
  readonly fromMs: number
  untilMs: number
}

export class Timelines {
  readonly preferred: string[] = []
  /** The segments of each, by their ends. */
  private readonly timelines = new Map<string, Segment[]>()

  add(segments: readonly Segment[]): void {
    for (const [timeline, more] of Map.groupBy(segments, each => each.timeline))
      this.timelines.set(
        timeline,
        more.concat(this.of(timeline)).sort((a, b) => a.end - b.end),
      )
  }

  /** Its earliest segment. Among the histories of several servers, that need not be the first to end. */
  private firstOf(timeline: string): Segment | undefined {
    const segments = this.of(timeline)
    return segments.find(({ parent }) => parent !== timeline) ?? segments[0]
  }

  of(timeline: string): readonly Segment[] {
    return this.timelines.get(timeline) ?? []
  }

  /** A segment that has the byte before this offset. */
  leadingTo(timeline: string, offset: number): Segment | undefined {
    const segments = this.of(timeline)
    let low = 0
    for (let high = segments.length; low < high;) {
      const middle = (low + high) >>> 1
      if (segments[middle]!.end < offset) low = middle + 1
      else high = middle
    }
    while (low < segments.length && segments[low]!.start >= offset) low++
    return segments[low]
  }

  /** Whether the log leads to a mark of that time. */
  hasMarkAt(timeMs: number): boolean {
    const has = ({ firstMs, lastMs }: Segment): boolean => firstMs <= timeMs && timeMs <= lastMs
    return this.timelines.values().some(segments => segments.some(has))
  }

  /** The segments that go on after this one, at once or after a gap. */
  after({ timeline, end }: Segment): Segment[] {
    const later = [...this.timelines.values()].flat()
    return later.filter(each => each.parent === timeline && (each.timeline !== timeline || each.end > end))
  }

  /**
   * The segment with the last mark up to a time. Without quorum writes, a primary that has been replaced may
   * go on for a while. So a `preferred` timeline or its ancestor counts; otherwise the one whose descendants
   * last longest, and of those the youngest. A `rival` has gone on beside it, and may be the right one.
   */
  at(timeMs: number, excluded: ReadonlySet<Segment>): { segment?: Segment; rival?: Segment | undefined } {
    const youngestFirst = this.youngestFirst()
    const reach = new Map(this.preferred.map(timeline => [timeline, CERTAIN]))
    for (const segments of youngestFirst) {
      const { timeline, parent } = this.firstOf(segments[0]!.timeline)!
      const untilMs = Math.max(reach.get(timeline) ?? 0, segments.at(-1)!.lastMs)
      for (const each of [timeline, parent]) reach.set(each, Math.max(reach.get(each) ?? 0, untilMs))
    }
    const reachOf = ({ timeline }: Segment): number => reach.get(timeline)!
    const fits = (segment: Segment): boolean => segment.firstMs <= timeMs && !excluded.has(segment)
    const candidates = youngestFirst.flatMap(segments => segments.findLast(fits) ?? [])
    const [segment, ...others] = candidates.sort((a, b) => reachOf(b) - reachOf(a))
    if (segment === undefined) return {}
    const isRival = (other: Segment): boolean => {
      const [ours, theirs] = [this.of(segment.timeline), this.of(other.timeline)]
      const endMs = theirs.at(-1)!.lastMs
      const sharedMs = Math.min(ours.at(-1)!.lastMs, endMs) - Math.max(ours[0]!.firstMs, theirs[0]!.firstMs)
      return (
        sharedMs > OVERLAP_MS &&
        (reachOf(segment) - endMs < QUIET_MS || other.lastMs - segment.lastMs > QUIET_MS)
      )
    }
    return { segment, rival: reachOf(segment) === CERTAIN ? undefined : others.find(isRival) }
  }

  /**
   * The segments of each timeline. One is younger than its parent even if its first stored mark is earlier:
   * the clocks may differ, or the replaced primary may have begun to archive only after the failover.
   */
  private youngestFirst(): Segment[][] {
    const began = new Map<string, number>()
    const beganMs = (timeline: string): number => {
      const first = this.firstOf(timeline)
      if (first === undefined) return 0
      if (!began.has(timeline)) {
        // We set it before the recursion, because a segment may have its own timeline as the parent.
        began.set(timeline, 0)
        began.set(timeline, Math.max(first.firstMs, beganMs(first.parent) + 1))
      }
      return began.get(timeline)!
    }
    return [...this.timelines].sort(([a], [b]) => beganMs(b) - beganMs(a)).map(([, segments]) => segments)
  }

  /** The segments after that time before which there is none. */
  headsAfter(timeMs: number): Segment[] {
    const later = [...this.timelines.values()].flat().filter(({ firstMs }) => firstMs > timeMs)
    return later.filter(({ parent, start }) => this.leadingTo(parent, start) === undefined)
  }

  /** Whether that was written beside a preferred timeline or its ancestor, by another primary. */
  isRivals({ timeline, timeMs, offset }: Pick<StoredSnapshot, 'timeline' | 'timeMs' | 'offset'>): boolean {
    const covers = (first: Segment | undefined): boolean =>
      first !== undefined &&
      first.firstMs + OVERLAP_MS < timeMs &&
      !(first.parent === timeline && offset < first.start)
    // It ends before that timeline, whose own ancestors are no rivals.
    const lineage = new Set(this.preferred.includes(timeline) ? [] : this.preferred)
    for (const each of lineage) {
      if (covers(this.firstOf(each))) return true
      const parent = this.firstOf(each)?.parent
      if (parent !== undefined && parent !== timeline) lineage.add(parent)
    }
    return false
  }

  /** The periods, in order, and the segments before which one is missing. */
  survey(
    snapshots: readonly StoredSnapshot[],
    holes: readonly Interval[],
  ): { periods: Period[]; orphans: Segment[] } {
    const periodOf = new Map<Segment | undefined, Period | undefined>()
    const orphans: Segment[] = []
    // Retention cuts at a snapshot, where a timeline that runs beside that one's has no mark.
    const cuts = snapshots.filter(({ timeMs }) => holes.some(({ untilMs }) => untilMs === timeMs))
    const isBesideCut = ({ parent, firstMs }: Segment): boolean =>
      cuts.some(
        ({ timeline, timeMs }) =>
          timeline !== parent &&
          Math.abs(firstMs - timeMs) <= QUIET_MS &&
          this.of(timeline).some(({ lastMs }) => lastMs > firstMs),
      )
    for (const segment of [...this.timelines.values()].flat().sort((a, b) => a.start - b.start)) {
      const before = this.leadingTo(segment.parent, segment.start)
      if (before === undefined && needsPredecessor(segment, holes) && !isBesideCut(segment))
        orphans.push(segment)
      let period = periodOf.get(before)
      const [snapshot] = period === undefined ? snapshotsWithin(segment, snapshots) : []
      if (snapshot !== undefined) period = { fromMs: snapshot.timeMs, untilMs: 0 }
      if (period !== undefined) period.untilMs = Math.max(period.untilMs, segment.lastMs)
      periodOf.set(segment, period)
    }
    const all = [...new Set(periodOf.values())].filter(period => period !== undefined)
    const periods: Period[] = []
    // The histories of several servers overlap.
    for (const period of all.sort((a, b) => a.fromMs - b.fromMs)) {
      const last = periods.at(-1)
      if (last === undefined || last.untilMs < period.fromMs) periods.push(period)
      else last.untilMs = Math.max(last.untilMs, period.untilMs)
    }
    return { periods, orphans }
  }
}

export function snapshotsWithin(segment: Segment, snapshots: readonly StoredSnapshot[]): StoredSnapshot[] {
  const { timeline, start, end } = segment
  return snapshots.filter(each => each.timeline === timeline && each.offset >= start && each.offset < end)
}

export function bordersOn({ firstMs, lastMs }: Segment, holes: readonly Interval[]): boolean {
  return holes.some(({ fromMs, untilMs }) => fromMs < lastMs && firstMs <= untilMs)
}

/** `holes` are where retention deletes. */
export function needsPredecessor(segment: Segment, holes: readonly Interval[]): boolean {
  return !segment.isFirst && !bordersOn(segment, holes)
}
