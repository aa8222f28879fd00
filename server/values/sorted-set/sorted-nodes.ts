/**
 * The nodes of a sorted set's tree (see `sorted-tree.ts`): their layout in the arena, and how items and
 * children are moved within and between them.
 *
 *   leaf    count | previous leaf | next leaf | capacity (8 bits), place of the first item (24), then runs
 *           of, per place: score | reference
 *   inner   count (four words), then runs of, per child: score and reference of its first item (the
 *           separator) | child | items below it
 *
 * Scores are stored side by side, so searching a leaf touches only a few cache lines, and members are read
 * only for equal scores. A leaf has room at both ends: insertions and removals at an end move nothing, and
 * others move only the shorter side. The separator of a child is exact, except for a node's first one, which
 * is never read.
 */

import { compareBytes } from '../../../shared/bytes/text.ts'
import type { Arena } from '../../memory/arena.ts'
import { byteIndex, doubleIndex, segmentIndex, wordIndex } from '../../memory/reference.ts'
import { contentAt, readLength } from '../table/member-entry.ts'

/**
 * Capacities of leaves; each fills its size class. Only a leaf that is the whole tree has less than the last.
 */
const LEAF_CAPACITIES = [4, 9, 20, 41, 68]
export const LEAF_MAX = 68
export const INNER_MAX = 63
const HEADER_BYTES = 16
const ITEM_BYTES = 12
const CHILD_BYTES = 20
export const INNER_BYTES: number = HEADER_BYTES + INNER_MAX * CHILD_BYTES
/** Word offsets in a leaf. */
export const PREVIOUS = 1
export const NEXT = 2
export const SHAPE = 3
export const CAPACITY_MASK = 0xff
export const START_SHIFT = 8
/** Where scores begin in leaves and inner nodes, in doubles. */
export const SCORES = 2
/** Where a leaf's references begin, in words, before adding two words per place. */
export const REFS = 4
/** Word offsets in an inner node. */
export const SEPARATORS: number = REFS + INNER_MAX * 2
export const CHILDREN: number = SEPARATORS + INNER_MAX
export const COUNTS: number = CHILDREN + INNER_MAX

const NO_WORDS = new Int32Array(0)
const NO_DOUBLES = new Float64Array(0)

export class SortedNodes {
  readonly arena: Arena
  /** Bytes of allocated minus freed nodes, since the owner last asked. */
  grown: number
  /** The open leaf: its position in words, its count, and where its scores and references begin. */
  protected leaf: number
  protected leafWords: Int32Array
  protected leafAt: number
  protected leafScores: Float64Array
  protected scoresAt: number
  protected leafRefs: number
  protected leafCount: number

  constructor(arena: Arena) {
    this.arena = arena
    this.grown = 0
    this.leaf = 0
    this.leafWords = NO_WORDS
    this.leafAt = 0
    this.leafScores = NO_DOUBLES
    this.scoresAt = 0
    this.leafRefs = 0
    this.leafCount = 0
  }

  protected openLeaf(ref: number): void {
    const segment = segmentIndex(ref)
    const d = doubleIndex(ref)
    const w = d << 1
    const words = this.arena.words[segment]!
    const shape = words[w + SHAPE]!
    const start = shape >>> START_SHIFT
    this.leaf = ref
    this.leafWords = words
    this.leafAt = w
    this.leafScores = this.arena.doubles[segment]!
    this.scoresAt = d + SCORES + start
    this.leafRefs = w + REFS + ((shape & CAPACITY_MASK) << 1) + start
    this.leafCount = words[w]!
  }

  // Blocks
  // ---------------------------------------------------------------------------------------------------------

  protected newLeaf(capacity: number): number {
    const size = HEADER_BYTES + capacity * ITEM_BYTES
    const ref = this.arena.alloc(size)
    const words = this.arena.words[segmentIndex(ref)]!
    const w = wordIndex(ref)
    words[w] = 0
    words[w + PREVIOUS] = 0
    words[w + NEXT] = 0
    words[w + SHAPE] = capacity
    this.grown += this.arena.goodSize(size)
    return ref
  }

  protected leafBytes(ref: number): number {
    return HEADER_BYTES + (this.word(ref, SHAPE) & CAPACITY_MASK) * ITEM_BYTES
  }

