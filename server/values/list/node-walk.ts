/**
 * Walks over a list that changes meanwhile: returns every node that existed at the start once, in its
 * original state and order. A node that is still ahead is copied before it changes; a removed node is kept,
 * and new nodes are skipped.
 *
 * Copied and kept nodes wait in chains, linked by their own NEXT, before the node that follows them, or at
 * the end. They do not belong to any list, and the walk frees them.
 */
import { type Borrower, Loan } from '../../memory/loan.ts'
import { RefSet } from '../../memory/ref-set.ts'
import type { PartWalk, Walks } from '../../memory/walks.ts'
import type { Quicklist } from './quicklist.ts'
import { NEXT, QuicklistNode } from './quicklist-node.ts'

/** Number of nodes that are skipped at a time. */
const PASSED = 256
/** Number of nodes that are lent at a time. */
const LENT = 32
const NONE = new Int32Array(0)

/** A chain of waiting nodes; 0 is no node. */
interface Chain {
  first: number
  last: number
}

export class NodeWalk implements PartWalk {
  private readonly node: QuicklistNode
  private readonly walks: Walks
  /** The next node of the list, 0 after the last. */
  private at: number
  /**
   * Nodes of the list that must not be returned themselves (again); may contain nodes that no longer exist.
   */
  private readonly done = new RefSet()
  /** The nodes to return before a given node. */
  private readonly before = new Map<number, Chain>()
  private readonly atEnd: Chain
  /** The last node that `pull` returned if it must be freed, else 0. */
  private spent = 0
  private readonly loan = new Loan()

  /** Begins a walk over the open list. */
  constructor(quicklist: Quicklist) {
    this.node = new QuicklistNode(quicklist.arena)
    this.walks = quicklist.arena.walks
    this.at = quicklist.head
    this.atEnd = { first: 0, last: 0 }
  }

  lend(borrower: Borrower): Int32Array {
    if (this.settle()) return NONE
    const refs: number[] = []
    for (let ref = this.at; ref !== 0 && refs.length < LENT; ref = this.behind(ref)) {
      if (this.before.has(ref) || this.done.has(ref)) break
      refs.push(ref)
    }
    const lent = Int32Array.from(refs)
    if (refs.length > 0) this.loan.begin(borrower, lent)
    return lent
  }

  /** Ends the loan; true when the nodes came back. Nodes that were copied count as returned. */
  private settle(): boolean {
    const outcome = this.loan.end()
    if (outcome === 'copied') {
      const { refs } = this.loan
      for (const ref of refs) this.done.add(ref)
      this.at = this.behind(refs.at(-1)!)
    }
    return outcome === 'back'
  }

  /** A returned node is valid until the next call. */
  pull(): number {
    this.settle()
    this.free(this.spent)
    this.spent = 0
    const { at, before } = this
    if (at === 0) return this.take(this.atEnd)
    const chain = before.get(at)
    if (chain !== undefined) {
      const ref = this.take(chain)
      if (chain.first === 0) before.delete(at)
      return ref
    }
    if (this.done.has(at)) return 0
    this.done.add(at)
    this.at = this.behind(at)
    return at
  }

  private take(chain: Chain): number {
    const ref = chain.first
    if (ref === 0) return 0
    chain.first = this.behind(ref)
    this.spent = ref
    return ref
  }

  /** Skips nodes, after `pull` has returned 0; false at the end. */
  fill(): boolean {
    for (let n = 0; n < PASSED && this.at !== 0; n++) {
      if (this.before.has(this.at) || !this.done.has(this.at)) return true
      this.at = this.behind(this.at)
    }
    return this.at !== 0 || this.atEnd.first !== 0
  }

  changing(ref: number): void {
    if (this.loan.has(ref)) this.settle()
    if (this.done.has(ref)) return
    this.done.add(ref)
    this.node.skim(ref)
    if (!this.walks.mayCopy(this.node.used)) return
    const copy = this.node.copied()
    this.count(this.node.grown)
    this.append(this.chainBefore(ref), copy)
  }

  keeps(ref: number): boolean {
    if (this.loan.has(ref)) this.settle()
    const { before } = this
    const kept = !this.done.has(ref)
    const next = this.behind(ref)
    if (this.at === ref) this.at = next
    const chain = before.get(ref) ?? { first: 0, last: 0 }
    before.delete(ref)
    if (kept) {
      this.node.skim(ref)
      this.node.disown()
      this.count(-this.node.grown)
      this.append(chain, ref)
    }
    if (chain.first !== 0) this.prepend(next === 0 ? this.atEnd : this.chainBefore(next), chain)
    return kept
  }

  entered(ref: number): void {
    this.done.add(ref)
  }

  /** Copies the rest of the list. */
  finish(): void {
    this.settle()
    const rest: Chain = { first: 0, last: 0 }
    for (; this.at !== 0; this.at = this.behind(this.at)) {
      this.changing(this.at)
      const chain = this.before.get(this.at)
      if (chain === undefined) continue
      this.before.delete(this.at)
      this.prepend(chain, rest)
      rest.first = chain.first
      rest.last = chain.last
    }
    this.prepend(this.atEnd, rest)
  }

  /** Abandons the walk and frees the waiting nodes. */
  drop(): void {
    this.settle()
    this.free(this.spent)
    this.spent = 0
    for (const chain of [...this.before.values(), this.atEnd]) {
      for (let ref = chain.first; ref !== 0;) {
        const next = this.behind(ref)
        this.free(ref)
        ref = next
      }
      chain.first = 0
    }
    this.before.clear()
    this.at = 0
  }

  private free(ref: number): void {
    if (ref === 0) return
    this.node.skim(ref)
    this.node.destroy()
    this.count(this.node.grown)
  }

  /** Adds to the number of bytes held. */
  private count(bytes: number): void {
    this.walks.keptBytes += bytes
    this.node.grown = 0
  }

  private behind(ref: number): number {
    this.node.skim(ref)
    return this.node.next
  }

  private link(ref: number, next: number): void {
    this.node.skim(ref)
    this.node.words[this.node.w + NEXT] = next
  }

  private chainBefore(ref: number): Chain {
    let chain = this.before.get(ref)
    if (chain === undefined) {
      chain = { first: 0, last: 0 }
      this.before.set(ref, chain)
    }
    return chain
  }

  private append(chain: Chain, ref: number): void {
    this.link(ref, 0)
    if (chain.first === 0) chain.first = ref
    else this.link(chain.last, ref)
    chain.last = ref
  }

  /** Puts the nodes of a chain before those of another. */
  private prepend(chain: Chain, other: Chain): void {
    if (other.first === 0) return
    if (chain.first === 0) chain.last = other.last
    else this.link(other.last, chain.first)
    chain.first = other.first
  }
}
