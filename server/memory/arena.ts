/**
 * The arena holds keys and values outside the JavaScript heap, so that garbage collection does not become
 * slower with more data (docs/memory.md). Small blocks lie in pages of up to 64 KiB. A page serves one size
 * class from its own free list; when its last block is freed, its memory is free for any use, so no class can
 * hoard what another needs. Larger blocks are runs of whole units (`segments.ts`), whose memory can return to
 * the system wherever they lie.
 *
 * A page with few blocks is evacuated: it serves no allocations, while the owners of its blocks move them to
 * other pages (`mover.ts`). Departs from jemalloc, which Redis uses: no threads, exact accounting.
 */

import { assert } from '../../shared/bytes/assert.ts'
import type { ArenaMap } from './arena-map.ts'
import { advanced, pageIndex, segmentIndex, unitIndex, unitReference, wordIndex } from './reference.ts'
import { leaves } from './reserve.ts'
import { Segments } from './segments.ts'
import {
  blockSize,
  CLASS_COUNT,
  classBlocks,
  classOf,
  classSize,
  classUnits,
  largeSize,
  PAGE_UNITS,
  SMALL_MAX,
  UNIT_BYTES,
} from './size-classes.ts'
import { Walks } from './walks.ts'
import { widened } from './widened.ts'

/** The class of a page that has been freed. */
const NO_CLASS = 0xff

export class Arena extends Segments {
  /** Bytes of all allocated blocks: what maxmemory is compared with. */
  used: number
  /** Bytes of the pages that are being evacuated and still hold blocks. */
  evacuating: number
  /** Walks that read structures while they change. */
  readonly walks: Walks
  /**
   * Freed blocks that another thread may still read, reference and size in turn; null while no thread does.
   */
  private retired: number[] | null
  /** Bytes of the large blocks, and of all blocks of the pages, free or not. */
  private laidOut: number
  private pageClass: Uint8Array
  private pageUsed: Uint16Array
  private pageFree: Int32Array
  /** Number of blocks at the page's end that were never allocated. */
  private pageFresh: Uint16Array
  private pageNext: Int32Array
  private pagePrevious: Int32Array
  /** Whether each page is being evacuated; it is then in no list. */
  private pageLeft: Uint8Array
  /** Whether `markOwner` was called for any block of each page. */
  private pageOwns: Uint8Array
  /** The pages chosen for evacuation, including those that have become empty since. */
  private readonly chosen: number[]
  /** Per class: the first page with free blocks, -1 for none; and the number of free blocks in all pages. */
  private readonly heads: Int32Array
  private readonly holes: Float64Array

  constructor() {
    super()
    this.used = 0
    this.evacuating = 0
    this.walks = new Walks(bytes => !this.crowded || this.grants(leaves.begun, this.roomFor(bytes)))
    this.retired = null
    this.laidOut = 0
    const pages = 1024
    this.pageClass = new Uint8Array(pages)
    this.pageUsed = new Uint16Array(pages)
    this.pageFree = new Int32Array(pages)
    this.pageFresh = new Uint16Array(pages)
    this.pageNext = new Int32Array(pages)
    this.pagePrevious = new Int32Array(pages)
    this.pageLeft = new Uint8Array(pages)
    this.pageOwns = new Uint8Array(pages)
    this.chosen = []
    this.heads = new Int32Array(CLASS_COUNT).fill(-1)
    this.holes = new Float64Array(CLASS_COUNT)
  }

  /** Allocates a block of at least `size` bytes with undefined contents; its reference is never 0. */
  alloc(size: number): number {
    if (size > SMALL_MAX) return this.allocLarge(largeSize(size))
    const c = classOf(size)
    let page = this.heads[c]!
    if (page < 0) page = this.newPage(c)
    this.used += classSize[c]!
    this.holes[c]!--
    let ref = this.pageFree[page]!
    if (ref !== 0) this.pageFree[page] = this.words[segmentIndex(ref)]![wordIndex(ref)]!
    else {
      const before = classBlocks[c]! - this.pageFresh[page]!--
      ref = advanced(unitReference(page * PAGE_UNITS), before * classSize[c]!)
    }
    if (++this.pageUsed[page]! === classBlocks[c]) this.unlink(page, c)
    return ref
  }

