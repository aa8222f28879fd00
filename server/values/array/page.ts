/**
 * A page: up to 64 elements of one slice, packed into a block in the order of their offsets.
 *
 *   count (8 bits) | flags (8) | first offset (16) | offsets (16 each) | ends (16 each) | the cells' bytes
 *
 * The offsets are left out while they are consecutive, so an element then costs two bytes beside its own. An
 * end is where the cell's bytes end, shifted by 2, with the cell's form in the low bits.
 */
import { copyBytes } from '../../../shared/bytes/copy.ts'
import { viewedBuffer } from '../../../shared/bytes/view.ts'
import type { Blocks } from '../paged/blocks.ts'
import { Cell, form } from './cell.ts'

export const PAGE_BITS = 6
export const PAGE_SIZE: number = 1 << PAGE_BITS

export const FLAGS_AT = 1
export const FIRST_AT = 2
export const HEADER_BYTES = 4
export const FORM_BITS = 2
export const FORM_MASK = 3
/** The page has its offsets. */
export const LISTED = 1
/** One of its cells may refer to a block. */
export const OWNS_BLOCKS = 2

/** A page that outgrows its block gets room for more: its size, shifted by this. */
const SPARE_BITS = 4

const NO_BYTES = viewedBuffer(0)

/** A flyweight, valid until another object changes the page. */
export class Page {
  count = 0
  private readonly blocks: Blocks
  private readonly other = new Cell()
  private block = 0
  private bytes: Buffer = NO_BYTES
  private view: DataView = NO_BYTES.view
  private at = 0
  private isListed = false
  private endsAt = 0
  private cellsAt = 0

  constructor(blocks: Blocks) {
    this.blocks = blocks
  }

  open(block: number): this {
    this.block = block
    this.place(this.blocks.read(block))
    return this
  }

  /** Opens a new page with one element, and returns its number. */
  create(offset: number, cell: Cell): number {
    this.open(this.blocks.add(HEADER_BYTES + 2 + cell.len))
    this.view.setUint16(this.at + FIRST_AT, offset, true)
    this.setCount(1)
    this.write(0, 0, cell)
    return this.block
  }

  offset(i: number): number {
    const { view, at } = this
    return this.isListed
      ? view.getUint16(at + HEADER_BYTES + 2 * i, true)
      : view.getUint16(at + FIRST_AT, true) + i
  }

  /** The number of elements below an offset. */
  rank(offset: number): number {
    if (!this.isListed) return Math.max(0, Math.min(offset - this.offset(0), this.count))
    let low = 0
    for (let high = this.count; low < high;) {
      const middle = (low + high) >> 1
      if (this.offset(middle) < offset) low = middle + 1
      else high = middle
    }
    return low
  }

  /** Whether element i, which may be past the last, is at this offset. */
  isAt(i: number, offset: number): boolean {
    return i < this.count && this.offset(i) === offset
  }

  read(i: number, cell: Cell): Cell {
    const start = this.start(i)
    const end = this.view.getUint16(this.endsAt + 2 * i, true)
    return cell.set(end & FORM_MASK, this.bytes, this.cellsAt + start, (end >> FORM_BITS) - start)
  }

  /**
   * Reads up to `most` elements from rank i on, in the direction of `step`, as long as they are safe
   * integers. Returns their number.
   */
  readIntegers(i: number, step: number, most: number, into: Float64Array): number {
    const { view, endsAt, cellsAt } = this
    for (let n = 0; n < most; n++, i += step) {
      const entry = view.getUint16(endsAt + 2 * i, true)
      if ((entry & FORM_MASK) !== form.integer) return n
      const end = entry >> FORM_BITS
      const len = end - this.start(i)
      // The last four bytes, even of a shorter cell: a loop over its bytes would be mispredicted.
      into[n] =
        len <= 4 ? view.getInt32(cellsAt + end - 4, true) >> (32 - 8 * len) : this.read(i, this.other).number
    }
    return most
  }

  replace(i: number, cell: Cell): void {
    this.freeBlocks(i, i + 1)
    const start = this.start(i)
    const end = this.start(i + 1)
    const growth = cell.len - (end - start)
    this.edit(growth)
    if (growth !== 0) {
      this.move(this.cellsAt + end, this.cellsAt + this.start(this.count), growth)
      this.shiftEnds(i + 1, growth)
    }
    this.write(i, start, cell)
    if (growth < 0) this.trim()
  }

  /** Adds an element of rank i to a page that is not full. */
  insert(i: number, offset: number, cell: Cell): void {
    const { count } = this
    const first = this.offset(0)
    if (!this.isListed && offset !== first - 1 && offset !== first + count) this.listOffsets()
    const start = this.start(i)
    const total = this.start(count)
    const width = this.isListed ? 4 : 2
    this.edit(width + cell.len)
    const { at, endsAt, cellsAt } = this
    this.move(cellsAt + start, cellsAt + total, width + cell.len)
    this.move(endsAt + 2 * i, cellsAt + start, width)
    if (this.isListed) {
      this.move(at + HEADER_BYTES + 2 * i, endsAt + 2 * i, 2)
      this.view.setUint16(at + HEADER_BYTES + 2 * i, offset, true)
    } else if (i === 0) this.view.setUint16(at + FIRST_AT, offset, true)
    this.setCount(count + 1)
    this.shiftEnds(i + 1, cell.len)
    this.write(i, start, cell)
    this.dropNeedlessOffsets()
    // A page that was filled in order seldom changes again.
    if (i === PAGE_SIZE - 1) this.place(this.blocks.refit(this.block, this.size))
  }

