/**
 * An array: texts at indexes of 64 bits, with gaps of any size. It is a paged value. Block 0 is its head,
 * `slices.ts` finds the pages for an index, and `page.ts` packs the elements.
 *
 *   head   number of elements (a double) | next slice (a double) | next offset | number of slices
 *
 * As in Redis, a slice with few elements is sparse, and one with many is dense. Departs from Redis, whose
 * dense slices have eight bytes for each position and an allocation for each longer text: a gap takes no
 * memory here, and texts lie side by side.
 */
import type { Limits } from '../limits.ts'
import type { Blocks } from '../paged/blocks.ts'
import { kind } from '../paged/kinds.ts'
import { Slice } from '../slice.ts'
import type { ValueOwner } from '../value-owner.ts'
import { Cell } from './cell.ts'
import { Cursor } from './cursor.ts'
import { PAGE_BITS, PAGE_SIZE, Page } from './page.ts'
import { PageDraft } from './page-draft.ts'
import { type Position, SLICE_SIZE } from './position.ts'
import { Slices } from './slices.ts'

const HEAD = 0
const HEAD_BYTES = 24
const NEXT_SLICE_AT = 8
const NEXT_OFFSET_AT = 16
const SLICES_AT = 20

/** The elements of a slice that changes its form. Empty between calls. */
const draft = new PageDraft()

/** A flyweight for the array that is open in `blocks`. */
export class Arrays {
  readonly blocks: Blocks
  readonly limits: Limits
  readonly cursor: Cursor
  readonly slices: Slices
  private readonly page: Page
  private readonly cell = new Cell()
  private readonly moving = new Cell()
  private readonly text = new Slice()

  constructor(blocks: Blocks, limits: Limits) {
    this.blocks = blocks
    this.limits = limits
    this.cursor = new Cursor(blocks)
    this.slices = new Slices(blocks)
    this.page = new Page(blocks)
  }

  open(owner: ValueOwner): this {
    this.blocks.openValue(owner)
    return this
  }

  /** Opens a new array without elements. The caller gives `blocks` to a record. */
  create(): this {
    this.blocks.create(kind.array).add(HEAD_BYTES)
    this.slices.create()
    return this
  }

  /** The number of elements. */
  get count(): number {
    const at = this.blocks.read(HEAD)
    return this.blocks.view.getFloat64(at, true)
  }

  get sliceCount(): number {
    const at = this.blocks.read(HEAD)
    return this.blocks.view.getInt32(at + SLICES_AT, true)
  }

  /** Finds where ARINSERT and ARRING write next. */
  readNext(into: Position): Position {
    const at = this.blocks.read(HEAD)
    const { view } = this.blocks
    into.slice = view.getFloat64(at + NEXT_SLICE_AT, true)
    into.offset = view.getInt32(at + NEXT_OFFSET_AT, true)
    return into
  }

  setNext({ slice, offset }: Position): void {
    const at = this.blocks.edit(HEAD)
    const { view } = this.blocks
    view.setFloat64(at + NEXT_SLICE_AT, slice, true)
    view.setInt32(at + NEXT_OFFSET_AT, offset, true)
  }

  /** Finds the highest index plus one. */
  readLength(into: Position): Position {
    const { slices, page } = this
    if (!slices.seek(Infinity, -1)) return into.setNumber(0)
    page.open(slices.page(slices.places - 1))
    into.slice = slices.slice
    into.offset = page.offset(page.count - 1)
    return into.add(1)
  }

  /** The element's text, valid until the next call; null in a gap. */
  get({ slice, offset }: Position): Slice | null {
    const { slices, page } = this
    const block = slices.find(slice) ? slices.page(slices.placeOf(offset)) : 0
    if (block === 0) return null
    const rank = page.open(block).rank(offset)
    return page.isAt(rank, offset) ? page.read(rank, this.cell).spell(this.blocks, this.text) : null
  }

  /** Stores the text `buf[off, off + len)`. */
  set({ slice, offset }: Position, buf: Uint8Array, off: number, len: number): void {
    this.setCell(slice, offset, this.cell.encode(this.blocks, buf, off, len))
  }