  /** Frees a block. `size` may be any size with the same `goodSize`, such as the size last requested. */
  free(ref: number, size: number): void {
    if (size > SMALL_MAX) {
      this.freeLarge(ref, largeSize(size))
      return
    }
    const page = pageIndex(ref)
    const c = classOf(size)
    assert(this.pageClass[page] === c, 'a block is freed with its own size')
    this.used -= classSize[c]!
    this.holes[c]!++
    this.words[segmentIndex(ref)]![wordIndex(ref)] = this.pageFree[page]!
    this.pageFree[page] = ref
    const used = this.pageUsed[page]!--
    if (used === classBlocks[c]) this.link(page, c)
    else if (used === 1) this.emptied(page, c)
  }

  /** `free` for a block that another thread may be reading: its memory stays unchanged until `endReading`. */
  retire(ref: number, size: number): void {
    if (this.retired === null) {
      this.free(ref, size)
      return
    }
    this.retired.push(ref, size)
    this.walks.keptBytes += size
  }

  /** Another thread is about to read the current contents; `ArenaMap` tells it where they are. */
  beginReading(): ArenaMap {
    this.retired = []
    return this.pool.beginReading()
  }

  endReading(): void {
    const retired = this.retired ?? []
    this.retired = null
    for (let i = 0; i < retired.length; i += 2) {
      this.free(retired[i]!, retired[i + 1]!)
      this.walks.keptBytes -= retired[i + 1]!
    }
    this.pool.endReading()
  }

  /** The real size in bytes of a block of `size` bytes: how far its content can grow in place. */
  goodSize(size: number): number {
    return size <= SMALL_MAX ? blockSize(size) : largeSize(size)
  }

  /** Bytes that blocks of the present sizes can take before the reserve; negative inside it. */
  vacant(): number {
    return this.room() + this.laidOut - this.used + this.slabs.freeUnits * UNIT_BYTES - this.reserve
  }

  /** Frees the empty pages and segments that are kept in reserve; useful after much was freed. */
  trim(): void {
    for (let c = 0; c < CLASS_COUNT; c++) {
      for (let page = this.heads[c]!; page >= 0; page = this.pageNext[page]!) {
        if (this.pageUsed[page] !== 0) continue
        this.unlink(page, c)
        this.freePage(page, c)
      }
    }
    this.keepEmpty(0)
  }

  /** Whether `release` has anything to do. */
  get releasable(): boolean {
    return this.pool.releasable
  }

  /** Returns some memory that is no longer needed to the system; false when there was none. */
  release(): boolean {
    return this.pool.release()
  }

  /** Returns all empty memory to the system at once. */
  purge(): void {
    this.trim()
    this.pool.purge()
  }

  // Evacuation
  // ---------------------------------------------------------------------------------------------------------

  /** Bytes of the pages that would become free if the blocks of each class moved together. */
  sparse(): number {
    let units = 0
    for (let c = 0; c < CLASS_COUNT; c++) units += this.surplusPages(c) * classUnits[c]!
    return units * UNIT_BYTES
  }

  /** Begins to evacuate the emptiest pages of a class: as many as its other pages have room for. */
  evacuate(c: number): void {
    const count = this.surplusPages(c)
    if (count === 0) return
    const { pageUsed, pageNext } = this
    const pagesWith = new Int32Array(classBlocks[c]!)
    for (let page = this.heads[c]!; page >= 0; page = pageNext[page]!) pagesWith[pageUsed[page]!]!++
    // All pages with fewer than `most` blocks are taken, and `ties` of those with that many.
    let most = 0
    let ties = count
    while (ties > pagesWith[most]!) ties -= pagesWith[most++]!
    for (let page = this.heads[c]!; page >= 0; page = pageNext[page]!) {
      const used = pageUsed[page]!
      if (used > most || (used === most && ties-- <= 0)) continue
      this.unlink(page, c)
      if (used === 0) this.freePage(page, c)
      else this.choose(page, c)
    }
  }

  /** Whether a block, of any size, lies in a page that is being evacuated. */
  isEvacuated(ref: number): boolean {
    const page = pageIndex(ref)
    // A large block may begin after the last unit of a short page.
    return this.pageLeft[page] === 1 && unitIndex(ref) % PAGE_UNITS < classUnits[this.pageClass[page]!]!
  }

