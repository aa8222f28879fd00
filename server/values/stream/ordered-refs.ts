/**
 * An ordered set of references in the arena: leaves of up to LEAF_MAX references in the order of what they
 * refer to, and a directory of the leaves. Of a stream: its nodes and pending entries by ID, its groups and
 * consumers by name. The keys stay in the blocks that are referred to; a subclass compares with them. The set
 * itself is four words, its head, in a block of its owner's.
 *
 *   head  the directory, or the only leaf | leaves | references | words of room in the directory
 *   leaf  first used place | references | places | - | the places, a word each
 *
 * One object serves every set of a kind, opened on one head after the other. What grows at its end, shrinks
 * at its beginning, as streams do, moves nothing.
 */
import type { Arena } from '../../memory/arena.ts'
import { segmentIndex, wordIndex } from '../../memory/reference.ts'
import { shift } from './shift.ts'

/** Words of a head. */
export const HEAD_WORDS = 4
export const DIRECTORY = 0
export const LEAVES = 1
const SIZE = 2
export const ROOM = 3

export const LEAF_HEAD = 4
export const START = 0
export const COUNT = 1
export const PLACES = 2
/** A leaf of 1 KiB. */
const LEAF_MAX = 252
const LEAF_FIRST = 4
/** A leaf with fewer references is merged with a neighbour, if the result still has room. */
const LEAF_MIN = 48
const MERGED_MAX = 192

export abstract class OrderedRefs {
  /** Bytes of allocated minus freed blocks, since the owner last asked. */
  grown: number
  protected readonly arena: Arena
  private words: Int32Array
  private w: number
  /** The position: indexes of a leaf and of a reference in it; at the end, that of a missing leaf. */
  private leaf: number
  private slot: number

  constructor(arena: Arena) {
    this.grown = 0
    this.arena = arena
    this.words = new Int32Array(HEAD_WORDS)
    this.w = 0
    this.leaf = 0
    this.slot = 0
  }

  /** Compares the searched key with that of `ref`: negative when less, 0 when equal, else positive. */
  protected abstract order(ref: number): number

  /** Turns four words into the head of an empty set and opens it. */
  create(words: Int32Array, w: number): void {
    words.fill(0, w, w + HEAD_WORDS)
    this.open(words, w)
  }

  open(words: Int32Array, w: number): void {
    this.words = words
    this.w = w
  }

  get size(): number {
    return this.words[this.w + SIZE]!
  }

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

  private leafAt(n: number): number {
    const { words, w } = this
    const directory = words[w + DIRECTORY]!
    if (words[w + LEAVES] === 1) return directory
    return this.arena.words[segmentIndex(directory)]![wordIndex(directory) + n]!
  }

  private countOf(n: number): number {
    if (n >= this.words[this.w + LEAVES]!) return 0
    const leaf = this.leafAt(n)
    return this.arena.words[segmentIndex(leaf)]![wordIndex(leaf) + COUNT]!
  }

  private lastOf(n: number): number {
    const leaf = this.leafAt(n)
    const words = this.arena.words[segmentIndex(leaf)]!
    const at = wordIndex(leaf)
    return words[at + LEAF_HEAD + words[at + START]! + words[at + COUNT]! - 1]!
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
    return leaves
  }

  /** Size of leaves and directory in bytes. */
  get bytes(): number {
    const { words, w, arena } = this
    const leaves = words[w + LEAVES]!
    let bytes = leaves > 1 ? arena.goodSize(words[w + ROOM]! * 4) : 0
    for (let n = 0; n < leaves; n++) {
      const leaf = this.leafAt(n)
      const places = arena.words[segmentIndex(leaf)]![wordIndex(leaf) + PLACES]!
      bytes += arena.goodSize((LEAF_HEAD + places) * 4)
    }
    return bytes
  }

  /** Moves the contents of this set to the empty one with its head at `words[w]`. */
  moveTo(words: Int32Array, w: number): void {
    words.set(this.words.subarray(this.w, this.w + HEAD_WORDS), w)
    this.words.fill(0, this.w, this.w + HEAD_WORDS)
  }