  /** Stores the elements of a draft, which lie within the same 64 offsets of a slice, and empties it. */
  setAll(slice: number, elements: PageDraft): void {
    const { slices } = this
    const { count, offsets } = elements
    if (!slices.find(slice)) this.addSlice(slice, count)
    const place = slices.placeOf(offsets[0]!)
    if (slices.page(place) === 0) {
      slices.setPage(place, elements.store(this.blocks))
      this.addToCount(count)
      return
    }
    for (let i = 0; i < count; i++) this.setCell(slice, offsets[i]!, elements.read(i, this.cell))
    elements.count = 0
  }

  /** Removes the elements from one index up to another, both included. */
  remove(low: Position, high: Position): void {
    const { slices } = this
    for (let slice = high.slice; slice >= low.slice && slices.seek(slice, -1); slice--) {
      slice = slices.slice
      if (slice < low.slice) return
      const last = slice === high.slice ? high.offset : SLICE_SIZE - 1
      this.removeFromSlice(slice === low.slice ? low.offset : 0, last)
    }
  }

  /** A sparse slice is one page, whatever the directive says. */
  private get sparseMax(): number {
    return Math.min(this.limits.arraySparseKmax, PAGE_SIZE)
  }

  private setCell(slice: number, offset: number, cell: Cell): void {
    const { slices, page } = this
    if (!slices.find(slice)) this.addSlice(slice, 1)
    const place = slices.placeOf(offset)
    const block = slices.page(place)
    if (block === 0) slices.setPage(place, page.create(offset, cell))
    else {
      const rank = page.open(block).rank(offset)
      if (page.isAt(rank, offset)) {
        page.replace(rank, cell)
        return
      }
      if (!slices.isDense && page.count >= this.sparseMax) {
        this.makeDense()
        this.setCell(slice, offset, cell)
        return
      }
      page.insert(rank, offset, cell)
    }
    this.addToCount(1)
  }

  private removeFromSlice(first: number, last: number): void {
    const { slices, page } = this
    let removed = 0
    const lastPlace = Math.min(slices.placeOf(last), slices.places - 1)
    for (let place = slices.placeOf(first); place <= lastPlace; place++) {
      const block = slices.page(place)
      if (block === 0) continue
      const from = page.open(block).rank(first)
      const to = page.rank(last + 1)
      removed += to - from
      if (from < to && page.remove(from, to)) slices.setPage(place, 0)
    }
    if (removed === 0) return
    this.addToCount(-removed)
    if (slices.count === 0) {
      slices.remove()
      this.addToSliceCount(-1)
    } else if (slices.isDense && slices.count <= Math.min(this.limits.arraySparseKmin, this.sparseMax)) {
      this.makeSparse()
    }
  }

  private makeDense(): void {
    const { blocks, slices, page } = this
    const block = slices.page(0)
    page.open(block)
    slices.changeForm()
    for (let i = 0; i < page.count; i++) {
      const place = page.offset(i) >> PAGE_BITS
      draft.add(page.offset(i), page.read(i, this.moving))
      if (i + 1 === page.count || page.offset(i + 1) >> PAGE_BITS !== place)
        slices.setPage(place, draft.store(blocks))
    }
    blocks.remove(block)
  }

  private makeSparse(): void {
    const { blocks, slices, page } = this
    for (let place = 0; place < slices.places; place++) {
      const block = slices.page(place)
      if (block === 0) continue
      page.open(block)
      for (let i = 0; i < page.count; i++) draft.add(page.offset(i), page.read(i, this.moving))
      blocks.remove(block)
    }
    slices.changeForm()
    slices.setPage(0, draft.store(blocks))
  }

  /** Adds the slice that was just missed, in the form for so many elements. */
  private addSlice(slice: number, elements: number): void {
    this.slices.insert(slice, elements > this.sparseMax)
    this.addToSliceCount(1)
  }

  private addToSliceCount(slices: number): void {
    const at = this.blocks.edit(HEAD) + SLICES_AT
    const { view } = this.blocks
    view.setInt32(at, view.getInt32(at, true) + slices, true)
  }

  private addToCount(elements: number): void {
    this.slices.addToCount(elements)
    const at = this.blocks.edit(HEAD)
    const { view } = this.blocks
    view.setFloat64(at, view.getFloat64(at, true) + elements, true)
  }
}
