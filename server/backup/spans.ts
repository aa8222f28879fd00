/**
 * What retention keeps, as a pure decision (docs/backups.md, "What is kept"). The unit is a *span*: a
 * snapshot with the log up to the next one. The *window* is the latest spans, as far as age and size allow.
 * An *undo point* is an older span that is kept because it has the state just before a flush, a restore or a
 * loss of keys. One size limit holds for both.
 */
import { type Fact, holesIn, type Interval } from './facts.ts'
import { HOUR_MS, QUIET_MS, type StoredFlush, type StoredRestore, type StoredSnapshot } from './layout.ts'

/** The size limit always leaves so many spans, because the last one may have no log yet. */
const SPANS_MIN = 2
/** The window gets this share of the size limit before the less urgent undo points get any. */
const WINDOW_SHARE = 1 / 2
/** Restores that follow each other within this time count as attempts to mend one mistake. */
const SERIES_MS = HOUR_MS
/** The time that an operator has to correct a clock that has leapt, unless the retention is shorter. */
const LEAP_GRACE_MS = 24 * HOUR_MS

export interface Span extends Interval {
  readonly snapshot: StoredSnapshot
  /** Counted only where there is a limit. */
  bytes: number
}

export interface Limits {
  readonly nowMs: number
  readonly retentionMs: number
  readonly intervalMs: number
  /** 0 for none. */
  readonly bytesMax: number
  /** What the archiver may add before it prunes again. It counts against `bytesMax`. */
  readonly growthBytes: number
  /** So much must be deleted for the data files on the same disk, even if that takes undo points. */
  readonly lackBytes?: number
  /** The time of the snapshot that the archiver's log follows, or now. */
  readonly currentMs: number
  /** True with quorum writes, where no second primary can archive beside us. */
  readonly isSole: boolean
}

/** Each list is in the order of time. */
export interface Events {
  readonly flushes: readonly StoredFlush[]
  readonly restores: readonly StoredRestore[]
  readonly facts: readonly Fact[]
  /**
   * The events of the cluster's other shards, in any order. A moment can be restored only if all shards have
   * it.
   */
  readonly peers: { readonly flushes: readonly Loss[]; readonly starts: readonly Fact[] }
}

export interface Plan {
  readonly kept: readonly Span[]
  /** Undo points for which there is no room. */
  readonly abandoned: readonly Span[]
}

interface Instant {
  readonly timeMs: number
  readonly timeline?: string
  readonly offset?: number
}

export interface Loss extends Instant {
  readonly keys: number
}

export function spansOf(snapshots: readonly StoredSnapshot[], facts: readonly Fact[]): Span[] {
  const holes = holesIn(facts)
  return snapshots.map((snapshot, at) => {
    const { timeMs: fromMs } = snapshot
    const ends = holes.map(hole => hole.fromMs).filter(ms => ms > fromMs)
    const next = snapshots[at + 1]
    return { snapshot, fromMs, untilMs: next ? Math.min(next.timeMs, ...ends) : Infinity, bytes: 0 }
  })
}

/**
 * A span that has ended lately and is longer than the retention: the clock has leapt, or the servers were
 * down.
 */
function leapIn(spans: readonly Span[], { nowMs, intervalMs, retentionMs }: Limits): Span | undefined {
  const usualMs = Math.max(retentionMs, 2 * (intervalMs + QUIET_MS))
  const sinceMs = nowMs - Math.min(retentionMs, LEAP_GRACE_MS)
  return spans.slice(0, -1).findLast(({ fromMs, untilMs }) => untilMs - fromMs > usualMs && untilMs > sinceMs)
}

/**
 * The time by which backups expire. It is at most two snapshot intervals after an earlier snapshot. Otherwise
 * a clock that leaps forward would make the whole history expire at once.
 */
export function trustedNow(spans: readonly Span[], limits: Limits, beganMs = 0): number {
  const earlierMs = (leapIn(spans, limits) ?? spans.at(-2))?.fromMs ?? beganMs
  return Math.min(limits.nowMs, earlierMs + 2 * limits.intervalMs)
}

export function bytesOf(all: Iterable<{ readonly bytes: number }>): number {
  return Iterator.from(all).reduce((sum, { bytes }) => sum + bytes, 0)
}

/** Adds each of `wanted` in turn, if the sum of the sizes then stays within `bytesMax`. */
export function addWithin<T extends { readonly bytes: number }>(
  kept: Set<T>,
  wanted: readonly T[],
  bytesMax: number,
): void {
  let used = bytesOf(kept)
  for (const each of wanted) {
    if (kept.has(each) || used + each.bytes > bytesMax) continue
    kept.add(each)
    used += each.bytes
  }
}

