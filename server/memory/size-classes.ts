/**
 * The sizes of the arena's blocks. Small blocks have size classes: steps of 8 bytes up to 128, and of 16 as
 * far as records hold their values, then eight steps per doubling. Larger blocks are runs of whole units.
 * Every size of jemalloc from 128 bytes on is one of ours, so no block is larger than it would be in Redis. A
 * table maps sizes to classes, so finding a class takes one load.
 */
/** A page of the system on most machines: the least memory that can be returned to it. */
export const UNIT_BYTES = 4096
/** The most bytes of a page, which holds blocks of one class and begins at a multiple of this. */
export const PAGE_BYTES = 65536
export const PAGE_UNITS: number = PAGE_BYTES / UNIT_BYTES
/** Size of the arena's segments. */
export const SEGMENT_BYTES: number = 1 << 20
export const SEGMENT_UNITS: number = SEGMENT_BYTES / UNIT_BYTES
/** Pages in a chunk of 33 MiB; see `chunk-pool.ts`. */
export const CHUNK_PAGES: number = 33 * 16
/** A block of more bytes than this is a run of units. */
export const SMALL_MAX = 15360
/** A block of more bytes than this lies in a slab. Smaller ones fill at least 7/8 of a segment. */
export const RUN_MAX: number = SEGMENT_BYTES / 8
/** The most of a page that may be left over after its last block. */
const TAIL_SHARE = 0.02

const sizes: number[] = []
for (let size = 8; size <= 128; size += 8) sizes.push(size)
for (let size = 144; size <= 1280; size += 16) sizes.push(size)
for (let size = 1408; size <= SMALL_MAX; size += 1 << (28 - Math.clz32(size))) sizes.push(size)

/** The units that hold `bytes`. */
function unitsOf(bytes: number): number {
  return Math.ceil(bytes / UNIT_BYTES)
}

/** The most blocks of a size that fit a page and nearly fill its last unit. */
function blocksPerPage(size: number): number {
  let blocks = Math.floor(PAGE_BYTES / size)
  while (blocks * size < unitsOf(blocks * size) * UNIT_BYTES * (1 - TAIL_SHARE)) blocks--
  return blocks
}

export const CLASS_COUNT = sizes.length
/** Block size in bytes of each class. */
export const classSize = new Int32Array(sizes)
/** Blocks in a page of each class, and the units that such a page takes. */
export const classBlocks: Int32Array = classSize.map(blocksPerPage)
export const classUnits: Int32Array = classSize.map((size, c) => unitsOf(size * classBlocks[c]!))
/** Class of a size: `classBySize[(size + 7) >>> 3]`. */
const classBySize = new Uint8Array((SMALL_MAX >>> 3) + 1)
alignClasses(8)

/** From now on only the classes whose size is whole granules are used. */
export function alignClasses(granule: number): void {
  for (let i = 0, c = 0; i < classBySize.length; i++) {
    while (sizes[c]! < i * 8 || sizes[c]! % granule !== 0) c++
    classBySize[i] = c
  }
}

/** The class that serves `size` bytes, 0 < size <= SMALL_MAX. */
export function classOf(size: number): number {
  return classBySize[(size + 7) >>> 3]!
}

/** The block size that serves `size` bytes, 0 < size <= SMALL_MAX. */
export function blockSize(size: number): number {
  return classSize[classBySize[(size + 7) >>> 3]!]!
}

/** The block size that serves more than SMALL_MAX bytes. */
export function largeSize(size: number): number {
  const step = size > SEGMENT_BYTES / 2 ? PAGE_BYTES : UNIT_BYTES
  return Math.ceil(size / step) * step
}
