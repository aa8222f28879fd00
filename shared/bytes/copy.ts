/**
 * Copies and compares ranges of bytes, which is the most frequent operation of all. Measured on Node 26
 * (nanoseconds for a copy of 5, 20, 64, 128, 256 bytes): a loop 5, 16, 44, 90, 180; `set` with a `subarray`
 * 30 to 33 plus a view for the garbage collector; Buffer's `copy` 24 for each; eight bytes per step through
 * the buffers' DataViews 7, 7, 11, 18, 31. So, depending on the length: a loop, views, `copy`.
 */
import type { Viewed } from './view.ts'

/** Ranges of up to this many bytes are copied through the views, if there are any. */
const VIEWS_MAX = 160
/** Up to this many bytes a loop is faster than the call. */
const LOOP_MAX = 16
/** An array of up to this size may lie in V8's heap. A native call would first have to move it out. */
const IN_HEAP_MAX = 64
/** Longer ranges without views are compared by a native call. */
const LONG = 128

const nativeCopy = Buffer.prototype.copy

/** Copies `from[fromAt, fromAt + len)` to `to[toAt]`; the ranges may overlap. */
export function copyBytes(from: Viewed, fromAt: number, to: Viewed, toAt: number, len: number): void {
  if (len >= 8 && len <= VIEWS_MAX && from !== to) {
    const source = from.view
    const target = to.view
    if (source !== undefined && target !== undefined) {
      copyViews(source, fromAt, target, toAt, len)
      return
    }
  }
  if (len > LOOP_MAX && from.length > IN_HEAP_MAX && to.length > IN_HEAP_MAX)
    nativeCopy.call(from as Buffer, to, toAt, fromAt, fromAt + len)
  else if (from !== to || toAt <= fromAt) for (let i = 0; i < len; i++) to[toAt + i] = from[fromAt + i]!
  else for (let i = len - 1; i >= 0; i--) to[toAt + i] = from[fromAt + i]!
}

/**
 * `copyBytes` for at least eight bytes in memory that does not overlap: the last step overlaps the one
 * before.
 */
export function copyViews(from: DataView, fromAt: number, to: DataView, toAt: number, len: number): void {
  const last = fromAt + len - 8
  const lastTo = toAt + len - 8
  for (; fromAt < last; fromAt += 8, toAt += 8) to.setBigInt64(toAt, from.getBigInt64(fromAt, true), true)
  to.setBigInt64(lastTo, from.getBigInt64(last, true), true)
}

/** Whether `a[aAt, aAt + len)` and `b[bAt, bAt + len)` are the same bytes. */
export function sameBytes(a: Viewed, aAt: number, b: Viewed, bAt: number, len: number): boolean {
  if (len >= 4) {
    const left = a.view
    const right = b.view
    if (left !== undefined && right !== undefined) {
      const last = aAt + len - 4
      const lastOfB = bAt + len - 4
      // Names differ more often at the end than at the beginning.
      if (left.getInt32(last, true) !== right.getInt32(lastOfB, true)) return false
      for (; aAt < last; aAt += 4, bAt += 4) {
        if (left.getInt32(aAt, true) !== right.getInt32(bAt, true)) return false
      }
      return true
    }
  }
  if (len > LONG) return Buffer.compare(a.subarray(aAt, aAt + len), b.subarray(bAt, bAt + len)) === 0
  for (let i = len - 1; i >= 0; i--) if (a[aAt + i] !== b[bAt + i]) return false
  return true
}
