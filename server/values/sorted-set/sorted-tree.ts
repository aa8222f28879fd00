/**
 * The tree of a large sorted set: a counted B+tree in the arena, ordered by score and, for equal scores, by
 * member. Its items are references to the entries of the set's member table, together with their scores. Each
 * child is stored with its number of items, so finding an item's rank, the item at a rank or the ends of a
 * range takes one descent. Redis has a skip list here, with about 37 bytes per member instead of 17.
 *
 * One object serves all trees, one after the other. A position consists of the open leaf and `index`; moving
 * to a neighbour costs almost nothing.
 */

import type { ReplyWriter } from '../../../shared/resp/reply-writer.ts'
import type { Arena } from '../../memory/arena.ts'
import { prefetchBlocks } from '../../memory/prefetch-blocks.ts'
import { byteIndex, doubleIndex, segmentIndex, wordIndex } from '../../memory/reference.ts'
import { contentAt, readLength } from '../table/member-entry.ts'
import { CHILDREN, COUNTS, LEAF_MAX, NEXT, PREVIOUS, SCORES, SEPARATORS } from './sorted-nodes.ts'
import { replyRun } from './sorted-reply.ts'
import { SortedShape } from './sorted-shape.ts'

/** A position as a number is the leaf times this, plus the index. */
const LEAF_UNIT = 128

export class SortedTree extends SortedShape {
  /** Index of the current item in the open leaf; may be one more than that of its last item. */
  index: number
  /** References that `cut` removed, in order. */
  readonly cutRefs: Int32Array

  constructor(arena: Arena) {
    super(arena)
    this.index = 0
    this.cutRefs = new Int32Array(LEAF_MAX)
  }

  // Changes
  // ---------------------------------------------------------------------------------------------------------

  /** Adds an entry with a score; its member must not be in the tree. */
  insert(score: number, ref: number): void {
    if (this.node !== 0) this.seekEntry(score, ref)
    else this.index = 0
    this.insertAt(this.index, score, ref)
  }

  /** `insert` for an entry that probably belongs after or before all others. */
  extend(score: number, ref: number): void {
    if (this.node === 0) this.index = 0
    else if (this.compareAt(this.count - 1, score, ref) < 0) this.index++
    else if (this.compareAt(0, score, ref) < 0) this.seekEntry(score, ref)
    this.insertAt(this.index, score, ref)
  }

  /** Descends to the item at a rank, and compares it with an entry. */
  private compareAt(rank: number, score: number, ref: number): number {
    this.seekRank(rank)
    if (this.score() !== score) return this.score() < score ? -1 : 1
    const bytes = this.arena.bytes[segmentIndex(ref)]!
    const at = byteIndex(ref) + 8
    return this.compareMember(this.ref(), bytes, contentAt(bytes, at), readLength(bytes, at))
  }

  /** Removes an entry, which must be in the tree with this score. */
  remove(score: number, ref: number): void {
    this.seekEntry(score, ref)
    this.removeHere()
  }

  /** Removes the item that the last descent led to. */
  removeHere(): void {
    this.removeAt(this.index, 1)
  }

  /** Changes the score of an entry. */
  move(from: number, to: number, ref: number): void {
    this.seekEntry(from, ref)
    const { index, leafScores, scoresAt } = this
    // If the neighbours stay the same, only the score changes. At the ends of a leaf, examining the
    // neighbours would take too long.
    if (
      index > 0 &&
      index < this.leafCount - 1 &&
      leafScores[scoresAt + index - 1]! < to &&
      leafScores[scoresAt + index + 1]! > to
    ) {
      leafScores[scoresAt + index] = to
      return
    }
    this.removeAt(index, 1)
    this.insert(to, ref)
  }

  /**
   * Removes up to `n` items from `rank` on, at most those of one leaf; their references are in `cutRefs`.
   * Returns how many were removed.
   */
  cut(rank: number, n: number): number {
    this.seekRank(rank)
    const { index, leafWords, leafRefs, cutRefs } = this
    const count = Math.min(n, this.leafCount - index)
    for (let i = 0; i < count; i++) cutRefs[i] = leafWords[leafRefs + index + i]!
    prefetchBlocks(this.arena, cutRefs, 0, count)
    this.removeAt(index, count)
    return count
  }

