/**
 * What retention keeps, as a pure decision (docs/backups.md, "What is kept"). The unit is a span: a snapshot
 * with the log up to the next one.
 */
import { type Fact, holesIn, type Interval } from './facts.ts'
import type { StoredFlush, StoredRestore, StoredSnapshot } from './layout.ts'

/** The size never takes the last span but one: the last may have no log yet. */
const SPANS_MIN = 2
/** Undo points may take this many times `backup-max-size`, or the largest of them. */
const UNDO_FACTOR = 4

export interface Span extends Interval {
  readonly snapshot: StoredSnapshot
  /** Counted only where there is a limit. */
  bytes: number
}

export interface Limits {
  readonly nowMs: number
  readonly retentionMs: number
  readonly intervalMs: number
  /** 0 for none. It takes no snapshot from `neededMs` on. */
  readonly bytesMax: number
  readonly neededMs: number
  /** With quorum writes no other server can be a primary, and archive beside us. */
  readonly isSole: boolean
}

/** Each in the order of time. */
export interface Events {
  readonly flushes: readonly StoredFlush[]
  readonly restores: readonly StoredRestore[]
  readonly facts: readonly Fact[]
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

export function spansOf(snapshots: readonly StoredSnapshot[], facts: readonly Fact[]): Span[] {
  const holes = holesIn(facts)
  return snapshots.map((snapshot, at) => {
    const { timeMs: fromMs } = snapshot
    const ends = holes.map(hole => hole.fromMs).filter(ms => ms > fromMs)
    const next = snapshots[at + 1]
    return { snapshot, fromMs, untilMs: next ? Math.min(next.timeMs, ...ends) : Infinity, bytes: 0 }
  })
}

/** At most two intervals past `earlierMs`: one step of the clock, or a long stop, ends no history. */
export function trustedNow({ nowMs, intervalMs }: Limits, earlierMs: number): number {
  return Math.min(nowMs, earlierMs + 2 * intervalMs)
}

/**
 * Takes each of `wanted` in turn if the bound on undo points has room for it, so at least the first four; and
 * then each of `optional`, which do not raise the bound.
 */
export function withinBound<T extends { readonly bytes: number }>(
  bytesMax: number,
  wanted: readonly T[],
  optional: readonly T[] = [],
): Set<T> {
  const taken = new Set<T>()
  let used = 0
  const take = (all: readonly T[], bound: number): void => {
    for (const each of all) {
      if (taken.has(each) || used + each.bytes > bound) continue
      taken.add(each)
      used += each.bytes
    }
  }
  take(wanted, UNDO_FACTOR * wanted.reduce((most, { bytes }) => Math.max(most, bytes), bytesMax))
  take(optional, UNDO_FACTOR * bytesMax)
  return taken
}

export function plan(spans: readonly Span[], events: Events, limits: Limits): Plan {
  const { bytesMax, intervalMs, isSole, neededMs, retentionMs } = limits
  if (spans.length < SPANS_MIN) return { kept: spans, abandoned: [] }
  const cutoffMs = trustedNow(limits, spans.at(-2)!.fromMs) - retentionMs
  // The last snapshot before the cutoff may be that of a server which was a primary for a moment. The one
  // that the real history needs there is at most an interval older.
  const young = spans.filter(({ untilMs }) => untilMs > cutoffMs - (isSole ? 0 : intervalMs))
  const window = [...young]
  let bytes = window.reduce((sum, span) => sum + span.bytes, 0)
  while (bytes > bytesMax && window.length > SPANS_MIN && window[0]!.fromMs < neededMs)
    bytes -= window.shift()!.bytes
  const { points, restarts } = undoPoints(spans, events, cutoffMs, isSole)
  // Whoever restores is looking for a moment, and the first try may be wrong.
  const searched = young.filter(({ fromMs }) => fromMs <= (events.restores.at(-1)?.timeMs ?? 0))
  const isOutside = (span: Span): boolean => span.fromMs < window[0]!.fromMs
  const wanted = [...new Set(points)].filter(isOutside)
  const pinned = withinBound(bytesMax, wanted, [...searched, ...restarts].filter(isOutside))
  return {
    kept: spans.filter(span => !isOutside(span) || pinned.has(span)),
    abandoned: wanted.filter(span => !pinned.has(span)),
  }
}

/** The most needed first. `restarts` are the states before starts that seem to have lost nothing. */
function undoPoints(
  spans: readonly Span[],
  { facts, flushes, restores }: Events,
  cutoffMs: number,
  isSole: boolean,
): { points: Span[]; restarts: Span[] } {
  const isRecent = ({ timeMs }: Instant): boolean => timeMs > cutoffMs
  const at = (instant: Instant | undefined): Span[] => (instant ? spansFor(instant, spans, isSole) : [])
  const starts = facts.filter(fact => fact.kind === 'start' && isRecent(fact))
  const emptied = starts.flatMap(({ timeMs, value }) => {
    const keys = at({ timeMs })[0]?.snapshot.keys
    return keys !== undefined && Number(value) <= keys / 2 ? [{ timeMs, keys }] : []
  })
  const losses = [...flushes.filter(isRecent), ...emptied].sort((a, b) => a.timeMs - b.timeMs)
  const greatest = losses.reduce((most, loss) => (loss.keys > most!.keys ? loss : most), losses[0])
  const ofRestores = restores.filter(isRecent).flatMap(each => [each, { timeMs: each.sourceMs }])
  const urgent = [losses.at(-1), greatest, ...ofRestores.slice(-2)].map(at)
  // After a mistake, the attempts to mend it are worth less than the state before it.
  const oldestFirst = [...losses, ...ofRestores].flatMap(at).sort((a, b) => a.fromMs - b.fromMs)
  return {
    points: [...urgent.flatMap(each => each.slice(0, 1)), ...urgent.flat(), ...oldestFirst],
    restarts: starts.flatMap(at),
  }
}

/** The span from which that state is rebuilt; and the one before, if the snapshot may be a rival's. */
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
  const isCertain = isSole || span.snapshot.timeline === (timeline ?? before?.snapshot.timeline)
  return isCertain || before?.untilMs !== span.fromMs ? [span] : [span, before]
}
