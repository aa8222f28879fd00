/**
 * The memory of an `OrderedRefs`: its leaves, and the directory that lists them. The set itself is four
 * words, its head, in a block of its owner's.
 *
 *   head  the directory, or the only leaf | leaves | references | words of room in the directory
 *   leaf  first used place | references | places | - | the places, a word each
 *
 * One object serves every set of a kind, opened on one head after the other.
 */
import type { Arena } from '../../memory/arena.ts'
import { segmentIndex, wordIndex } from '../../memory/reference.ts'
import { shift } from './shift.ts'

/** Words of a head. */
export const HEAD_WORDS = 4
export const DIRECTORY = 0
export const LEAVES = 1
export const SIZE = 2
export const ROOM = 3

export const LEAF_HEAD = 4
export const START = 0
export const COUNT = 1
export const PLACES = 2

export abstract class OrderedLeaves {
  /** Bytes of allocated minus freed blocks, since the owner last asked. */
  grown: number
  protected readonly arena: Arena
  protected words: Int32Array
  protected w: number

  constructor(arena: Arena) {
    this.grown = 0
    this.arena = arena
    this.words = new Int32Array(HEAD_WORDS)
    this.w = 0
  }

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

  protected leafAt(n: number): number {
    const { words, w } = this
    const directory = words[w + DIRECTORY]!
    if (words[w + LEAVES] === 1) return directory
    return this.arena.words[segmentIndex(directory)]![wordIndex(directory) + n]!
  }

  protected countOf(n: number): number {
    if (n >= this.words[this.w + LEAVES]!) return 0
    const leaf = this.leafAt(n)
    return this.arena.words[segmentIndex(leaf)]![wordIndex(leaf) + COUNT]!
  }

  protected lastOf(n: number): number {
    const leaf = this.leafAt(n)
    const words = this.arena.words[segmentIndex(leaf)]!
    const at = wordIndex(leaf)
    return words[at + LEAF_HEAD + words[at + START]! + words[at + COUNT]! - 1]!
  }

  protected newLeaf(places: number): number {
    const leaf = this.alloc(LEAF_HEAD + places)
    const words = this.arena.words[segmentIndex(leaf)]!
    const at = wordIndex(leaf)
    words[at + START] = 0
    words[at + COUNT] = 0
    words[at + PLACES] = places
    return leaf
  }

  /** Copies a leaf to one with `places` places, with the references in the first ones; frees the old one. */
  protected resized(leaf: number, places: number): number {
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

  protected setLeaf(n: number, leaf: number): void {
    const { words, w } = this
    const directory = words[w + DIRECTORY]!
    if (words[w + LEAVES] === 1) words[w + DIRECTORY] = leaf
    else this.arena.words[segmentIndex(directory)]![wordIndex(directory) + n] = leaf
  }

  protected addLeaf(n: number, leaf: number): void {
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

  /** Frees a leaf and takes it out of the directory. */
  protected removeLeaf(n: number): void {
    const { words, w } = this
    const leaf = this.leafAt(n)
    const leaves = words[w + LEAVES]! - 1
    const places = this.arena.words[segmentIndex(leaf)]![wordIndex(leaf) + PLACES]!
    this.free(leaf, LEAF_HEAD + places)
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
