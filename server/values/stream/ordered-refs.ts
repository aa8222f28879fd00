/**
 * An ordered set of references in the arena: leaves of up to LEAF_MAX references in the order of what they
 * refer to, and a directory of the leaves (`ordered-leaves.ts`). Of a stream: its nodes and pending entries
 * by ID, its groups and consumers by name. The keys stay in the blocks that are referred to; a subclass
 * compares with them.
 *
 * This file has the position, the search, and the changes at the position. A set that grows at its end and
 * shrinks at its beginning, as streams do, moves nothing.
 */
import { segmentIndex, wordIndex } from '../../memory/reference.ts'
import { COUNT, LEAF_HEAD, LEAVES, OrderedLeaves, PLACES, SIZE, START } from './ordered-leaves.ts'
import { shift } from './shift.ts'

/** A leaf of 1 KiB. */
const LEAF_MAX = 252
const LEAF_FIRST = 4
/** A leaf with fewer references is merged with a neighbour, if the result still has room. */
const LEAF_MIN = 48
const MERGED_MAX = 192

export abstract class OrderedRefs extends OrderedLeaves {
  /** The position: indexes of a leaf and of a reference in it; at the end, that of a missing leaf. */
  private leaf = 0
  private slot = 0

  /** Compares the searched key with that of `ref`: negative when less, 0 when equal, else positive. */
  protected abstract order(ref: number): number

  // Places
  // ---------------------------------------------------------------------------------------------------------

  /** The reference at the position, 0 at the end. */
  get current(): number {
    if (this.leaf >= this.words[this.w + LEAVES]!) return 0
    const leaf = this.leafAt(this.leaf)
    const words = this.arena.words[segmentIndex(leaf)]!
    const at = wordIndex(leaf)
    return words[at + LEAF_HEAD + words[at + START]! + this.slot]!
  }

  /** Moves to the first reference; returns it, 0 when there is none. */
  first(): number {
    this.leaf = 0
    this.slot = 0
    return this.current
  }

  last(): number {
    this.leaf = this.words[this.w + LEAVES]!
    this.slot = 0
    return this.previous()
  }

  next(): number {
    if (++this.slot >= this.countOf(this.leaf)) {
      this.leaf++
      this.slot = 0
    }
    return this.current
  }

  /** Moves to the previous reference; returns 0, without moving, at the first. */
  previous(): number {
    if (this.slot > 0) this.slot--
    else if (this.leaf > 0) {
      this.leaf--
      this.slot = this.countOf(this.leaf) - 1
    } else return 0
    return this.current
  }

  /**
   * Moves to the first reference whose key is not less than the searched one, or to the end; true when it is
   * equal.
   */
  protected seek(): boolean {
    const leaves = this.words[this.w + LEAVES]!
    const order = leaves === 0 ? 1 : this.order(this.lastOf(leaves - 1))
    if (order >= 0) {
      this.leaf = order > 0 ? leaves : leaves - 1
      this.slot = order > 0 ? 0 : this.countOf(leaves - 1) - 1
      return order === 0
    }
    // Finds the first leaf whose last reference is not less.
    let low = 0
    let high = leaves - 1
    while (low < high) {
      const middle = (low + high) >>> 1
      if (this.order(this.lastOf(middle)) > 0) low = middle + 1
      else high = middle
    }
    this.leaf = low
    return this.seekIn(this.leafAt(low))
  }

  private seekIn(leaf: number): boolean {
    const words = this.arena.words[segmentIndex(leaf)]!
    const at = wordIndex(leaf)
    const base = at + LEAF_HEAD + words[at + START]!
    let low = 0
    let high = words[at + COUNT]! - 1
    while (low < high) {
      const middle = (low + high) >>> 1
      const order = this.order(words[base + middle]!)
      if (order === 0) {
        this.slot = middle
        return true
      }
      if (order > 0) low = middle + 1
      else high = middle
    }
    this.slot = low
    return this.order(words[base + low]!) === 0
  }