  protected freeLeaf(ref: number): void {
    const size = this.leafBytes(ref)
    this.arena.free(ref, size)
    this.grown -= this.arena.goodSize(size)
  }

  protected newInner(): number {
    const ref = this.arena.alloc(INNER_BYTES)
    this.setWord(ref, 0, 0)
    this.grown += this.arena.goodSize(INNER_BYTES)
    return ref
  }

  protected freeInner(ref: number): void {
    this.arena.free(ref, INNER_BYTES)
    this.grown -= this.arena.goodSize(INNER_BYTES)
  }

  protected word(ref: number, offset: number): number {
    return this.arena.words[segmentIndex(ref)]![wordIndex(ref) + offset]!
  }

  protected setWord(ref: number, offset: number, value: number): void {
    this.arena.words[segmentIndex(ref)]![wordIndex(ref) + offset] = value
  }

  // Items of leaves
  // -------------------------------------------------------------------------------------------------------

  /** Inserts an item at `index` of the open leaf, which must have room. */
  protected putItem(index: number, score: number, ref: number): void {
    const count = this.leafCount
    const front = index < count - index
    const start = this.leafStart()
    const free = this.leafCapacity() - count
    if (start === (front ? 0 : free)) this.shiftItems(((front ? free + 1 : free) >>> 1) - start)
    if (front) {
      this.moveItems(0, -1, index)
      this.moveStart(-1)
    } else this.moveItems(index, index + 1, count - index)
    this.leafScores[this.scoresAt + index] = score
    this.leafWords[this.leafRefs + index] = ref
    this.leafWords[this.leafAt] = ++this.leafCount
  }

  /** Removes `n` items at `index` from the open leaf. */
  protected dropItems(index: number, n: number): void {
    const count = this.leafCount - n
    if (index < count - index) {
      this.moveItems(0, n, index)
      this.moveStart(n)
    } else this.moveItems(index + n, index, count - index)
    this.leafWords[this.leafAt] = count
    this.leafCount = count
  }

  /** Makes room for `n` items at the front of the open leaf; the caller writes them and the count. */
  protected openFrontOfLeaf(n: number): void {
    const start = this.leafStart()
    if (start < n) this.shiftItems(n - start)
    this.moveStart(-n)
  }

  /** Moves the open leaf's items so that all free room is after them. */
  protected openEndOfLeaf(): void {
    this.shiftItems(-this.leafStart())
  }

  /** Moves all items of the open leaf by a number of places. */
  private shiftItems(by: number): void {
    this.moveItems(0, by, this.leafCount)
    this.moveStart(by)
  }

  /** Moves `n` items of the open leaf, overwriting what is there. */
  private moveItems(from: number, to: number, n: number): void {
    const { leafWords: words, leafScores: scores, scoresAt, leafRefs } = this
    if (to > from) {
      for (let i = n - 1; i >= 0; i--) {
        scores[scoresAt + to + i] = scores[scoresAt + from + i]!
        words[leafRefs + to + i] = words[leafRefs + from + i]!
      }
      return
    }
    for (let i = 0; i < n; i++) {
      scores[scoresAt + to + i] = scores[scoresAt + from + i]!
      words[leafRefs + to + i] = words[leafRefs + from + i]!
    }
  }

  /** The place of the open leaf's first item. */
  protected leafStart(): number {
    return this.leafWords[this.leafAt + SHAPE]! >>> START_SHIFT
  }

  private moveStart(by: number): void {
    this.leafWords[this.leafAt + SHAPE]! += by << START_SHIFT
    this.scoresAt += by
    this.leafRefs += by
  }

  /**
   * Copies `n` items from one leaf to another, overwriting what is there; the caller updates the counts. The
   * other leaf is open afterwards.
   */
  protected copyItems(from: number, fromIndex: number, to: number, toIndex: number, n: number): void {
    this.openLeaf(from)
    const { leafWords: source, leafScores: sourceScores } = this
    const sourceAt = this.leafRefs + fromIndex
    const scoresFrom = this.scoresAt + fromIndex
    this.openLeaf(to)
    const { leafWords: target, leafScores: targetScores } = this
    const targetAt = this.leafRefs + toIndex
    const scoresTo = this.scoresAt + toIndex
    for (let i = 0; i < n; i++) target[targetAt + i] = source[sourceAt + i]!
    for (let i = 0; i < n; i++) targetScores[scoresTo + i] = sourceScores[scoresFrom + i]!
  }

