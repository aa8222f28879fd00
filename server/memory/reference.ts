/**
 * A reference names a block of the arena. It is an int32, the number of the granule at which the block
 * begins. Only this file computes with references (`test/style/references.ts`).
 */
const SEGMENT_SHIFT = 17
const SEGMENT_MASK = (1 << SEGMENT_SHIFT) - 1

/** Where the block's segment is in `Arena.bytes`, `views`, `words` and `doubles`. */
export function segmentIndex(ref: number): number {
  return ref >>> SEGMENT_SHIFT
}

/** Where the block begins in the bytes of its segment. */
export function byteIndex(ref: number): number {
  return (ref & SEGMENT_MASK) << 3
}

/** The same in its words. */
export function wordIndex(ref: number): number {
  return (ref & SEGMENT_MASK) << 1
}

/** The same in its doubles. */
export function doubleIndex(ref: number): number {
  return ref & SEGMENT_MASK
}

/** The page of 64 KiB in which the block begins, counted through all segments. */
export function pageIndex(ref: number): number {
  return ref >>> 13
}

/** The same for units of 4 KiB. */
export function unitIndex(ref: number): number {
  return ref >>> 9
}

/** The reference to the start of a unit. */
export function unitReference(unit: number): number {
  return unit << 9
}

/** The reference to what lies `bytes` further on, which must be whole granules. */
export function advanced(ref: number, bytes: number): number {
  return (ref + (bytes >>> 3)) | 0
}
