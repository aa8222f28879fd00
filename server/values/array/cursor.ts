/** Goes through the elements of an array in a range of indexes, in either direction, and skips the gaps. */
import type { Blocks } from '../paged/blocks.ts'
import { Slice } from '../slice.ts'
import { Cell } from './cell.ts'
import { Page } from './page.ts'
import { Position } from './position.ts'
import { Slices } from './slices.ts'

/** A flyweight, valid until the array changes or moves. */
export class Cursor {
  /** The element that `next` has found. */
  readonly position: Position = new Position()
  readonly cell: Cell = new Cell()
  /** 1 or -1. */
  step = 1
  private readonly blocks: Blocks
  private readonly slices: Slices
  private readonly page: Page
  private readonly spelled = new Slice()
  private readonly low = new Position()
  private readonly high = new Position()
  private isInRange = false
  /** The next place in the slice, and the next rank in the page; and how many of each are left. */
  private place = 0
  private placesLeft = 0
  private rank = 0
  private ranksLeft = 0

  constructor(blocks: Blocks) {
    this.blocks = blocks
    this.slices = new Slices(blocks)
    this.page = new Page(blocks)
  }

  /** Both indexes are included. If `from` is the higher one, the cursor goes down. */
  open(from: Position, to: Position): this {
    const rises = to.minus(from) >= 0
    this.step = rises ? 1 : -1
    this.low.set(rises ? from : to)
    this.high.set(rises ? to : from)
    this.ranksLeft = 0
    this.enterSlice(this.slices.seek(from.slice, this.step))
    return this
  }

  next(): boolean {
    if (this.ranksLeft === 0 && !this.nextPage()) return false
    const { page, rank } = this
    this.position.offset = page.offset(rank)
    page.read(rank, this.cell)
    this.rank = rank + this.step
    this.ranksLeft--
    return true
  }

  /**
   * Goes on over the safe integers that follow in the page, and returns their number. `into` has room for a
   * page; `cell` is not valid afterwards.
   */
  nextIntegers(into: Float64Array): number {
    const { page, step } = this
    const count = page.readIntegers(this.rank, step, this.ranksLeft, into)
    this.rank += step * count
    this.ranksLeft -= count
    this.position.offset = page.offset(this.rank - step)
    return count
  }

  /** The element's text, valid until the next call. */
  text(): Slice {
    return this.cell.spell(this.blocks, this.spelled)
  }

  /** Instead of `next`: the number of elements in the range, up to `most`, without a look at any. */
  count(most: number): number {
    let count = 0
    while (count < most && this.nextPage()) count += this.ranksLeft
    return Math.min(count, most)
  }

  private nextPage(): boolean {
    const { slices, page, low, high, step } = this
    while (this.isInRange) {
      if (this.placesLeft-- <= 0) {
        this.enterSlice(slices.advance(step))
        continue
      }
      const block = slices.page(this.place)
      this.place += step
      if (block === 0) continue
      page.open(block)
      const { slice } = this.position
      const from = slice === low.slice ? page.rank(low.offset) : 0
      const to = slice === high.slice ? page.rank(high.offset + 1) : page.count
      this.rank = step > 0 ? from : to - 1
      this.ranksLeft = to - from
      if (from < to) return true
    }
    return false
  }

  private enterSlice(exists: boolean): void {
    const { slices, low, high } = this
    this.isInRange = exists && slices.slice >= low.slice && slices.slice <= high.slice
    if (!this.isInRange) return
    const { slice, places } = slices
    const first = slice === low.slice ? slices.placeOf(low.offset) : 0
    const last = slice === high.slice ? Math.min(slices.placeOf(high.offset), places - 1) : places - 1
    this.position.slice = slice
    this.place = this.step > 0 ? first : last
    this.placesLeft = last - first + 1
  }
}
