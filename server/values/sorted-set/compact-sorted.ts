/**
 * Compacts a large sorted set: its table, then the nodes of its tree. Walks keep their position as a score
 * and a member, so nodes may move at any time.
 */

import type { Mover } from '../../memory/mover.ts'
import { doubleIndex, segmentIndex } from '../../memory/reference.ts'
import { MemberCompactor } from '../table/compact-members.ts'
import { ZSET_KIND } from '../table/member-table.ts'
import { CHILDREN, INNER_BYTES, NEXT, PREVIOUS } from './sorted-nodes.ts'
import { TREE_WORD } from './sorted-set.ts'
import { TREE_ROOT_BYTES } from './sorted-shape.ts'
import { SortedTree } from './sorted-tree.ts'

/** The work of a descent through the tree, for `Mover.work`. */
const DESCENT_WORK = 16

class MovingTree extends SortedTree {
  /** Descends to an entry, for `replaceHere`. */
  toEntry(ref: number): void {
    this.seekEntry(this.arena.doubles[segmentIndex(ref)]![doubleIndex(ref)]!, ref)
  }

  /** The entry that the last descent led to has moved. */
  replaceHere(ref: number): void {
    this.leafWords[this.leafRefs + this.index] = ref
    if (this.index === 0) this.fixSeparator(this.height, this.score(), ref)
  }

  /** Moves the nodes on the way to the item at a rank; returns the rank of the first item in its leaf. */
  movePath(rank: number, mover: Mover): number {
    this.seekRank(rank)
    const { pathNode, height, leaf } = this
    for (let level = 0; level < height; level++) {
      if (!mover.takes(pathNode[level]!)) continue
      pathNode[level] = mover.move(pathNode[level]!, INNER_BYTES)
      this.attach(level, pathNode[level]!)
    }
    if (mover.takes(leaf)) {
      const to = mover.move(leaf, this.leafBytes(leaf))
      const previous = this.word(to, PREVIOUS)
      const next = this.word(to, NEXT)
      if (previous !== 0) this.setWord(previous, NEXT, to)
      if (next !== 0) this.setWord(next, PREVIOUS, to)
      this.attach(height, to)
    }
    return rank - this.index
  }

  /** Makes `node` the path's node at `level`. */
  private attach(level: number, node: number): void {
    if (level === 0) this.setRoot(node, this.height)
    else this.setWord(this.pathNode[level - 1]!, CHILDREN + this.pathSlot[level - 1]!, node)
  }
}

export class SortedCompactor extends MemberCompactor {
  private readonly tree: MovingTree

  constructor(mover: Mover) {
    super(mover, ZSET_KIND, TREE_ROOT_BYTES)
    this.tree = new MovingTree(mover.arena)
  }

  override *compact(root: number): Generator<void> {
    yield* super.compact(root)
    const { mover, tree } = this
    // From the last leaf to the first: removals meanwhile then make none be skipped.
    for (let end = Number.POSITIVE_INFINITY; end > 0;) {
      this.open(root)
      this.openTree()
      if (tree.count === 0) return
      end = tree.movePath(Math.min(end, tree.count) - 1, mover)
      mover.work += DESCENT_WORK
      if (mover.tired) yield
    }
  }

  protected override moveEntry(ref: number): number {
    this.openTree()
    this.tree.toEntry(ref)
    this.mover.work += DESCENT_WORK
    const to = super.moveEntry(ref)
    this.tree.replaceHere(to)
    return to
  }

  private openTree(): void {
    this.tree.open(this.rootWords, this.rootAt + TREE_WORD)
  }
}