  /**
   * References of the first `n` items (`last`: of the last ones, in reverse order), at most those of one
   * leaf.
   */
  edge(last: boolean, n: number, into: Int32Array): number {
    this.seekRank(last ? this.count - 1 : 0)
    const { leafWords, leafRefs } = this
    const count = Math.min(n, this.leafCount)
    const end = leafRefs + this.leafCount - 1
    for (let i = 0; i < count; i++) into[i] = leafWords[last ? end - i : leafRefs + i]!
    return count
  }

  // Ways down. Each opens the leaf, sets `index` and leaves the path to the leaf behind.
  // ---------------------------------------------------------------------------------------------------------
  // -

  /** Descends to an entry with a score: to the entry itself, or to its position if it is to be inserted. */
  protected seekEntry(score: number, ref: number): void {
    const bytes = this.arena.bytes[segmentIndex(ref)]!
    const at = byteIndex(ref) + 8
    this.seek(score, bytes, contentAt(bytes, at), readLength(bytes, at))
  }

  /** Descends to the first item that is not below a member with a score. */
  seek(score: number, buf: Uint8Array, off: number, len: number): void {
    const { arena, pathNode, pathSlot, height } = this
    let node = this.node
    for (let level = 0; level < height; level++) {
      const words = arena.words[segmentIndex(node)]!
      const scores = arena.doubles[segmentIndex(node)]!
      const w = wordIndex(node)
      const s = doubleIndex(node) + SCORES
      // Finds the last child that begins at or before the item.
      let low = 1
      let high = words[w]!
      while (low < high) {
        const middle = (low + high) >>> 1
        const other = scores[s + middle]!
        if (
          other < score ||
          (other === score && this.compareMember(words[w + SEPARATORS + middle]!, buf, off, len) <= 0)
        ) {
          low = middle + 1
        } else high = middle
      }
      pathNode[level] = node
      pathSlot[level] = low - 1
      node = words[w + CHILDREN + low - 1]!
    }
    this.openLeaf(node)
    const { leafWords: words, leafScores: scores, scoresAt, leafRefs } = this
    let low = 0
    let high = this.leafCount
    while (low < high) {
      const middle = (low + high) >>> 1
      const other = scores[scoresAt + middle]!
      if (
        other < score ||
        (other === score && this.compareMember(words[leafRefs + middle]!, buf, off, len) < 0)
      ) {
        low = middle + 1
      } else high = middle
    }
    this.index = low
  }

  /** Like `toScore`; returns the item's rank, `count` when there is none. */
  seekScore(score: number, after: boolean): number {
    if (this.node === 0) return 0
    this.toScore(score, after)
    return this.pathRank()
  }

  /**
   * Descends to the first item at or above a score, or with `after`, above it; the tree must not be empty.
   */
  toScore(score: number, after: boolean): void {
    const { arena, pathNode, pathSlot, height } = this
    let node = this.node
    for (let level = 0; level < height; level++) {
      const scores = arena.doubles[segmentIndex(node)]!
      const s = doubleIndex(node) + SCORES
      let low = 1
      let high = this.word(node, 0)
      while (low < high) {
        const middle = (low + high) >>> 1
        const other = scores[s + middle]!
        if (other < score || (after && other === score)) low = middle + 1
        else high = middle
      }
      pathNode[level] = node
      pathSlot[level] = low - 1
      node = this.word(node, CHILDREN + low - 1)
    }
    this.openLeaf(node)
    const { leafScores: scores, scoresAt } = this
    let low = 0
    let high = this.leafCount
    while (low < high) {
      const middle = (low + high) >>> 1
      const other = scores[scoresAt + middle]!
      if (other < score || (after && other === score)) low = middle + 1
      else high = middle
    }
    this.index = low
  }

  /** `seekScore` for members, in a tree in which all scores are the same. */
  seekMember(buf: Uint8Array, off: number, len: number, after: boolean): number {
    if (this.node === 0) return 0
    const { pathNode, pathSlot, height } = this
    const most = after ? 0 : -1
    let node = this.node
    for (let level = 0; level < height; level++) {
      let low = 1
      let high = this.word(node, 0)
      while (low < high) {
        const middle = (low + high) >>> 1
        const order = this.compareMember(this.word(node, SEPARATORS + middle), buf, off, len)
        if (order <= most) low = middle + 1
        else high = middle
      }
      pathNode[level] = node
      pathSlot[level] = low - 1
      node = this.word(node, CHILDREN + low - 1)
    }
    this.openLeaf(node)
    let low = 0
    let high = this.leafCount
    while (low < high) {
      const middle = (low + high) >>> 1
      const order = this.compareMember(this.leafWords[this.leafRefs + middle]!, buf, off, len)
      if (order <= most) low = middle + 1
      else high = middle
    }
    this.index = low
    return this.pathRank()
  }

