/**
 * An ordered set of rows of one to three signed words, which is all the structure that an index has: postings
 * are rows of term and document, numbers rows of value and document. Leaves of 4 KiB are in the arena. The
 * directory, with each leaf's block, count and first row, is a typed array of about a hundredth of their
 * size.
 *
 * A position between two steps of a query is a row, so it stays valid whatever changes.
 */
import type { Blocks } from '../../values/paged/blocks.ts'

const LEAF_BYTES = 4096
const [BLOCK, COUNT, FIRST] = [0, 1, 2]
/** An estimate counts the rows of this many leaves, and takes the others to be like them. */
const COUNTED_LEAVES = 32
export const WORD_MAX = 0x7fffffff

type Row = readonly [number, number, number]

/** The rows from one to another, both included. */
export interface Range {
  readonly rows: Rows
  readonly from: Row
  readonly to: Row
}

/** The last words of a range's rows, up to a leaf at a time. The rows may change between two batches. */
export function* batchesOf({ rows, from, to }: Range): Generator<number[]> {
  for (let next: Row | null = from; next !== null;) {
    const found: number[] = []
    next = rows.read(next, to, found)
    yield found
  }
}

export class Rows {
  size = 0
  private readonly leaves: Blocks
  private readonly width: number
  /** Words of an entry in the directory, and rows of a full leaf. */
  private readonly stride: number
  private readonly capacity: number
  private readonly order: ((word: number) => number) | null
  private directory: Int32Array
  private leafCount = 0
  /** The sought row. */
  private a = 0
  private b = 0
  private c = 0
  /** Where it is or belongs; the slot may be the one after the leaf's last. */
  private leaf = 0
  private slot = 0
  /** The rows of the leaf that was opened last. */
  private words: Int32Array
  private at = 0

  /** Rows of one word stand for something else: `order` compares what its owner seeks with such a word. */
  constructor(leaves: Blocks, width: 1 | 2 | 3, order: ((word: number) => number) | null = null) {
    this.leaves = leaves
    this.width = width
    this.stride = FIRST + width
    this.capacity = Math.floor(LEAF_BYTES / 4 / width)
    this.order = order
    this.directory = this.words = new Int32Array(this.stride)
  }

  /** Does nothing if the row is there. */
  insert(a: number, b = 0, c = 0): void {
    if (this.seek(a, b, c)) return
    if (this.leafCount === 0) this.addLeaf(0)
    else if (this.countOf(this.leaf) === this.capacity) this.split()
    const { width, leaf, slot } = this
    const words = this.open(leaf)
    const at = this.at + slot * width
    const count = this.countOf(leaf)
    if (slot < count) words.copyWithin(at + width, at, this.at + count * width)
    words[at] = a
    if (width > 1) words[at + 1] = b
    if (width > 2) words[at + 2] = c
    this.setCount(leaf, count + 1)
    this.size++
  }

  /** Does nothing if the row is not there. */
  remove(a: number, b = 0, c = 0): void {
    if (!this.seek(a, b, c)) return
    const { width, leaf, words } = this
    const at = this.at + this.slot * width
    const count = this.countOf(leaf) - 1
    words.copyWithin(at, at + width, this.at + (count + 1) * width)
    this.size--
    if (count === 0) return this.removeLeaf(leaf)
    this.setCount(leaf, count)
    if (count < this.capacity / 4 && !this.merge(leaf)) this.merge(leaf - 1)
  }

  /** The last word of the first row; -1 if there is none. */
  first(): number {
    return this.leafCount === 0 ? -1 : this.directory[this.stride - 1]!
  }

  /** Of rows of two words: the least second word from `b` on that follows `a`; -1 if there is none. */
  next(a: number, b: number): number {
    if (!this.seekRow(a, b, 0)) return -1
    const at = this.at + 2 * this.slot
    return this.words[at] === a ? this.words[at + 1]! : -1
  }

  /** Of rows of one word: those from the sought place to the end of a leaf. None at the end of all. */
  following(): number[] {
    if (!this.seekRow(0, 0, 0)) return []
    return Array.from(this.words.subarray(this.at + this.slot, this.at + this.countOf(this.leaf)))
  }

  /** Adds the last words of a range's first rows to `found`. Returns where to go on, or null at its end. */
  read(from: Row, to: Row, found: number[]): Row | null {
    if (!this.seekRow(...from)) return null
    const { width, words, leaf } = this
    const end = this.at + this.countOf(leaf) * width
    ;[this.a, this.b, this.c] = to
    const endsHere = this.compare(words, end - width) < 0
    for (let at = this.at + this.slot * width; at < end; at += width) {
      if (endsHere && this.compare(words, at) < 0) return null
      found.push(words[at + width - 1]!)
    }
    if (leaf + 1 === this.leafCount) return null
    const first = (leaf + 1) * this.stride + FIRST
    return [this.directory[first]!, this.directory[first + 1]!, width > 2 ? this.directory[first + 2]! : 0]
  }

