/**
 * The documents of a GEOSHAPE field by their boxes. For each axis they are in the order of their lower ends,
 * apart by size: so the boxes that reach into an interval are in one range for each size.
 */
import type { Blocks } from '../../values/paged/blocks.ts'
import { NumberRows } from '../storage/number-rows.ts'
import type { Range } from '../storage/rows.ts'
import type { Box } from './box.ts'
import { AXES } from './vector.ts'

/** Each size is so many times the one before. */
const GROWTH = 4
/** Points have this size, unless their coordinates are beyond a million. */
const SIZE_MIN = 2 ** -24

export class BoxRows {
  private readonly leaves: Blocks
  private readonly axes: readonly (typeof AXES)[number][]
  /** By the size that no side of their boxes exceeds, the rows of each axis. */
  private readonly bySize = new Map<number, NumberRows[]>()

  constructor(leaves: Blocks, isSpherical: boolean) {
    this.leaves = leaves
    this.axes = isSpherical ? AXES : AXES.slice(0, 2)
  }

  add(box: Box, id: number): void {
    for (const [n, rows] of this.rowsOf(box).entries()) rows.add(box.min[this.axes[n]!], id)
  }

  remove(box: Box, id: number): void {
    for (const [n, rows] of this.rowsOf(box).entries()) rows.remove(box.min[this.axes[n]!], id)
  }

  /** For each axis, ranges that have all documents whose boxes overlap this one. */
  ranges({ min, max }: Box): Range[][] {
    return this.axes.map((axis, n) =>
      Array.from(this.bySize, ([size, rows]) =>
        rows[n]!.range({ min: min[axis] - size, max: max[axis], excludesMin: false, excludesMax: false }),
      ),
    )
  }

  private rowsOf({ min, max }: Box): NumberRows[] {
    let size = SIZE_MIN
    for (const axis of this.axes) while (size <= max[axis] - min[axis]) size *= GROWTH
    return this.bySize.getOrInsertComputed(size, () => this.axes.map(() => new NumberRows(this.leaves)))
  }
}
