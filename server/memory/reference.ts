/**
 * A reference names a block of the arena. It is an int32, the number of the granule at which the block
 * begins (`granule.ts`). Only this file computes with references (`test/style/references.ts`).
 */

/** Of a segment of 1 MiB. */
const BYTE_MASK = 0xfffff
const WORD_MASK = 0x3ffff
const DOUBLE_MASK = 0x1ffff

/**
 * From a reference to each index. V8 compiles a property that was never assigned to as a constant, which it
 * does not for a variable. It always inlines functions as short as those below.
 */
const shifts = shiftsFor(8)

function shiftsFor(granule: number) {
  const n = Math.log2(granule) | 0
  return { toByte: n, toWord: n - 2, toDouble: n - 3, toUnit: 12 - n, toPage: 16 - n, toSegment: 20 - n }
}

/** For `setGranule`. */
export function countIn(granule: number): void {
  Object.assign(shifts, shiftsFor(granule))
}

export function granuleBytes(): number {
  return 1 << shifts.toByte
}

/** Where the block's segment is in `Arena.bytes`, `views`, `words` and `doubles`. */
export function segmentIndex(ref: number): number {
  return ref >>> shifts.toSegment
}

/** Where the block begins in the bytes of its segment. */
export function byteIndex(ref: number): number {
  return (ref << shifts.toByte) & BYTE_MASK
}

/** The same in its words. */
export function wordIndex(ref: number): number {
  return (ref << shifts.toWord) & WORD_MASK
}

/** The same in its doubles. */
export function doubleIndex(ref: number): number {
  return (ref << shifts.toDouble) & DOUBLE_MASK
}

/** The page of 64 KiB in which the block begins, counted through all segments. */
export function pageIndex(ref: number): number {
  return ref >>> shifts.toPage
}

/** The same for units of 4 KiB. */
export function unitIndex(ref: number): number {
  return ref >>> shifts.toUnit
}

/** The reference to the start of a unit. */
export function unitReference(unit: number): number {
  return unit << shifts.toUnit
}

/** The reference to what lies `bytes` further on, which must be whole granules. */
export function advanced(ref: number, bytes: number): number {
  return (ref + (bytes >>> shifts.toByte)) | 0
}