  /** Moves the full root leaf to a block with the next capacity. */
  protected enlarged(leaf: number): number {
    const count = this.word(leaf, 0)
    const larger = this.newLeaf(LEAF_CAPACITIES.find(capacity => capacity > count)!)
    this.copyItems(leaf, 0, larger, 0, count)
    this.setWord(larger, 0, count)
    this.freeLeaf(leaf)
    return larger
  }

  /** Number of places in the open leaf. */
  protected leafCapacity(): number {
    return this.leafWords[this.leafAt + SHAPE]! & CAPACITY_MASK
  }

  protected firstCapacity(): number {
    return LEAF_CAPACITIES[0]!
  }

  // Children of inner nodes
  // ---------------------------------------------------------------------------------------------------------

  /** Inserts a child at `index`, with its separator and count; the node must have room. */
  protected putChild(
    node: number,
    index: number,
    score: number,
    separator: number,
    child: number,
    below: number,
  ): void {
    const count = this.word(node, 0)
    this.shiftChildren(node, index, index + 1, count - index)
    this.setWord(node, 0, count + 1)
    this.setSeparator(node, index, score, separator)
    this.setWord(node, CHILDREN + index, child)
    this.setWord(node, COUNTS + index, below)
  }

  protected dropChild(node: number, index: number): void {
    const count = this.word(node, 0) - 1
    this.shiftChildren(node, index + 1, index, count - index)
    this.setWord(node, 0, count)
  }

  protected setSeparator(node: number, index: number, score: number, ref: number): void {
    this.setWord(node, SEPARATORS + index, ref)
    this.arena.doubles[segmentIndex(node)]![doubleIndex(node) + SCORES + index] = score
  }

  protected separatorScore(node: number, index: number): number {
    return this.arena.doubles[segmentIndex(node)]![doubleIndex(node) + SCORES + index]!
  }

  private shiftChildren(node: number, from: number, to: number, n: number): void {
    if (n <= 0) return
    const words = this.arena.words[segmentIndex(node)]!
    const w = wordIndex(node)
    const scores = this.arena.doubles[segmentIndex(node)]!
    const s = doubleIndex(node) + SCORES
    scores.copyWithin(s + to, s + from, s + from + n)
    words.copyWithin(w + SEPARATORS + to, w + SEPARATORS + from, w + SEPARATORS + from + n)
    words.copyWithin(w + CHILDREN + to, w + CHILDREN + from, w + CHILDREN + from + n)
    words.copyWithin(w + COUNTS + to, w + COUNTS + from, w + COUNTS + from + n)
  }

  /** Copies `n` children to another inner node, overwriting what is there; the caller updates the counts. */
  protected copyChildren(from: number, fromIndex: number, to: number, toIndex: number, n: number): void {
    for (let i = 0; i < n; i++) {
      const score = this.separatorScore(from, fromIndex + i)
      this.setSeparator(to, toIndex + i, score, this.word(from, SEPARATORS + fromIndex + i))
      this.setWord(to, CHILDREN + toIndex + i, this.word(from, CHILDREN + fromIndex + i))
      this.setWord(to, COUNTS + toIndex + i, this.word(from, COUNTS + fromIndex + i))
    }
  }

  /** Makes room for `n` children at the front of a node. */
  protected openFront(node: number, n: number): void {
    this.shiftChildren(node, 0, n, this.word(node, 0))
  }

  /** Removes `n` children from the front of a node; the caller updates its count. */
  protected closeFront(node: number, n: number): void {
    this.shiftChildren(node, n, 0, this.word(node, 0) - n)
  }

  /** Number of items below an inner node. */
  protected below(node: number): number {
    let sum = 0
    for (let i = this.word(node, 0) - 1; i >= 0; i--) sum += this.word(node, COUNTS + i)
    return sum
  }

  // Members
  // ---------------------------------------------------------------------------------------------------------

  /**
   * Compares the member of an entry with `buf[off, off + len)`: like memcmp; if one is a prefix of the other,
   * the shorter comes first.
   */
  protected compareMember(ref: number, buf: Uint8Array, off: number, len: number): number {
    const bytes = this.arena.bytes[segmentIndex(ref)]!
    const at = byteIndex(ref) + 8
    return compareBytes(bytes, contentAt(bytes, at), readLength(bytes, at), buf, off, len)
  }
}