  // Leaves and directory
  // ---------------------------------------------------------------------------------------------------------

  private newLeaf(places: number): number {
    const leaf = this.alloc(LEAF_HEAD + places)
    const words = this.arena.words[segmentIndex(leaf)]!
    const at = wordIndex(leaf)
    words[at + START] = 0
    words[at + COUNT] = 0
    words[at + PLACES] = places
    return leaf
  }

  /** Copies a leaf to one with `places` places, with the references in the first ones; frees the old one. */
  private resized(leaf: number, places: number): number {
    const next = this.newLeaf(places)
    const from = this.arena.words[segmentIndex(leaf)]!
    const fromAt = wordIndex(leaf)
    const words = this.arena.words[segmentIndex(next)]!
    const at = wordIndex(next)
    const first = fromAt + LEAF_HEAD + from[fromAt + START]!
    const count = from[fromAt + COUNT]!
    words.set(from.subarray(first, first + count), at + LEAF_HEAD)
    words[at + COUNT] = count
    this.free(leaf, LEAF_HEAD + from[fromAt + PLACES]!)
    return next
  }

  private setLeaf(n: number, leaf: number): void {
    const { words, w } = this
    const directory = words[w + DIRECTORY]!
    if (words[w + LEAVES] === 1) words[w + DIRECTORY] = leaf
    else this.arena.words[segmentIndex(directory)]![wordIndex(directory) + n] = leaf
  }

  private addLeaf(n: number, leaf: number): void {
    const { words, w } = this
    const leaves = words[w + LEAVES]!
    if (leaves === 0) {
      words[w + LEAVES] = 1
      words[w + DIRECTORY] = leaf
      return
    }
    if (leaves === 1 || leaves === words[w + ROOM]) this.growDirectory(leaves)
    const directory = words[w + DIRECTORY]!
    const target = this.arena.words[segmentIndex(directory)]!
    const at = wordIndex(directory)
    shift(target, at + n, at + leaves, 1)
    target[at + n] = leaf
    words[w + LEAVES] = leaves + 1
  }

  private growDirectory(leaves: number): void {
    const { words, w } = this
    const old = words[w + DIRECTORY]!
    const room = leaves === 1 ? 4 : leaves * 2
    const directory = this.alloc(room)
    const target = this.arena.words[segmentIndex(directory)]!
    const at = wordIndex(directory)
    if (leaves === 1) target[at] = old
    else {
      const from = wordIndex(old)
      target.set(this.arena.words[segmentIndex(old)]!.subarray(from, from + leaves), at)
      this.free(old, words[w + ROOM]!)
    }
    words[w + DIRECTORY] = directory
    words[w + ROOM] = room
  }

  /** Frees a leaf; if the position was in it, it moves to the beginning of the next. */
  private removeLeaf(n: number): void {
    const { words, w } = this
    const leaf = this.leafAt(n)
    const leaves = words[w + LEAVES]! - 1
    const places = this.arena.words[segmentIndex(leaf)]![wordIndex(leaf) + PLACES]!
    this.free(leaf, LEAF_HEAD + places)
    if (this.leaf === n) this.slot = 0
    if (leaves === 0) words[w + DIRECTORY] = 0
    else {
      const directory = words[w + DIRECTORY]!
      const target = this.arena.words[segmentIndex(directory)]!
      const at = wordIndex(directory)
      shift(target, at + n + 1, at + leaves + 1, -1)
      if (leaves === 1) {
        words[w + DIRECTORY] = target[at]!
        this.free(directory, words[w + ROOM]!)
        words[w + ROOM] = 0
      }
    }
    words[w + LEAVES] = leaves
  }

  private alloc(words: number): number {
    this.grown += this.arena.goodSize(words * 4)
    return this.arena.alloc(words * 4)
  }

  private free(ref: number, words: number): void {
    this.grown -= this.arena.goodSize(words * 4)
    this.arena.free(ref, words * 4)
  }
}