  /** Notes that a record owns other blocks: compaction saves the cache misses of reading the others. */
  markOwner(ref: number): void {
    this.pageOwns[pageIndex(ref)] = 1
  }

  /** A hint: false for a record in whose page none owns other blocks. */
  mayOwn(ref: number): boolean {
    return this.pageOwns[pageIndex(ref)] !== 0
  }

  /** The pages that still hold blocks serve allocations again. */
  endEvacuation(): void {
    for (const page of this.chosen.splice(0)) {
      if (this.pageLeft[page] === 0) continue
      this.pageLeft[page] = 0
      this.link(page, this.pageClass[page]!)
    }
    this.evacuating = 0
  }

  private surplusPages(c: number): number {
    return Math.floor(this.holes[c]! / classBlocks[c]!)
  }

  private choose(page: number, c: number): void {
    this.pageLeft[page] = 1
    this.chosen.push(page)
    this.evacuating += classUnits[c]! * UNIT_BYTES
  }

  // Pages and large blocks
  // ---------------------------------------------------------------------------------------------------------

  private newPage(c: number): number {
    // Writes have taken the free blocks that the evacuation counted on.
    if (this.crowded && this.evacuating > 0 && !this.fits(leaves.begun, 0)) this.endEvacuation()
    if (this.heads[c]! >= 0) return this.heads[c]!
    const page = pageIndex(this.takePage(classUnits[c]!))
    this.widen(page + 1)
    this.pageClass[page] = c
    this.pageUsed[page] = 0
    this.pageOwns[page] = 0
    this.pageFree[page] = 0
    this.pageFresh[page] = classBlocks[c]!
    this.holes[c]! += classBlocks[c]!
    this.countSmallBlocks(classBlocks[c]!)
    this.laidOut += classBlocks[c]! * classSize[c]!
    this.link(page, c)
    return page
  }

  /** Frees a page whose last block was freed, unless its class has no other with free blocks. */
  private emptied(page: number, c: number): void {
    if (this.pageLeft[page] === 1) {
      this.pageLeft[page] = 0
      this.evacuating -= classUnits[c]! * UNIT_BYTES
    } else if (this.heads[c] === page && this.pageNext[page] === -1) return
    else this.unlink(page, c)
    this.freePage(page, c)
  }

  private freePage(page: number, c: number): void {
    this.pageClass[page] = NO_CLASS
    this.holes[c]! -= classBlocks[c]!
    this.countSmallBlocks(-classBlocks[c]!)
    this.laidOut -= classBlocks[c]! * classSize[c]!
    this.giveRun(unitReference(page * PAGE_UNITS), classUnits[c]!)
  }

  private link(page: number, c: number): void {
    const head = this.heads[c]!
    this.pageNext[page] = head
    this.pagePrevious[page] = -1
    if (head >= 0) this.pagePrevious[head] = page
    this.heads[c] = page
  }

  /** The page keeps its own links, so a loop over the list can go on from it. */
  private unlink(page: number, c: number): void {
    const next = this.pageNext[page]!
    const previous = this.pagePrevious[page]!
    if (previous >= 0) this.pageNext[previous] = next
    else this.heads[c] = next
    if (next >= 0) this.pagePrevious[next] = previous
  }

  private allocLarge(size: number): number {
    const ref = this.takeLarge(size)
    this.widen(pageIndex(ref) + 1)
    this.used += size
    this.laidOut += size
    return ref
  }

  private freeLarge(ref: number, size: number): void {
    this.used -= size
    this.laidOut -= size
    this.giveLarge(ref, size)
  }

  private widen(pages: number): void {
    if (pages <= this.pageClass.length) return
    this.pageClass = widened(this.pageClass, pages)
    this.pageUsed = widened(this.pageUsed, pages)
    this.pageFree = widened(this.pageFree, pages)
    this.pageFresh = widened(this.pageFresh, pages)
    this.pageNext = widened(this.pageNext, pages)
    this.pagePrevious = widened(this.pagePrevious, pages)
    this.pageOwns = widened(this.pageOwns, pages)
    this.pageLeft = widened(this.pageLeft, pages)
  }
}
