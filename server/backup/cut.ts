/** Cuts the log into segments, each from one mark to a later one (`layout.ts`). */
import type { Flush, Restore } from '../log/backup-notes.ts'
import { flushName, hourOf, restoreName, type Segment, type SegmentIndex } from './layout.ts'

/** A segment ends at the first mark after this many bytes. They are copied in one step. */
export const SEGMENT_BYTES: number = 16 * 2 ** 20
/**
 * At most so many flushes are listed. Each costs a request to the store, and some applications flush
 * constantly.
 */
const FLUSHES_PER_SECOND = 8

export interface SegmentMark {
  readonly timeMs: number
  readonly timeline: string
  /** The offset just after the mark. */
  readonly offset: number
}

/** An event has no timeline until the next mark gives it one. */
export type LogEvent = (Flush | Restore) & { timeline: string }

export interface Cut {
  readonly segment: Segment
  readonly content: Uint8Array
  /** The part of `content` that is for the segment's log. */
  readonly log: Uint8Array
  /** The names of the objects for its flushes and restores. */
  readonly events: readonly string[]
}

function isListed({ timeMs }: Flush, index: number, all: readonly Flush[]): boolean {
  return index === all.length - 1 || timeMs - (all[index - FLUSHES_PER_SECOND]?.timeMs ?? 0) >= 1000
}

/** The next segment, whose `log` the caller fills. There must be a mark at `start`, and one at `limit`. */
export function cutSegment(
  marks: readonly SegmentMark[],
  allEvents: readonly LogEvent[],
  start: number,
  limit: number,
  isFirst: boolean,
): Cut {
  const from = marks.findIndex(mark => mark.offset > start)
  const { timeline, timeMs: firstMs } = marks[from]!
  const belongs = (mark: SegmentMark | undefined): boolean =>
    mark?.timeline === timeline && mark.offset <= limit && hourOf(mark.timeMs) === hourOf(firstMs)
  let to = from
  while (belongs(marks[to + 1]) && marks[to]!.offset - start < SEGMENT_BYTES) to++
  const { offset: end, timeMs: lastMs } = marks[to]!
  const index: SegmentIndex = marks.slice(from, to + 1).map(mark => [mark.timeMs, mark.offset])
  const parent = marks[from - 1]!.timeline
  const head = `${JSON.stringify(index)}\n`
  const content = Buffer.allocUnsafeSlow(head.length + end - start)
  const events = allEvents.filter(({ offset }) => (isFirst || offset >= start) && offset < end)
  const flushes = events.filter(event => event.kind === 'flush').filter(isListed)
  return {
    segment: { firstMs, lastMs, timeline, start, end, parent, isFirst },
    content,
    log: content.subarray(content.write(head)),
    events: [...flushes.map(flushName), ...events.filter(event => event.kind === 'restore').map(restoreName)],
  }
}
