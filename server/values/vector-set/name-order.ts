/**
 * The elements of a vector set in the order of their names: a table of leaves, and leaves of elements. Both
 * are lists of words, after a word with their number. No leaf is empty.
 */
import type { Blocks } from '../paged/blocks.ts'
import type { Elements } from './elements.ts'

const LEAF_MAX = 1024

/** An element, or the end of its leaf. */
export interface Place {
  readonly leaf: number
  readonly index: number
}

export const FIRST: Place = { leaf: 0, index: 0 }
export const END: Place = { leaf: Number.POSITIVE_INFINITY, index: 0 }

export class NameOrder {
  private readonly blocks: Blocks
  private readonly table: number
  private readonly elements: Elements

  /** Adds an empty table, and returns its number. */
  static create(blocks: Blocks): number {
    return blocks.add(4)
  }

  constructor(blocks: Blocks, table: number, elements: Elements) {
    this.blocks = blocks
    this.table = table
    this.elements = elements
  }

  /** The place after all lesser names, and after the same name too if `isPassed`. */
  after(name: Uint8Array, off: number, len: number, isPassed: boolean): Place {
    const { table, elements } = this
    const bound = isPassed ? 1 : 0
    let leaf = 0
    let high = this.count(table)
    if (high === 0) return FIRST
    while (high - leaf > 1) {
      const middle = (leaf + high) >> 1
      if (elements.compare(this.item(this.item(table, middle), 0), name, off, len) < bound) leaf = middle
      else high = middle
    }
    const at = this.blocks.read(this.item(table, leaf)) >> 2
    const { words } = this.blocks
    let index = 0
    for (high = words[at]!; index < high;) {
      const middle = (index + high) >> 1
      if (elements.compare(words[at + 1 + middle]!, name, off, len) < bound) index = middle + 1
      else high = middle
    }
    return { leaf, index }
  }

  /** Up to `most` elements from one place up to another. */
  between(from: Place, to: Place, most: number): number[] {
    const all: number[] = []
    const last = Math.min(to.leaf, this.count(this.table) - 1)
    for (let leaf = from.leaf; leaf <= last && all.length < most; leaf++) {
      const at = this.blocks.read(this.item(this.table, leaf)) >> 2
      const { words } = this.blocks
      const end = leaf === to.leaf ? to.index : words[at]!
      for (let i = leaf === from.leaf ? from.index : 0; i < end && all.length < most; i++)
        all.push(words[at + 1 + i]!)
    }
    return all
  }

  /** Adds an element whose name is new. */
  add(element: number): void {
    const { blocks, table } = this
    const { leaf, index } = this.placeOf(element)
    if (this.count(table) === 0) this.insert(table, 0, blocks.add(4))
    const list = this.item(table, leaf)
    this.insert(list, index, element)
    if (this.count(list) === LEAF_MAX) this.insert(table, leaf + 1, this.split(list))
  }

  remove(element: number): void {
    const { leaf, index } = this.placeOf(element)
    const list = this.item(this.table, leaf)
    this.delete(list, index - 1)
    if (this.count(list) > 0) return
    this.blocks.remove(list)
    this.delete(this.table, leaf)
  }

  private placeOf(element: number): Place {
    const { elements } = this
    const at = elements.nameAt(element)
    return this.after(elements.bytes, at, elements.nameLength(element), true)
  }

  /** Moves the second half of a full leaf to a new one, and returns that. */
  private split(list: number): number {
    const { blocks } = this
    const half = LEAF_MAX / 2
    const from = (blocks.read(list) >> 2) + 1 + half
    const moved = blocks.words.subarray(from, from + half)
    const second = blocks.add(4)
    const at = this.setCount(second, half)
    blocks.words.set(moved, at)
    this.setCount(list, half)
    return second
  }

  private count(list: number): number {
    return this.item(list, -1)
  }

  private item(list: number, index: number): number {
    const at = this.blocks.read(list) >> 2
    return this.blocks.words[at + 1 + index]!
  }

  /** Returns where the items begin in `blocks.words`. */
  private setCount(list: number, count: number): number {
    const at = this.blocks.resize(list, 4 + 4 * count) >> 2
    this.blocks.words[at] = count
    return at + 1
  }

  private insert(list: number, index: number, item: number): void {
    const count = this.count(list)
    const at = this.setCount(list, count + 1)
    this.blocks.words.copyWithin(at + index + 1, at + index, at + count)[at + index] = item
  }

  private delete(list: number, index: number): void {
    const count = this.count(list)
    const at = (this.blocks.edit(list) >> 2) + 1
    this.blocks.words.copyWithin(at + index, at + index + 1, at + count)
    this.setCount(list, count - 1)
  }
}