  /** Descends to the item at a rank below `count`. Counts the children from the nearer end of each node. */
  seekRank(rank: number): void {
    const { arena, pathNode, pathSlot, height } = this
    let node = this.node
    let total = this.count
    for (let level = 0; level < height; level++) {
      const words = arena.words[segmentIndex(node)]!
      const w = wordIndex(node)
      const counts = w + COUNTS
      let slot = 0
      if (rank < total >>> 1) {
        while (rank >= words[counts + slot]!) rank -= words[counts + slot++]!
      } else {
        slot = words[w]! - 1
        let start = total - words[counts + slot]!
        while (rank < start) start -= words[counts + --slot]!
        rank -= start
      }
      pathNode[level] = node
      pathSlot[level] = slot
      total = words[counts + slot]!
      node = words[w + CHILDREN + slot]!
    }
    this.openLeaf(node)
    this.index = rank
  }

  /** The rank of an entry, which must be in the tree with this score. */
  rankOf(score: number, ref: number): number {
    this.seekEntry(score, ref)
    return this.pathRank()
  }

  /** The rank of the position that the last descent led to. */
  private pathRank(): number {
    const { arena, pathNode, pathSlot, height } = this
    let rank = this.index
    for (let level = 0; level < height; level++) {
      const node = pathNode[level]!
      const words = arena.words[segmentIndex(node)]!
      const counts = wordIndex(node) + COUNTS
      for (let i = pathSlot[level]! - 1; i >= 0; i--) rank += words[counts + i]!
    }
    return rank
  }

  // The position
  // --------------------------------------------------------------------------------------------------------

  /** The entry at the current position. */
  ref(): number {
    return this.leafWords[this.leafRefs + this.index]!
  }

  score(): number {
    return this.leafScores[this.scoresAt + this.index]!
  }

  /** Moves to the next item; false at the end. */
  next(): boolean {
    this.index++
    return this.here()
  }

  /** Whether there is a current item; moves from the end of a leaf to the first item of the next one. */
  here(): boolean {
    if (this.index < this.leafCount) return true
    const next = this.leafWords[this.leafAt + NEXT]!
    if (next === 0) return false
    this.openLeaf(next)
    this.index = 0
    return true
  }

  /** Moves to the previous item; false at the beginning. */
  previous(): boolean {
    if (--this.index >= 0) return true
    const previous = this.leafWords[this.leafAt + PREVIOUS]!
    if (previous === 0) return false
    this.openLeaf(previous)
    this.index = this.leafCount - 1
    return true
  }

  /** `next` or `previous` for a caller that reads every entry: prefetches those of a leaf on entering it. */
  step(reverse: boolean): boolean {
    const { leaf } = this
    if (!(reverse ? this.previous() : this.next())) return false
    const { leafRefs } = this
    if (this.leaf !== leaf) prefetchBlocks(this.arena, this.leafWords, leafRefs, leafRefs + this.leafCount)
    return true
  }

  /**
   * Replies with `n` members from the current position on, forward or backward, like `replyRun`; there must
   * be that many. The position is invalid afterwards.
   */
  reply(reply: ReplyWriter, n: number, reverse: boolean, withScores: boolean): void {
    const step = reverse ? -1 : 1
    while (n > 0) {
      const { index, leafScores, scoresAt } = this
      const run = Math.min(n, reverse ? index + 1 : this.leafCount - index)
      const scores = withScores ? leafScores : null
      const at = this.leafRefs + index
      replyRun(reply, this.arena, this.leafWords, at, run, step, scores, scoresAt + index)
      n -= run
      if (n === 0) return
      this.openLeaf(this.leafWords[this.leafAt + (reverse ? PREVIOUS : NEXT)]!)
      this.index = reverse ? this.leafCount - 1 : 0
    }
  }

  /** The position as a number, valid while the tree does not change; never 0. */
  mark(): number {
    return (this.leaf >>> 0) * LEAF_UNIT + this.index
  }

  /** Returns to a position. */
  goTo(mark: number): void {
    this.openLeaf(Math.floor(mark / LEAF_UNIT) | 0)
    this.index = mark & (LEAF_UNIT - 1)
  }
}