  // Changes
  // ---------------------------------------------------------------------------------------------------------

  /** Adds a reference after all others. */
  append(ref: number): void {
    this.leaf = this.words[this.w + LEAVES]!
    this.slot = 0
    this.insert(ref)
  }

  /** Replaces the reference at the position by another with the same key. */
  replace(ref: number): void {
    const leaf = this.leafAt(this.leaf)
    const words = this.arena.words[segmentIndex(leaf)]!
    const at = wordIndex(leaf)
    words[at + LEAF_HEAD + words[at + START]! + this.slot] = ref
  }

  /** Inserts a reference before the one at the position. */
  insert(ref: number): void {
    const { words, w } = this
    words[w + SIZE]!++
    if (words[w + LEAVES] === 0) {
      this.addLeaf(0, this.newLeaf(LEAF_FIRST))
      this.leaf = 0
      this.slot = 0
    } else if (this.leaf === words[w + LEAVES]) {
      this.leaf--
      this.slot = this.countOf(this.leaf)
    }
    this.makeRoom()
    this.putIn(this.leafAt(this.leaf), this.slot, ref)
  }

  /** Makes room for one more reference in the current leaf, or moves the position to another leaf. */
  private makeRoom(): void {
    const leaf = this.leafAt(this.leaf)
    const words = this.arena.words[segmentIndex(leaf)]!
    const at = wordIndex(leaf)
    const count = words[at + COUNT]!
    if (count < words[at + PLACES]!) return
    if (count < LEAF_MAX) {
      this.setLeaf(this.leaf, this.resized(leaf, Math.min(LEAF_MAX, count * 2)))
      return
    }
    const atEnd = this.slot === count && this.leaf === this.words[this.w + LEAVES]! - 1
    const moved = atEnd ? 0 : count >>> 1
    const other = this.newLeaf(LEAF_MAX)
    const otherWords = this.arena.words[segmentIndex(other)]!
    const otherAt = wordIndex(other)
    const from = at + LEAF_HEAD + words[at + START]! + count - moved
    otherWords.set(words.subarray(from, from + moved), otherAt + LEAF_HEAD)
    otherWords[otherAt + COUNT] = moved
    words[at + COUNT] = count - moved
    this.addLeaf(this.leaf + 1, other)
    if (this.slot <= count - moved && !atEnd) return
    this.leaf++
    this.slot -= count - moved
  }

  private putIn(leaf: number, slot: number, ref: number): void {
    const words = this.arena.words[segmentIndex(leaf)]!
    const at = wordIndex(leaf)
    const start = words[at + START]!
    const count = words[at + COUNT]!
    const base = at + LEAF_HEAD
    words[at + COUNT] = count + 1
    const full = start + count === words[at + PLACES]!
    if (full || (start > 0 && slot < count >>> 1)) {
      shift(words, base + start, base + start + slot, -1)
      words[at + START] = start - 1
      words[base + start - 1 + slot] = ref
      return
    }
    shift(words, base + start + slot, base + start + count, 1)
    words[base + start + slot] = ref
  }

  /** Removes the reference at the position, which then refers to the next one. */
  remove(): void {
    const leaf = this.leafAt(this.leaf)
    const words = this.arena.words[segmentIndex(leaf)]!
    const at = wordIndex(leaf)
    const { slot } = this
    const start = words[at + START]!
    const count = words[at + COUNT]! - 1
    const base = at + LEAF_HEAD + start
    this.words[this.w + SIZE]!--
    words[at + COUNT] = count
    if (count === 0) {
      this.removeLeaf(this.leaf)
      this.slot = 0
      return
    }
    if (slot < count >>> 1) {
      shift(words, base, base + slot, 1)
      words[at + START] = start + 1
    } else shift(words, base + slot + 1, base + count + 1, -1)
    if (count < LEAF_MIN && this.words[this.w + LEAVES]! > 1) this.merge()
    if (this.slot >= this.countOf(this.leaf)) {
      this.leaf++
      this.slot = 0
    }
  }