export function plan(spans: readonly Span[], events: Events, limits: Limits): Plan {
  const { bytesMax, currentMs, growthBytes, intervalMs, isSole, lackBytes = 0, nowMs, retentionMs } = limits
  if (spans.length < SPANS_MIN) return { kept: spans, abandoned: [] }
  const cutoffMs = trustedNow(spans, limits) - retentionMs
  // Without quorum writes, the last snapshot before the cutoff may come from a server that was a second
  // primary for a moment. The snapshot that the real history needs is at most one interval older, so we keep
  // that much more.
  const young = spans.filter(({ untilMs }) => untilMs > cutoffMs - (isSole ? 0 : intervalMs))
  // Spans that a wrong clock has dated in the future are kept, but do not count against the size limit.
  const window = young.filter(({ fromMs }) => fromMs <= nowMs).reverse()
  const { greatest, urgent, others, restarts } = undoPoints(spans, events, cutoffMs, isSole)
  const kept = new Set(window.filter(({ fromMs }, at) => at === 0 || fromMs >= currentMs))
  const onDisk = bytesOf(spans) - lackBytes
  // No limit but the disk deletes these: it would make the mistake final for which the backups are there.
  addWithin(kept, [...greatest, ...window.slice(0, SPANS_MIN)], onDisk)
  const room = Math.min(onDisk, bytesMax > 0 ? bytesMax - growthBytes : Infinity)
  const widen = (bytes: number): void => {
    for (const span of window) {
      addWithin(kept, [span], bytes)
      if (!kept.has(span)) return
    }
  }
  addWithin(kept, urgent, room)
  widen(Math.min(room, bytesOf(kept) + WINDOW_SHARE * room))
  // An operator's first restore may pick the wrong moment. So the spans before it stay too, if there is room.
  const searched = window.filter(({ fromMs }) => fromMs <= (events.restores.at(-1)?.timeMs ?? 0))
  addWithin(kept, [...others, ...searched, ...restarts], room)
  widen(room)
  const leap = leapIn(spans, limits)
  return {
    kept: spans.filter(
      span => kept.has(span) || span === leap || span === spans.at(-1) || span.fromMs > nowMs,
    ),
    abandoned: [...new Set([...urgent, ...others])].filter(span => !kept.has(span)),
  }
}

/**
 * The undo points, each list with the most needed first. `greatest` undoes the loss of the most keys.
 * `restarts` are the spans before restarts that seem to have lost none.
 */
function undoPoints(
  spans: readonly Span[],
  { facts, flushes, restores, peers }: Events,
  cutoffMs: number,
  isSole: boolean,
): { greatest: Span[]; urgent: Span[]; others: Span[]; restarts: Span[] } {
  const isRecent = ({ timeMs }: Instant): boolean => timeMs > cutoffMs
  const isLoss = (flush: Loss): boolean => flush.keys > 0 && isRecent(flush)
  const at = (instant: Instant | undefined): Span[] => (instant ? spansFor(instant, spans, isSole) : [])
  const starts = facts.filter(fact => fact.kind === 'start' && isRecent(fact))
  const emptied = starts.flatMap(({ timeMs, value }) => {
    const keys = at({ timeMs })[0]?.snapshot.keys
    return keys !== undefined && Number(value) <= keys / 2 ? [{ timeMs, keys }] : []
  })
  const losses: Loss[] = [...flushes.filter(isLoss), ...emptied].sort(oldestFirst)
  const shared = peers.flushes.filter(isLoss).sort(oldestFirst)
  // A repeated attempt of one restore needs no undo point: it overwrites only what the first attempt wrote.
  const begun = restores
    .filter((each, n) => isRecent(each) && each.id !== restores[n - 1]?.id)
    .map(each => ({ ...each, keys: at(each)[0]?.snapshot.keys ?? 0 }))
  const sources = begun.map(({ sourceMs }) => ({ timeMs: sourceMs }))
  const greatest = losses.toReversed().sort(greatestFirst)[0] ?? shared.toReversed().sort(greatestFirst)[0]
  const urgent = [
    losses.at(-1),
    begun.findLast(({ timeMs }, n) => timeMs - (begun[n - 1]?.timeMs ?? 0) > SERIES_MS),
    begun.at(-1),
    sources.at(-1),
    // The oldest loss counts even if it is small: few keys may be precious, and later losses often follow
    // from it.
    losses[0],
    shared.at(-1),
    shared.toSorted(greatestFirst)[0],
  ].map(at)
  const others = [...[...losses, ...begun, ...shared].sort(greatestFirst), ...sources]
  // Another shard has stopped some time before its restart, so `restarts` also gets the span before that one.
  const ofPeers = peers.starts.filter(isRecent).flatMap(at)
  return {
    greatest: at(greatest ?? begun.at(-1)),
    urgent: [...urgent.flatMap(each => each.slice(0, 1)), ...urgent.flat()],
    others: others.flatMap(at),
    restarts: [...starts.flatMap(at), ...ofPeers.flatMap(span => [span, ...at({ timeMs: span.fromMs - 1 })])],
  }
}

function oldestFirst(a: Instant, b: Instant): number {
  return a.timeMs - b.timeMs
}

function greatestFirst(a: Loss, b: Loss): number {
  return b.keys - a.keys
}

/**
 * The spans that a restore of that instant needs. If the nearest snapshot may come from a second primary, the
 * spans back to a trustworthy one are included.
 */
function spansFor(
  { timeMs, timeline, offset = 0 }: Instant,
  spans: readonly Span[],
  isSole: boolean,
): Span[] {
  const at = spans.findLastIndex(({ snapshot }) =>
    snapshot.timeline === timeline ? snapshot.offset <= offset : snapshot.timeMs <= timeMs,
  )
  const [before, span] = [spans[at - 1], spans[at]]
  if (span === undefined || span.untilMs < timeMs) return []
  const own = spans.findLastIndex(({ snapshot }, n) => n <= at && snapshot.timeline === timeline)
  if (own >= 0) return spans.slice(own, at + 1)
  const isCertain = isSole || span.snapshot.timeline === (timeline ?? before?.snapshot.timeline)
  return isCertain || before?.untilMs !== span.fromMs ? [span] : [span, before]
}