  /** Removes the elements of ranks `[from, to)`. If those are all, it removes the page and returns true. */
  remove(from: number, to: number): boolean {
    const { count } = this
    const removed = to - from
    this.freeBlocks(from, to)
    if (removed === count) {
      this.blocks.remove(this.block)
      return true
    }
    if (!this.isListed && from > 0 && to < count) this.listOffsets()
    this.edit(0)
    const { at, endsAt, cellsAt } = this
    const start = this.start(from)
    const end = this.start(to)
    const total = this.start(count)
    const tables = (this.isListed ? 4 : 2) * removed
    if (this.isListed) this.move(at + HEADER_BYTES + 2 * to, endsAt + 2 * from, -2 * removed)
    else if (from === 0) this.view.setUint16(at + FIRST_AT, this.offset(to), true)
    this.move(endsAt + 2 * to, cellsAt + start, -tables)
    this.move(cellsAt + end, cellsAt + total, start - end - tables)
    this.setCount(count - removed)
    this.shiftEnds(from, start - end)
    this.dropNeedlessOffsets()
    this.trim()
    return false
  }

  private place(at: number): void {
    const { bytes, view } = this.blocks
    this.bytes = bytes
    this.view = view
    this.at = at
    this.measure()
  }

  private measure(): void {
    const { bytes, at } = this
    this.count = bytes[at]!
    this.isListed = (bytes[at + FLAGS_AT]! & LISTED) !== 0
    this.endsAt = at + HEADER_BYTES + (this.isListed ? 2 * this.count : 0)
    this.cellsAt = this.endsAt + 2 * this.count
  }

  private setCount(count: number): void {
    this.bytes[this.at] = count
    this.measure()
  }

  /** Where cell i begins among the cells' bytes. */
  private start(i: number): number {
    return i === 0 ? 0 : this.view.getUint16(this.endsAt + 2 * i - 2, true) >> FORM_BITS
  }

  /** The bytes in use. The block may have some more. */
  private get size(): number {
    return this.cellsAt + this.start(this.count) - this.at
  }

  /** Prepares the page for a change that needs so many bytes more. */
  private edit(growth: number): void {
    const { blocks, block } = this
    const size = growth > 0 ? this.size + growth : 0
    this.place(
      size <= blocks.size(block) ? blocks.edit(block) : blocks.refit(block, size + (size >> SPARE_BITS)),
    )
  }

  /** Gives memory back if twice the usual room is left. */
  private trim(): void {
    const { blocks, block, size } = this
    const spare = size >> SPARE_BITS
    if (blocks.size(block) > size + 2 * spare) this.place(blocks.refit(block, size + spare))
  }

  private move(from: number, to: number, distance: number): void {
    if (from < to) this.bytes.copyWithin(from + distance, from, to)
  }

  private shiftEnds(from: number, distance: number): void {
    const { view, cellsAt } = this
    for (let at = this.endsAt + 2 * from; at < cellsAt; at += 2)
      view.setUint16(at, view.getUint16(at, true) + (distance << FORM_BITS), true)
  }

  private write(i: number, start: number, cell: Cell): void {
    this.view.setUint16(this.endsAt + 2 * i, ((start + cell.len) << FORM_BITS) | cell.form, true)
    copyBytes(cell.bytes, cell.off, this.bytes, this.cellsAt + start, cell.len)
    if (cell.form === form.block) this.bytes[this.at + FLAGS_AT]! |= OWNS_BLOCKS
  }

  private freeBlocks(from: number, to: number): void {
    if ((this.bytes[this.at + FLAGS_AT]! & OWNS_BLOCKS) === 0) return
    const { other } = this
    for (let i = from; i < to; i++)
      if (this.read(i, other).form === form.block) this.blocks.remove(other.number)
  }

  private listOffsets(): void {
    const { count } = this
    const first = this.offset(0)
    this.edit(2 * count)
    this.move(this.endsAt, this.cellsAt + this.start(count), 2 * count)
    for (let i = 0; i < count; i++) this.view.setUint16(this.endsAt + 2 * i, first + i, true)
    this.bytes[this.at + FLAGS_AT]! |= LISTED
    this.measure()
  }

  private dropNeedlessOffsets(): void {
    const { count } = this
    if (!this.isListed || this.offset(count - 1) - this.offset(0) >= count) return
    this.view.setUint16(this.at + FIRST_AT, this.offset(0), true)
    this.move(this.endsAt, this.cellsAt + this.start(count), -2 * count)
    this.bytes[this.at + FLAGS_AT]! &= ~LISTED
    this.measure()
  }
}
