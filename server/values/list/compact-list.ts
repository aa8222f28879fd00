/**
 * Compacts a quicklist, from its first node to its last. A walk knows nodes by their references, so under a
 * walk only their bodies move.
 */
import type { Compactor, Mover } from '../../memory/mover.ts'
import { HEAD, QuicklistChain, ROOT_BYTES, TAIL } from './quicklist-chain.ts'
import { BODY, CAPACITY, NEXT, NODE_BYTES, PREV } from './quicklist-node.ts'

/** The work of following a link, which is likely to miss the processor's cache, for `Mover.work`. */
const LINK_WORK = 4

export class ListCompactor extends QuicklistChain implements Compactor {
  readonly rootBytes: number
  private readonly mover: Mover

  constructor(mover: Mover) {
    super(mover.arena)
    this.rootBytes = ROOT_BYTES
    this.mover = mover
  }

  *compact(root: number): Generator<void> {
    const { mover, walks } = this
    this.open(root)
    for (walks.bookmark = this.head; walks.bookmark !== 0;) {
      walks.bookmark = this.moveNode(walks.bookmark)
      mover.work += LINK_WORK
      if (mover.tired) yield
    }
  }

  /** Returns the next node. */
  private moveNode(ref: number): number {
    const { mover, node, root } = this
    node.skim(ref)
    const { words, w, prev, next } = node
    if (mover.takes(words[w + BODY]!)) {
      if (this.walks.size !== 0) this.tell()
      words[w + BODY] = mover.move(words[w + BODY]!, words[w + CAPACITY]!)
    }
    if (!mover.takesUnwalked(ref, root)) return next
    const to = mover.move(ref, NODE_BYTES)
    if (prev !== 0) this.setLink(prev, NEXT, to)
    else this.words[this.w + HEAD] = to
    if (next !== 0) this.setLink(next, PREV, to)
    else this.words[this.w + TAIL] = to
    return next
  }
}
