/**
 * A chunk of the pool (`chunk-pool.ts`): which of its pages are handed out, and which of its units are idle.
 * An idle unit holds nothing, but has been used since it was last returned to the system, so it is resident.
 */
import { CHUNK_PAGES, PAGE_BYTES, PAGE_UNITS, UNIT_BYTES } from './size-classes.ts'

/** One unit more than the pages need, so that these can begin where a page of the system does. */
export const CHUNK_BYTES: number = CHUNK_PAGES * PAGE_BYTES + UNIT_BYTES

export class Chunk {
  readonly memory: ArrayBuffer
  /** The byte of `memory` at which the first page begins. */
  readonly start: number
  /** Numbers of all pages, of free pages and of idle units. */
  readonly pages: number
  free: number
  idleUnits: number
  /** This chunk's part of `ArenaMap.pages`. */
  readonly segments: Int32Array
  /** Whether each page is handed out, and each unit idle. */
  private readonly taken: Buffer
  private readonly idle: Buffer
  /** Where `takeIdle` goes on, so that units which have just become idle are seldom the next to go. */
  private cursor: number

  constructor(pages: number, startOf: (memory: ArrayBuffer) => number) {
    this.memory = new ArrayBuffer(pages * PAGE_BYTES + UNIT_BYTES)
    this.start = startOf(this.memory)
    this.pages = pages
    this.free = pages
    this.idleUnits = 0
    this.segments = new Int32Array(pages)
    this.taken = Buffer.alloc(pages)
    this.idle = Buffer.alloc(pages * PAGE_UNITS)
    this.cursor = 0
  }

  /** The lowest `count` adjacent free pages; returns the first, or -1 when there are none. */
  find(count: number): number {
    const { taken } = this
    for (let first = taken.indexOf(0); first >= 0;) {
      let end = first
      while (end < first + count && taken[end] === 0) end++
      if (end === first + count) return first
      first = taken.indexOf(0, end)
    }
    return -1
  }

  /** Hands out pages, which another thread will know as `segment`. */
  take(page: number, count: number, segment: number): Buffer {
    this.segments[page] = segment
    this.taken.fill(1, page, page + count)
    this.free -= count
    return Buffer.from(this.memory, this.start + page * PAGE_BYTES, count * PAGE_BYTES)
  }

  /** Takes back what `take` returned. */
  give(slice: Uint8Array): void {
    const page = (slice.byteOffset - this.start) / PAGE_BYTES
    const count = slice.length / PAGE_BYTES
    this.segments[page] = 0
    this.taken.fill(0, page, page + count)
    this.free += count
  }

  /** Marks `count` units of a slice, from its unit `from` on, as idle (1) or not; returns the change. */
  markIdle(slice: Uint8Array, from: number, count: number, mark: 0 | 1): number {
    const { idle } = this
    const first = (slice.byteOffset - this.start) / UNIT_BYTES + from
    let change = 0
    for (let unit = first; unit < first + count; unit++) {
      change += mark - idle[unit]!
      idle[unit] = mark
    }
    this.idleUnits += change
    return change
  }

  /** The next idle units in a row, `most` at most, which are then no longer idle; there must be one. */
  takeIdle(most: number): Uint8Array {
    const { idle } = this
    let first = idle.indexOf(1, this.cursor)
    if (first < 0) first = idle.indexOf(1)
    let end = first
    while (end < first + most && idle[end] === 1) idle[end++] = 0
    this.cursor = end
    this.idleUnits -= end - first
    return new Uint8Array(this.memory, this.start + first * UNIT_BYTES, (end - first) * UNIT_BYTES)
  }
}
