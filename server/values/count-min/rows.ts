/**
 * An item's cells in a table of `depth` rows: one in each row, chosen by the item's hash with the row as
 * seed, as in RedisBloom. Count-min and Top-K have such a table.
 */
import { murmur32 } from '../../../shared/bytes/murmur.ts'
import type { Blocks } from '../paged/blocks.ts'
import { gatherBytes } from '../paged/flat-array.ts'

/** The rows whose cells are fetched into the processor's cache together. */
const AHEAD = 16

/** A flyweight for the table at the page `first`, with cells of `cellWords` words. */
export class Rows {
  private readonly first: number
  private readonly cellWords: number
  private readonly offsets = new Int32Array(AHEAD)
  private readonly gathered = new Uint8Array(AHEAD)
  private bytes: Uint8Array = this.gathered
  private off = 0
  private len = 0
  private width = 0

  constructor(first: number, cellWords: number) {
    this.first = first
    this.cellWords = cellWords
  }

  locate(blocks: Blocks, width: number, depth: number, bytes: Uint8Array, off: number, len: number): void {
    this.bytes = bytes
    this.off = off
    this.len = len
    this.width = width
    const count = Math.min(depth, AHEAD)
    for (let row = 0; row < count; row++) this.offsets[row] = this.hash(row) << 2
    gatherBytes(blocks, this.first, this.offsets, count, this.gathered)
  }

  /** The index of the first word of the item's cell. */
  cell(row: number): number {
    return row < AHEAD ? this.offsets[row]! >>> 2 : this.hash(row)
  }

  private hash(row: number): number {
    const { width } = this
    const column = (murmur32(this.bytes, this.off, this.len, row) >>> 0) % (width >>> 0)
    return (row * width + column) * this.cellWords
  }
}