  /** Merges the current leaf with a neighbour, if the result still has room. */
  private merge(): void {
    const lastLeaf = this.words[this.w + LEAVES]! - 1
    const left = this.leaf === lastLeaf ? this.leaf - 1 : this.leaf
    const leftCount = this.countOf(left)
    const rightCount = this.countOf(left + 1)
    if (leftCount + rightCount > MERGED_MAX) return
    const merged = this.resized(this.leafAt(left), LEAF_MAX)
    const right = this.leafAt(left + 1)
    const from = this.arena.words[segmentIndex(right)]!
    const fromAt = wordIndex(right)
    const words = this.arena.words[segmentIndex(merged)]!
    const at = wordIndex(merged)
    const first = fromAt + LEAF_HEAD + from[fromAt + START]!
    words.set(from.subarray(first, first + rightCount), at + LEAF_HEAD + leftCount)
    words[at + COUNT] = leftCount + rightCount
    const slot = this.leaf === left ? this.slot : this.slot + leftCount
    this.setLeaf(left, merged)
    this.removeLeaf(left + 1)
    this.leaf = left
    this.slot = slot
  }

  /** Removes the last reference and returns it; 0 when there is none. */
  takeLast(): number {
    const ref = this.last()
    if (ref !== 0) this.remove()
    return ref
  }

  // All at once
  // ---------------------------------------------------------------------------------------------------------

  /** All references, in order. */
  toArray(): Int32Array {
    const refs = new Int32Array(this.size)
    const leaves = this.words[this.w + LEAVES]!
    for (let n = 0, length = 0; n < leaves; n++) {
      const leaf = this.leafAt(n)
      const words = this.arena.words[segmentIndex(leaf)]!
      const at = wordIndex(leaf)
      const from = at + LEAF_HEAD + words[at + START]!
      refs.set(words.subarray(from, from + words[at + COUNT]!), length)
      length += words[at + COUNT]!
    }
    return refs
  }

  /** Removes the references for which `goes` returns true; it is called once for each, in order. */
  removeAll(goes: (ref: number) => boolean): void {
    const { words: head, w, arena } = this
    const leaves = head[w + LEAVES]!
    let taken = 0
    // The remaining ones move together, leaf by leaf, but never beyond the one that is read next.
    let filled = 0
    let to = head
    let toAt = 0
    let count = 0
    let places = 0
    for (let n = 0; n < leaves; n++) {
      const leaf = this.leafAt(n)
      const words = arena.words[segmentIndex(leaf)]!
      const at = wordIndex(leaf)
      const from = at + LEAF_HEAD + words[at + START]!
      const end = from + words[at + COUNT]!
      for (let i = from; i < end; i++) {
        const ref = words[i]!
        if (goes(ref)) {
          taken++
          continue
        }
        if (count === places) {
          if (places > 0) to[toAt + COUNT] = count
          const next = this.leafAt(filled++)
          to = arena.words[segmentIndex(next)]!
          toAt = wordIndex(next)
          places = to[toAt + PLACES]!
          to[toAt + START] = 0
          count = 0
        }
        to[toAt + LEAF_HEAD + count++] = ref
      }
    }
    if (places > 0) to[toAt + COUNT] = count
    head[w + SIZE]! -= taken
    for (let n = leaves - 1; n >= filled; n--) this.removeLeaf(n)
    this.first()
  }

  /** Removes all references; returns the number of their leaves. */
  clear(): number {
    const leaves = this.words[this.w + LEAVES]!
    for (let n = leaves - 1; n >= 0; n--) this.removeLeaf(n)
    this.words[this.w + SIZE] = 0
    this.slot = 0
    return leaves
  }
}
