/**
 * The arena's address space (`reference.ts`). A segment of 1 MiB is divided into runs of 4 KiB units
 * (`runs.ts`). Blocks over 128 KiB lie in longer segments (`slabs.ts`), so all blocks are accessed in the
 * same way.
 */

import { type Viewed, withView } from '../../shared/bytes/view.ts'
import { ChunkPool } from './chunk-pool.ts'
import { granuleBytes, segmentIndex, unitIndex, unitReference } from './reference.ts'
import { ARENA_FULL, leaves, NoRoom } from './reserve.ts'
import { Runs } from './runs.ts'
import { PAGE_BYTES, RUN_MAX, SEGMENT_BYTES, SEGMENT_UNITS, UNIT_BYTES } from './size-classes.ts'
import { Slabs, slabBytes } from './slabs.ts'

/** Empty segments that are kept in reserve before further ones go back to the pool. */
const SPARE_SEGMENTS = 2
/** The reserve is this share of the segments, but enough for a page of each class several times. */
const RESERVE_SHARE = 1 / 128
const RESERVE_SEGMENTS_MIN = 32
/** With more room than this, no request of 1 GB can exhaust it by its arguments. */
const CROWDED_GRANULES = 2 ** 29
/** Keys, members and their places in indexes are counted in int32s, and each of them has a small block. */
const SMALL_BLOCKS_MAX = 2 ** 31 - 1
/** The room that each further one counts as: what writes estimate for an element. */
const SMALL_BLOCK_ROOM = 128
const MUCH_BYTES = 8 * 2 ** 20

const NO_BYTES = withView(Buffer.alloc(0))
const NO_WORDS = new Int32Array(0)
const NO_DOUBLES = new Float64Array(0)

export class Segments {
  /** The bytes of each segment; index with `segmentIndex(ref)`. */
  readonly bytes: Viewed[]
  /** The DataViews of these bytes. */
  readonly views: DataView[]
  /** The same memory as int32 words. */
  readonly words: Int32Array[]
  /** The same memory as doubles. */
  readonly doubles: Float64Array[]
  /** Bytes of the segments in use, resident or not. */
  reserved: number
  readonly pool: ChunkPool
  /** Called during an allocation that makes `active` exceed `growthMark`; it may not use the arena. */
  onGrowth: () => void
  growthMark: number
  /** Whether the end of the addresses is so near that writes must ask for room. */
  crowded: boolean
  /** Called when that changes, during an allocation; it may not use the arena. */
  onCrowded: () => void
  /** Whether the running work comes from a primary or a file. */
  isAccepted: () => boolean
  /** The bytes that the process may still map; the answer takes time. */
  mappable: () => number
  /** The `end` that `confine` has set. */
  private confinedEnd: number
  /** Number of blocks in all pages, free or not. */
  private smallBlocks: number
  /** What `reserved` should not exceed. */
  private reservedMax: number
  private readonly runs: Runs
  protected readonly slabs: Slabs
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
    this.crowded = false
    this.onCrowded = () => {}
    this.isAccepted = () => false
    this.mappable = () => Number.POSITIVE_INFINITY
    this.confinedEnd = Number.POSITIVE_INFINITY
    this.smallBlocks = 0
    this.reservedMax = Number.POSITIVE_INFINITY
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

  /** Makes the arena smaller: it can grow by so many bytes from now on. */
  confine(bytes: number): void {
    this.confinedEnd = this.end - this.freeNumbers() + Math.floor(bytes / SEGMENT_BYTES)
    this.recount()
  }

  /** The system has only so many bytes for the arena, until the next call. */
  limitMemory(bytes: number): void {
    this.reservedMax = bytes
    this.recount()
  }

  /** Bytes of the reserve (`reserve.ts`). */
  get reserve(): number {
    return Math.max(RESERVE_SEGMENTS_MIN, Math.ceil(this.end * RESERVE_SHARE)) * SEGMENT_BYTES
  }

  /** Bytes of the free addresses that can hold pages. */
  room(): number {
    return this.growable() + this.runs.freePages * PAGE_BYTES
  }

  /**
   * Whether a share of the reserve is left after `bytes` more, of which `whole` need segments of their own.
   * Any write may need a few of these, so those that are known to are refused first.
   */
  fits(share: number, bytes: number, whole = 0): boolean {
    const left = this.reserve * share
    return this.room() >= left + bytes && this.growable() >= (whole > 0 ? left + whole : left / 2)
  }

