/**
 * Divides segments into runs of units. Free runs are kept in lists by length, and a request takes the
 * shortest that fits; a run that is given back joins its free neighbours in the same segment. Units are
 * numbered through all segments. Only numbers are kept here, so free memory is never touched.
 */
import { assert } from '../../shared/bytes/assert.ts'
import { PAGE_UNITS, SEGMENT_UNITS } from './size-classes.ts'
import { widened } from './widened.ts'

/** Two lists for each length: the second has the runs that contain a whole page. */
const LISTS = 2 * (SEGMENT_UNITS + 1)
/** The list of segments that are completely free. */
const EMPTY = LISTS - 1

function pageFrom(unit: number): number {
  return (unit + PAGE_UNITS - 1) & -PAGE_UNITS
}

function listOf(first: number, length: number): number {
  return 2 * length + (pageFrom(first) + PAGE_UNITS <= first + length ? 1 : 0)
}

function wholePages(first: number, length: number): number {
  return Math.max(0, Math.floor((first + length - pageFrom(first)) / PAGE_UNITS))
}

export class Runs {
  /** Number of whole pages in all free runs. */
  freePages: number
  /** Number of segments that are completely free. */
  emptySegments: number
  /** A free run's length at its first and its last unit; a taken run's, negated, at its first; else 0. */
  private lengths: Int16Array
  /** The links of free runs, at their first units; 0 for none, since there is no segment 0. */
  private next: Int32Array
  private previous: Int32Array
  private readonly heads: Int32Array

  constructor() {
    this.freePages = 0
    this.emptySegments = 0
    this.lengths = new Int16Array(0)
    this.next = new Int32Array(0)
    this.previous = new Int32Array(0)
    this.heads = new Int32Array(LISTS)
  }

  /** Adds a segment whose units are all free. */
  addSegment(segment: number): void {
    const end = (segment + 1) * SEGMENT_UNITS
    this.lengths = widened(this.lengths, end)
    this.next = widened(this.next, end)
    this.previous = widened(this.previous, end)
    this.link(segment * SEGMENT_UNITS, SEGMENT_UNITS)
  }

  /** Removes a segment that is completely free, and returns it; there must be one. */
  removeSegment(): number {
    const first = this.heads[EMPTY]!
    this.unlink(first)
    return first / SEGMENT_UNITS
  }

  /** Takes `count` units; returns the first, 0 when there is no such run. */
  take(count: number): number {
    for (let list = 2 * count; list < LISTS; list++) {
      const free = this.heads[list]!
      if (free !== 0) return this.cut(free, free, count)
    }
    return 0
  }

  /** `take` for at most a page's units, which begin where a page does. */
  takePage(count: number): number {
    for (let list = 2 * PAGE_UNITS + 1; list < LISTS; list += 2) {
      const free = this.heads[list]!
      if (free !== 0) return this.cut(free, pageFrom(free), count)
    }
    return 0
  }

  /** Takes back the `count` units that were taken from `first` on. */
  give(first: number, count: number): void {
    const { lengths } = this
    assert(lengths[first] === -count, 'a run is freed at its start, with its own size')
    lengths[first] = 0
    let from = first
    let end = first + count
    if (from % SEGMENT_UNITS !== 0 && lengths[from - 1]! > 0) {
      from -= lengths[from - 1]!
      this.unlink(from)
    }
    if (end % SEGMENT_UNITS !== 0 && lengths[end]! > 0) end += this.unlink(end)
    this.link(from, end - from)
  }

  /** Takes `count` units from `first` on out of the free run that begins at `free`. */
  private cut(free: number, first: number, count: number): number {
    const end = free + this.unlink(free)
    if (free < first) this.link(free, first - free)
    if (first + count < end) this.link(first + count, end - first - count)
    this.lengths[first] = -count
    return first
  }

  private link(first: number, length: number): void {
    const list = listOf(first, length)
    const head = this.heads[list]!
    this.lengths[first] = length
    this.lengths[first + length - 1] = length
    this.next[first] = head
    this.previous[first] = 0
    if (head !== 0) this.previous[head] = first
    this.heads[list] = first
    this.freePages += wholePages(first, length)
    if (list === EMPTY) this.emptySegments++
  }

  /** Returns the length of the run. */
  private unlink(first: number): number {
    const length = this.lengths[first]!
    const list = listOf(first, length)
    const next = this.next[first]!
    const previous = this.previous[first]!
    this.lengths[first] = 0
    this.lengths[first + length - 1] = 0
    if (previous !== 0) this.next[previous] = next
    else this.heads[list] = next
    if (next !== 0) this.previous[next] = previous
    this.freePages -= wholePages(first, length)
    if (list === EMPTY) this.emptySegments--
    return length
  }
}
