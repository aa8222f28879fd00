/**
 * The arena's address space. A reference is an int32, the number of an 8-byte granule (32 GiB in all);
 * segment = ref >>> SEGMENT_SHIFT. A segment of 1 MiB is divided into runs of 4 KiB units (`runs.ts`). Blocks
 * over 128 KiB lie in longer segments (`slabs.ts`), so all blocks are accessed in the same way.
 */

import { type Viewed, withView } from '../../shared/bytes/view.ts'
import { ChunkPool } from './chunk-pool.ts'
import { Runs } from './runs.ts'
import { RUN_MAX, SEGMENT_BYTES, SEGMENT_UNITS, UNIT_BYTES } from './size-classes.ts'
import { Slabs, slabBytes } from './slabs.ts'

export const SEGMENT_SHIFT = 17
export const SEGMENT_MASK = (1 << SEGMENT_SHIFT) - 1
/** The number of a unit is a reference shifted by this. */
export const UNIT_SHIFT = 9
/** One less than possible: the reference -1 is reserved to mean an error. */
export const SEGMENTS_MAX: number = (1 << (32 - SEGMENT_SHIFT)) - 1
/** Empty segments that are kept in reserve before further ones go back to the pool. */
const SPARE_SEGMENTS = 2

const NO_BYTES = withView(Buffer.alloc(0))
const NO_WORDS = new Int32Array(0)
const NO_DOUBLES = new Float64Array(0)

export class Segments {
  /** The bytes of each segment; index with `ref >>> SEGMENT_SHIFT`. */
  readonly bytes: Viewed[]
  /** The DataViews of these bytes. */
  readonly views: DataView[]
  /** The same memory as int32 words. */
  readonly words: Int32Array[]
  /** The same memory as doubles, one per granule. */
  readonly doubles: Float64Array[]
  /** Bytes of the segments in use, resident or not. */
  reserved: number
  readonly pool: ChunkPool
  /** Called during an allocation that makes `active` exceed `growthMark`; it may not use the arena. */
  onGrowth: () => void
  growthMark: number
  private readonly runs: Runs
  private readonly slabs: Slabs
  private readonly emptyNumbers: number[]

  constructor() {
    // Segment 0 would contain the null reference, so it has no memory.
    this.bytes = [NO_BYTES]
    this.views = [NO_BYTES.view]
    this.words = [NO_WORDS]
    this.doubles = [NO_DOUBLES]
    this.reserved = 0
    this.pool = new ChunkPool()
    this.onGrowth = () => {}
    this.growthMark = Number.POSITIVE_INFINITY
    this.runs = new Runs()
    this.slabs = new Slabs()
    this.emptyNumbers = []
  }

  /** Bytes of all pages and large blocks. */
  active(): number {
    return this.pool.active
  }

  /** These bytes, and those that are free but have not returned to the system. */
  resident(): number {
    return this.pool.active + this.pool.idle
  }

  /** Maps the memory of a segment of another thread's arena to the same segment here, read-only. */
  show(segment: number, bytes: Buffer): void {
    while (this.bytes.length <= segment) this.newNumber()
    this.lay(segment, withView(bytes))
  }

  /** Allocates a large block; `size` is a result of `largeSize`. */
  protected takeLarge(size: number): number {
    const units = size / UNIT_BYTES
    const { runs, slabs } = this
    if (size <= RUN_MAX) return this.occupy(runs.take(units) || this.grown().take(units), units)
    return this.occupy(slabs.take(units) || slabs.add(this.install(slabBytes(units), false), units), units)
  }

  protected giveLarge(ref: number, size: number): void {
    if (size <= RUN_MAX) {
      this.giveRun(ref, size / UNIT_BYTES)
      return
    }
    const segment = ref >>> SEGMENT_SHIFT
    const first = ref >>> UNIT_SHIFT
    const isEmpty = this.slabs.give(first, size / UNIT_BYTES)
    this.pool.vacate(this.bytes[segment]!, first % SEGMENT_UNITS, size / UNIT_BYTES)
    if (isEmpty) this.uninstall(segment)
  }

  /** Allocates a run for a page. */
  protected takePage(units: number): number {
    return this.occupy(this.runs.takePage(units) || this.grown().takePage(units), units)
  }

  protected giveRun(ref: number, units: number): void {
    const first = ref >>> UNIT_SHIFT
    this.runs.give(first, units)
    this.pool.vacate(this.bytes[ref >>> SEGMENT_SHIFT]!, first % SEGMENT_UNITS, units)
    this.keepEmpty(SPARE_SEGMENTS)
  }

  /** Gives all but `count` of the empty segments back to the pool. */
  protected keepEmpty(count: number): void {
    while (this.runs.emptySegments > count) this.uninstall(this.runs.removeSegment())
  }

  /** The runs, with one more segment. */
  private grown(): Runs {
    this.runs.addSegment(this.install(SEGMENT_BYTES, true))
    return this.runs
  }

  /** Returns the reference of the first unit. */
  private occupy(first: number, units: number): number {
    const ref = first << UNIT_SHIFT
    this.pool.occupy(this.bytes[ref >>> SEGMENT_SHIFT]!, first % SEGMENT_UNITS, units)
    if (this.pool.active > this.growthMark) this.onGrowth()
    return ref
  }

  private newNumber(): number {
    const segment = this.bytes.length
    if (segment >= SEGMENTS_MAX) throw new RangeError('the arena is full: 32 GiB of references are in use')
    this.bytes.push(NO_BYTES)
    this.views.push(NO_BYTES.view)
    this.words.push(NO_WORDS)
    this.doubles.push(NO_DOUBLES)
    return segment
  }

  /** Creates a segment and returns its number; `shown`: another thread may read it. */
  private install(size: number, shown: boolean): number {
    const segment = this.emptyNumbers.pop() ?? this.newNumber()
    // Buffers instead of plain Uint8Arrays: all byte sources then have one hidden class, and Buffer's fast
    // copies.
    this.lay(segment, withView(this.pool.take(size, shown ? segment : 0)))
    this.reserved += size
    return segment
  }

  private lay(segment: number, bytes: Buffer & { view: DataView }): void {
    this.bytes[segment] = bytes
    this.views[segment] = bytes.view
    this.words[segment] = new Int32Array(bytes.buffer, bytes.byteOffset, bytes.length >>> 2)
    this.doubles[segment] = new Float64Array(bytes.buffer, bytes.byteOffset, bytes.length >>> 3)
  }

  private uninstall(segment: number): void {
    const bytes = this.bytes[segment]!
    this.reserved -= bytes.length
    this.bytes[segment] = NO_BYTES
    this.views[segment] = NO_BYTES.view
    this.words[segment] = NO_WORDS
    this.doubles[segment] = NO_DOUBLES
    this.emptyNumbers.push(segment)
    this.pool.give(bytes)
  }
}
