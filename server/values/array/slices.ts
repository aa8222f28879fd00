/**
 * The slices of an array that have elements, in a tree of two levels: the top has a row for each leaf, and a
 * leaf has a row for each of up to 256 slices. A sparse slice is one page. A dense slice is a table with the
 * page for each 64 offsets, or 0; the table ends with the last page in use.
 */
import type { Blocks } from '../paged/blocks.ts'
import { PAGE_BITS } from './page.ts'
import { Rows } from './rows.ts'

/** The number of the top's block. */
const TOP = 1
const LEAF_ROWS = 256
/** The state in a slice's row is twice its number of elements, plus this if it is dense. */
const DENSE = 1

/** A flyweight that stands at one slice, valid until another object changes the slices. */
export class Slices {
  private readonly blocks: Blocks
  private readonly top: Rows
  private readonly leaf: Rows
  private topRow = 0
  private row = 0

  constructor(blocks: Blocks) {
    this.blocks = blocks
    this.top = new Rows(blocks)
    this.leaf = new Rows(blocks)
  }

  /** Makes the tree of a new array, which has only its head so far. */
  create(): void {
    this.top.create()
    this.top.insert(0, 0, this.leaf.create(), 0)
  }

  /** Goes to a slice; false if it has no elements. */
  find(slice: number): boolean {
    this.enterLeaf(this.top.open(TOP).floor(slice))
    this.row = this.leaf.floor(slice)
    return this.row >= 0 && this.slice === slice
  }

  /** Goes to a slice, or else to the nearest in the direction of `step`; false if there is none. */
  seek(slice: number, step: number): boolean {
    if (this.find(slice)) return true
    if (step < 0) this.row++
    return this.advance(step)
  }

  /** Goes to the next (1) or the previous (-1) slice; false if there is none. */
  advance(step: number): boolean {
    this.row += step
    if (this.row >= 0 && this.row < this.leaf.count) return true
    const topRow = this.topRow + step
    if (topRow < 0 || topRow === this.top.count) return false
    this.enterLeaf(topRow)
    this.row = step > 0 ? 0 : this.leaf.count - 1
    return true
  }

  get leaves(): number {
    return this.top.open(TOP).count
  }

  get slice(): number {
    return this.leaf.key(this.row)
  }

  get isDense(): boolean {
    return (this.leaf.state(this.row) & DENSE) !== 0
  }

  /** The number of the slice's elements. */
  get count(): number {
    return this.leaf.state(this.row) >> 1
  }

  /** The slice has places for this many pages. */
  get places(): number {
    return this.isDense ? this.blocks.size(this.leaf.block(this.row)) >> 2 : 1
  }

  /** The place of the page for an offset. */
  placeOf(offset: number): number {
    return this.isDense ? offset >> PAGE_BITS : 0
  }

  /** The page at a place; 0 for none. */
  page(place: number): number {
    const { blocks } = this
    const block = this.leaf.block(this.row)
    if (!this.isDense) return block
    if (4 * place >= blocks.size(block)) return 0
    const at = blocks.read(block) >> 2
    return blocks.words[at + place]!
  }

  setPage(place: number, page: number): void {
    const { blocks, leaf, row } = this
    if (!this.isDense) {
      leaf.set(row, this.slice, page, leaf.state(row))
      return
    }
    const table = leaf.block(row)
    const at = (place < this.places ? blocks.edit(table) : blocks.resize(table, 4 * place + 4)) >> 2
    const { words } = blocks
    words[at + place] = page
    let used = this.places
    while (used > 1 && words[at + used - 1] === 0) used--
    if (used < this.places) blocks.resize(table, 4 * used)
  }

  addToCount(elements: number): void {
    const { leaf, row } = this
    leaf.set(row, this.slice, leaf.block(row), leaf.state(row) + 2 * elements)
  }

  /** Gives the slice the other form, without pages: the caller has taken them. */
  changeForm(): void {
    const { blocks, leaf, row } = this
    if (this.isDense) blocks.remove(leaf.block(row))
    leaf.set(row, this.slice, this.isDense ? 0 : blocks.add(4), leaf.state(row) ^ DENSE)
  }

  /** Adds the slice that `find` has just missed, without pages, and goes to it. */
  insert(slice: number, isDense: boolean): void {
    const { leaf, top } = this
    if (leaf.count === LEAF_ROWS) {
      // An array that grows at its end gets full leaves.
      const appends = this.row === LEAF_ROWS - 1 && this.topRow === top.count - 1
      const row = appends ? LEAF_ROWS : LEAF_ROWS / 2
      top.insert(this.topRow + 1, appends ? slice : leaf.key(row), leaf.split(row), 0)
      this.find(slice)
    }
    leaf.insert(++this.row, slice, isDense ? this.blocks.add(4) : 0, isDense ? DENSE : 0)
  }

  /** Removes the slice, which has no pages left. The flyweight then stands nowhere. */
  remove(): void {
    const { blocks, leaf, top, topRow } = this
    if (this.isDense) blocks.remove(leaf.block(this.row))
    leaf.remove(this.row)
    if (leaf.count > 0 || top.count === 1) return
    blocks.remove(top.block(topRow))
    top.remove(topRow)
    if (topRow === 0) top.set(0, 0, top.block(0), 0)
  }

  private enterLeaf(topRow: number): void {
    this.topRow = topRow
    this.leaf.open(this.top.block(topRow))
  }
}
