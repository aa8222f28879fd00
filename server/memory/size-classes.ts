/**
 * Size classes of the arena: steps of 8 bytes up to 128 and of 16 up to 512, because there may be many small
 * collections; eight steps per doubling up to 8 KiB (at most 12.5% is wasted); then sizes that divide a page.
 * A table maps sizes to classes, so finding a class takes one load.
 */
export const PAGE_BYTES = 65536
/** Size of the arena's segments; a larger block gets a segment of its own size. */
export const SEGMENT_BYTES: number = 1 << 20
/** Pages in a chunk of 33 MiB; see `chunk-pool.ts`. */
export const CHUNK_PAGES: number = 33 * 16
/** A block of more bytes than this takes a run of whole pages. */
export const SMALL_MAX = 32768

const sizes: number[] = []
for (let size = 8; size <= 128; size += 8) sizes.push(size)
for (let size = 144; size <= 512; size += 16) sizes.push(size)
for (let base = 512; base < 8192; base *= 2) {
  for (let step = 1; step <= 8; step++) sizes.push(base + (base / 8) * step)
}
for (let parts = 7; parts >= 2; parts--) sizes.push(Math.floor(PAGE_BYTES / parts / 8) * 8)

export const CLASS_COUNT = sizes.length
/** Block size in bytes of each class. */
export const classSize = new Int32Array(sizes)
/** Class of a size, by granules: `classByGranule[(size + 7) >>> 3]`. */
const classByGranule = new Uint8Array((SMALL_MAX >>> 3) + 1)
for (let granules = 1, c = 0; granules < classByGranule.length; granules++) {
  while (sizes[c]! < granules * 8) c++
  classByGranule[granules] = c
}

/** The class that serves `size` bytes, 0 < size <= SMALL_MAX. */
export function classOf(size: number): number {
  return classByGranule[(size + 7) >>> 3]!
}

/** The block size that serves `size` bytes. */
export function blockSize(size: number): number {
  return classSize[classByGranule[(size + 7) >>> 3]!]!
}
