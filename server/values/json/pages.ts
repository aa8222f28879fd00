/**
 * The text of a long document, of which a part can be replaced without touching the rest. Each page is a
 * block, and block 0 lists them in order:
 *
 *   number of the block | position of its first byte | three notes about its text
 */
import type { Blocks } from '../paged/blocks.ts'
import { kind } from '../paged/kinds.ts'
import type { ValueOwner } from '../value-owner.ts'

const LIST = 0
const BLOCK = 0
const START = 1
const NOTES = 2
const ENTRY_WORDS = 5
const ENTRY_BYTES = 4 * ENTRY_WORDS

export interface Page {
  /** Not empty. */
  readonly bytes: Uint8Array
  readonly notes: readonly [number, number, number]
}

/** `pages` take the place of those from `first` to before `end`. */
export interface Replacement {
  readonly first: number
  readonly end: number
  readonly pages: readonly Page[]
}

/** A flyweight: `load` it after its blocks were opened. */
export class Pages {
  readonly blocks: Blocks
  count = 0
  private entries: Int32Array = new Int32Array(0)

  constructor(blocks: Blocks) {
    this.blocks = blocks
  }

  load(): this {
    const { blocks } = this
    const at = blocks.read(LIST) >>> 2
    this.count = blocks.size(LIST) / ENTRY_BYTES
    this.entries = blocks.words.subarray(at, at + this.count * ENTRY_WORDS)
    return this
  }

  /** Makes these pages the value of the owner's record, which is not LARGE. */
  create(owner: ValueOwner, pages: readonly Page[]): void {
    this.blocks.createValue(owner, kind.json).add(pages.length * ENTRY_BYTES)
    this.fill(0, pages)
  }

  append(pages: readonly Page[]): void {
    const { blocks, count } = this
    blocks.resize(LIST, (count + pages.length) * ENTRY_BYTES)
    this.fill(count, pages)
  }

  /** Stores the last pages, for which the list has room from `first` on. */
  private fill(first: number, pages: readonly Page[]): void {
    this.load()
    for (const [n, page] of pages.entries()) this.store(first + n, page)
    this.number(first)
  }

  get length(): number {
    return this.start(this.count - 1) + this.size(this.count - 1)
  }

  block(page: number): number {
    return this.entries[page * ENTRY_WORDS + BLOCK]!
  }

  start(page: number): number {
    return this.entries[page * ENTRY_WORDS + START]!
  }

  size(page: number): number {
    return this.blocks.size(this.block(page))
  }

  note(page: number, n: number): number {
    return this.entries[page * ENTRY_WORDS + NOTES + n]!
  }

  /** In place. */
  bytes(page: number): Uint8Array {
    return this.blocks.slice(this.block(page))
  }

  /** The page that has this position; the last for the end. */
  find(position: number): number {
    let low = 0
    for (let high = this.count - 1; low < high;) {
      const middle = (low + high + 1) >>> 1
      if (this.start(middle) <= position) low = middle
      else high = middle - 1
    }
    return low
  }

  /** The replacements are in order, and do not overlap. At least one page must remain. */
  replace(replacements: readonly Replacement[]): void {
    const { blocks, count } = this
    const isInPlace = replacements.every(({ first, end, pages }) => end - first === pages.length)
    const old = isInPlace ? this.entries : this.entries.slice()
    const growth = replacements.reduce((sum, { first, end, pages }) => sum + pages.length - (end - first), 0)
    blocks.resize(LIST, (count + growth) * ENTRY_BYTES)
    this.load()
    let [from, to] = [0, 0]
    const keep = (end: number): void => {
      if (!isInPlace) this.entries.set(old.subarray(from * ENTRY_WORDS, end * ENTRY_WORDS), to * ENTRY_WORDS)
      to += end - from
    }
    for (const { first, end, pages } of replacements) {
      keep(first)
      for (from = first; from < end; from++) blocks.remove(old[from * ENTRY_WORDS + BLOCK]!)
      for (const page of pages) this.store(to++, page)
    }
    keep(count)
    this.number(replacements[0]!.first)
  }

  private store(page: number, { bytes, notes }: Page): void {
    const block = this.blocks.add(bytes.length)
    this.blocks.slice(block).set(bytes)
    this.entries.set([block, 0, ...notes], page * ENTRY_WORDS)
  }

  /** Sets the positions from this page on. */
  private number(first: number): void {
    let position = first === 0 ? 0 : this.start(first - 1) + this.size(first - 1)
    for (let page = first; page < this.count; page++) {
      this.entries[page * ENTRY_WORDS + START] = position
      position += this.size(page)
    }
  }
}