  /** About how many rows a range has. */
  estimate(from: Row, to: Row): number {
    this.seek(...from)
    const { leaf, slot } = this
    const ends = Number(this.seek(...to)) + this.slot - slot
    if (this.leaf <= leaf) return this.leaf < leaf ? 0 : Math.max(0, ends)
    const counted = Math.min(this.leaf - leaf, COUNTED_LEAVES)
    let rows = 0
    for (let n = 0; n < counted; n++) rows += this.countOf(leaf + n)
    return ends + (rows * (this.leaf - leaf)) / counted
  }

  /** Negative if the sought row precedes the one at `words[at]`. */
  private compare(words: Int32Array, at: number): number {
    if (this.order !== null) return this.order(words[at]!)
    if (this.a !== words[at]) return this.a < words[at]! ? -1 : 1
    if (this.b !== words[at + 1]) return this.b < words[at + 1]! ? -1 : 1
    if (this.width === 2 || this.c === words[at + 2]) return 0
    return this.c < words[at + 2]! ? -1 : 1
  }

  /** Finds the place of a row, and opens its leaf; true if the row is there. */
  private seek(a: number, b: number, c: number): boolean {
    const { directory, stride, width } = this
    this.a = a
    this.b = b
    this.c = c
    this.leaf = this.slot = 0
    if (this.leafCount === 0) return false
    let low = 0
    for (let high = this.leafCount - 1; low < high;) {
      const middle = (low + high + 1) >>> 1
      if (this.compare(directory, middle * stride + FIRST) >= 0) low = middle
      else high = middle - 1
    }
    this.leaf = low
    const words = this.open(low)
    const count = this.countOf(low)
    low = 0
    for (let high = count; low < high;) {
      const middle = (low + high) >>> 1
      if (this.compare(words, this.at + middle * width) > 0) low = middle + 1
      else high = middle
    }
    this.slot = low
    return low < count && this.compare(words, this.at + low * width) === 0
  }

  /** Goes to the first row that does not precede this one; false if there is none. */
  private seekRow(a: number, b: number, c: number): boolean {
    this.seek(a, b, c)
    if (this.leafCount > 0 && this.slot < this.countOf(this.leaf)) return true
    if (this.leaf + 1 >= this.leafCount) return false
    this.open(++this.leaf)
    this.slot = 0
    return true
  }

  private open(leaf: number): Int32Array {
    this.at = this.leaves.read(this.directory[leaf * this.stride + BLOCK]!) >>> 2
    return (this.words = this.leaves.words)
  }

  private countOf(leaf: number): number {
    return this.directory[leaf * this.stride + COUNT]!
  }

  /** The leaf is open, and its first row may be another. */
  private setCount(leaf: number, count: number): void {
    const entry = leaf * this.stride
    this.directory[entry + COUNT] = count
    for (let n = 0; n < this.width; n++) this.directory[entry + FIRST + n] = this.words[this.at + n]!
  }

  /**
   * Splits the open, full leaf, and keeps the place. Documents mostly come in the order of their numbers, so
   * a leaf is cut at the end of a run that fills most of it: the part that is left behind then stays full.
   */
  private split(): void {
    const { leaf, slot, capacity, width, words, at } = this
    const half = capacity >>> 1
    const isLast = slot === capacity && leaf + 1 === this.leafCount
    const endsRun = words[at] === this.a && (slot === capacity || words[at + slot * width] !== this.a)
    const cut = slot > half && (isLast || endsRun) ? slot : half
    this.addLeaf(leaf + 1)
    this.open(leaf + 1).set(words.subarray(at + cut * width, at + capacity * width), this.at)
    this.setCount(leaf + 1, capacity - cut)
    this.directory[leaf * this.stride + COUNT] = cut
    if (slot <= cut && cut < capacity) return
    this.leaf++
    this.slot -= cut
  }

  /** Joins a leaf and the next one, if that leaves room. */
  private merge(leaf: number): boolean {
    if (leaf < 0 || leaf + 1 >= this.leafCount) return false
    const [count, more] = [this.countOf(leaf), this.countOf(leaf + 1)]
    if (count + more > (3 * this.capacity) / 4) return false
    const rows = this.open(leaf + 1).subarray(this.at, this.at + more * this.width)
    this.open(leaf).set(rows, this.at + count * this.width)
    this.setCount(leaf, count + more)
    this.removeLeaf(leaf + 1)
    return true
  }

  private addLeaf(leaf: number): void {
    const { stride } = this
    const used = this.leafCount++ * stride
    if (used === this.directory.length) {
      const old = this.directory
      this.directory = new Int32Array(2 * used)
      this.directory.set(old)
    }
    this.directory.copyWithin((leaf + 1) * stride, leaf * stride, used)
    this.directory[leaf * stride + BLOCK] = this.leaves.add(LEAF_BYTES)
    this.directory[leaf * stride + COUNT] = 0
  }

  private removeLeaf(leaf: number): void {
    const { stride, directory } = this
    this.leaves.remove(directory[leaf * stride + BLOCK]!)
    directory.copyWithin(leaf * stride, (leaf + 1) * stride, this.leafCount-- * stride)
  }
}