  /**
   * Whether work that `fits` may begin. Much work also needs buffers beside the arena, which has to share
   * what the process may map. Evicting keys does not help with that.
   */
  grants(share: number, bytes: number, whole = 0): boolean {
    return this.fits(share, bytes, whole) && (bytes < MUCH_BYTES || this.mappable() >= 2 * bytes)
  }

  /** The room that one block takes: a segment at most, unless memory ends before the addresses. */
  roomFor(size: number): number {
    return Number.isFinite(this.reservedMax) ? size : Math.min(size, SEGMENT_BYTES)
  }

  /** The room that a copy of any one block takes. */
  roomForLargest(): number {
    return this.roomFor(Math.max(SEGMENT_BYTES, this.slabs.largest()))
  }

  /** Whether the running work may go on, and take so many bytes. */
  allows(bytes: number): boolean {
    if (bytes < SEGMENT_BYTES && !this.crowded) return true
    const share = this.isAccepted() ? leaves.accepted : leaves.begun
    // The sizes of the blocks are unknown. They may need segments, and leave an eighth of each unused.
    const addresses = (bytes * 8) / 7
    return this.grants(share, addresses, bytes < SEGMENT_BYTES ? 0 : addresses)
  }

  /**
   * Called before a large change, and before each element of a detached value.
   * @throws NoRoom unless the arena `allows` it
   */
  demand(bytes = 0): void {
    if (!this.allows(bytes)) throw new NoRoom(ARENA_FULL)
  }

  /** Bytes of the segments that can be added. */
  private growable(): number {
    const countable = (SMALL_BLOCKS_MAX - this.smallBlocks) * SMALL_BLOCK_ROOM
    return Math.min(this.freeNumbers() * SEGMENT_BYTES, this.reservedMax - this.reserved, countable)
  }

  /** The first segment number that is not available. The reference -1 is reserved to mean an error. */
  private get end(): number {
    return Math.min(this.confinedEnd, segmentIndex(-1))
  }

  protected countSmallBlocks(change: number): void {
    this.smallBlocks += change
    this.recount()
  }

  private freeNumbers(): number {
    return this.end - this.bytes.length + this.emptyNumbers.length
  }

  private recount(): void {
    if (this.crowded === this.growable() < CROWDED_GRANULES * granuleBytes()) return
    this.crowded = !this.crowded
    this.onCrowded()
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
    const segment = segmentIndex(ref)
    const first = unitIndex(ref)
    const isEmpty = this.slabs.give(first, size / UNIT_BYTES)
    this.pool.vacate(this.bytes[segment]!, first % SEGMENT_UNITS, size / UNIT_BYTES)
    if (isEmpty) this.uninstall(segment)
  }

  /** Allocates a run for a page. */
  protected takePage(units: number): number {
    return this.occupy(this.runs.takePage(units) || this.grown().takePage(units), units)
  }

  protected giveRun(ref: number, units: number): void {
    const first = unitIndex(ref)
    this.runs.give(first, units)
    this.pool.vacate(this.bytes[segmentIndex(ref)]!, first % SEGMENT_UNITS, units)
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
    const ref = unitReference(first)
    this.pool.occupy(this.bytes[segmentIndex(ref)]!, first % SEGMENT_UNITS, units)
    if (this.pool.active > this.growthMark) this.onGrowth()
    return ref
  }

  private newNumber(): number {
    const segment = this.bytes.length
    this.bytes.push(NO_BYTES)
    this.views.push(NO_BYTES.view)
    this.words.push(NO_WORDS)
    this.doubles.push(NO_DOUBLES)
    return segment
  }

  /** Creates a segment and returns its number; `shown`: another thread may read it. */
  private install(size: number, shown: boolean): number {
    if (this.freeNumbers() === 0)
      throw new RangeError('the arena is full: the server has no room for this data')
    const segment = this.emptyNumbers.pop() ?? this.newNumber()
    // Buffers instead of plain Uint8Arrays: all byte sources then have one hidden class, and Buffer's fast
    // copies.
    this.lay(segment, withView(this.pool.take(size, shown ? segment : 0)))
    this.reserved += size
    this.recount()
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
    this.recount()
  }
}
