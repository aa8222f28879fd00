/**
 * An array as a ring: its newest element lies before the next position, and its length is the ring's size.
 */
import { Blocks } from '../paged/blocks.ts'
import { Arrays } from './array.ts'
import { form } from './cell.ts'
import { Filler } from './filler.ts'
import { Position } from './position.ts'

/** So many consecutive positions, from the first one up. */
export interface Span {
  readonly first: Position
  readonly count: number
}

const ZERO = new Position()

/** The last `count` positions that were written, oldest first; `count` is at most the array's length. */
export function newestSpans(arrays: Arrays, count: number): Span[] {
  const length = arrays.readLength(new Position())
  const next = arrays.readNext(new Position())
  return spansBefore(next.isZero ? length : next, length, count)
}

function spansBefore(end: Position, length: Position, count: number): Span[] {
  const newer = Math.min(count, end.minus(ZERO))
  const older = count - newer
  const span = { first: end.clone().add(-newer), count: newer }
  return older === 0 ? [span] : [{ first: length.clone().add(-older), count: older }, span]
}

/** Whether the array cannot go on as a ring of this size: it is longer, or shorter and has wrapped. */
export function needsResize(size: Position, length: Position, next: Position): boolean {
  const room = size.minus(length)
  return room < 0 || (room > 0 && !next.isZero && next.minus(length) < 0)
}

/**
 * A new array, which no record has yet, with the newest elements from index 0 on: as many as fit the size,
 * back to the first gap.
 */
export function resized(arrays: Arrays, size: Position): Blocks {
  const length = arrays.readLength(new Position())
  const end = arrays.readNext(new Position())
  if (end.isZero) end.set(length)
  else end.setBigInt(((end.toBigInt() - 1n) % length.toBigInt()) + 1n)
  const most = Math.min(size.minus(ZERO), arrays.count)
  let kept = runBefore(arrays, end, most)
  if (kept === end.minus(ZERO)) kept += runBefore(arrays, length, most - kept)

  const ring = new Arrays(new Blocks(arrays.blocks.arena), arrays.limits).create()
  const filler = new Filler(ring)
  const position = new Position()
  const { cursor } = arrays
  for (const { first, count } of kept === 0 ? [] : spansBefore(end, length, kept)) {
    for (cursor.open(first, first.clone().add(count - 1)); cursor.next(); position.add(1)) {
      if (cursor.cell.form !== form.block) filler.add(position, cursor.cell)
      else {
        const { bytes, off, len } = cursor.text()
        filler.addText(position, bytes, off, len)
      }
    }
  }
  filler.flush()
  ring.setNext(position)
  return ring.blocks
}

/** The number of elements that lie directly before a position, up to `most`. */
function runBefore({ cursor }: Arrays, end: Position, most: number): number {
  cursor.open(end.clone().add(-1), ZERO)
  let count = 0
  while (count < most && cursor.next() && end.minus(cursor.position) === count + 1) count++
  return count
}
