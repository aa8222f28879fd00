/** A block of rows in the order of their keys. A row is a whole number as a double, and two words. */
import type { Blocks } from '../paged/blocks.ts'

const ROW_BYTES = 16
/** The size of a block without rows. */
const EMPTY_BYTES = 8
const BLOCK = 2
const STATE = 3

const NO_WORDS = new Int32Array(0)
const NO_DOUBLES = new Float64Array(0)

/** A flyweight, valid until another object changes the block. */
export class Rows {
  count = 0
  private readonly blocks: Blocks
  private own = 0
  private words: Int32Array = NO_WORDS
  private doubles: Float64Array = NO_DOUBLES
  /** In words. */
  private at = 0

  constructor(blocks: Blocks) {
    this.blocks = blocks
  }

  open(block: number): this {
    this.own = block
    this.place(this.blocks.read(block))
    return this
  }

  /** Opens a new block without rows, and returns its number. */
  create(): number {
    return this.open(this.blocks.add(EMPTY_BYTES)).own
  }

  key(row: number): number {
    return this.doubles[(this.at >> 1) + 2 * row]!
  }

  block(row: number): number {
    return this.words[this.at + 4 * row + BLOCK]!
  }

  state(row: number): number {
    return this.words[this.at + 4 * row + STATE]!
  }

  /** The last row whose key is not above this one; -1 for none. */
  floor(key: number): number {
    if (this.count === 0 || key < this.key(0)) return -1
    // Among consecutive keys, this is the row.
    let high = Math.min(this.count - 1, key - this.key(0)) | 0
    if (this.key(high) <= key) return high
    let low = 0
    while (high - low > 1) {
      const middle = (low + high) >> 1
      if (this.key(middle) <= key) low = middle
      else high = middle
    }
    return low
  }

  set(row: number, key: number, block: number, state: number): void {
    this.place(this.blocks.edit(this.own))
    const at = this.at + 4 * row
    this.doubles[at >> 1] = key
    this.words[at + BLOCK] = block
    this.words[at + STATE] = state
  }

  insert(row: number, key: number, block: number, state: number): void {
    this.resize(this.count + 1)
    const { at } = this
    this.words.copyWithin(at + 4 * row + 4, at + 4 * row, at + 4 * this.count - 4)
    this.set(row, key, block, state)
  }

  remove(row: number): void {
    this.place(this.blocks.edit(this.own))
    const { at } = this
    this.words.copyWithin(at + 4 * row, at + 4 * row + 4, at + 4 * this.count)
    this.resize(this.count - 1)
  }

  /** Moves the rows from this one on into a new block, and returns its number. */
  split(row: number): number {
    const { blocks, words, at, count } = this
    const block = blocks.add(Math.max(EMPTY_BYTES, (count - row) * ROW_BYTES))
    const to = blocks.edit(block) >> 2
    blocks.words.set(words.subarray(at + 4 * row, at + 4 * count), to)
    this.resize(row)
    return block
  }

  private resize(count: number): void {
    this.place(this.blocks.refit(this.own, Math.max(EMPTY_BYTES, count * ROW_BYTES)))
  }

  private place(at: number): void {
    const { blocks } = this
    this.words = blocks.words
    this.doubles = blocks.doubles
    this.at = at >> 2
    this.count = (blocks.size(this.own) / ROW_BYTES) | 0
  }
}
