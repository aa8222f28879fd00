/**
 * A walk over the entries of a member table that changes meanwhile: returns each entry that existed at the
 * start once, in its original state. Before an entry that is still ahead changes or is removed, it is passed
 * to `save`; new entries are skipped.
 *
 * `fill` collects references of entries, in an order that changes to the table do not disturb; `pull` returns
 * them. So an entry is behind, ahead, or collected but not returned. `done` contains those that must not be
 * returned although they are, or may later be, ahead: changed and new ones. A reference stays in it for good:
 * if its block is reused for another entry of this table, that one is new, too.
 *
 * Collected entries may be lent to another thread, which copies them. If one of them is about to change, the
 * loan ends, or the copies have already been made.
 */
import { type Borrower, Loan } from '../../memory/loan.ts'
import { RefSet } from '../../memory/ref-set.ts'
import type { PartWalk } from '../../memory/walks.ts'

const NONE = new Int32Array(0)

export abstract class EntryWalk implements PartWalk {
  protected readonly done = new RefSet()
  /** Collected references; those from `next` to `end` have not been returned; 0 for those that were saved. */
  protected taken: Int32Array = NONE
  protected next = 0
  protected end = 0
  /** The loan of collected entries. */
  private readonly loan = new Loan()
  private readonly save: (ref: number) => void

  constructor(save: (ref: number) => void) {
    this.save = save
  }

  lend(borrower: Borrower): Int32Array {
    const back = this.settle()
    const refs = back ? NONE : this.taken.slice(this.next, this.end).filter(ref => ref !== 0)
    if (refs.length > 0) this.loan.begin(borrower, refs)
    return refs
  }

  /** Ends the loan; true when the entries came back. Entries that were copied count as returned. */
  private settle(): boolean {
    const outcome = this.loan.end()
    if (outcome === 'copied') this.next = this.end
    return outcome === 'back'
  }

  /** Collects more entries, possibly none, after `pull` has returned 0; false when all were collected. */
  abstract fill(): boolean

  /** Whether an entry that existed at the start, and has not changed, is still to be collected. */
  protected abstract isAhead(ref: number): boolean

  /** Returns the next collected entry, 0 for none. */
  pull(): number {
    this.settle()
    while (this.next < this.end) {
      const ref = this.taken[this.next++]!
      if (ref !== 0) return ref
    }
    return 0
  }

  changing(ref: number): void {
    if (this.done.has(ref)) return
    this.done.add(ref)
    if (this.isAhead(ref) || this.takeBack(ref)) this.save(ref)
  }

  /** Removes an entry from those that were collected and not returned; false when it is not among them. */
  private takeBack(ref: number): boolean {
    if (this.next === this.end) return false
    const at = this.taken.indexOf(ref, this.next)
    if (at < 0 || at >= this.end) return false
    this.settle()
    if (this.next === this.end) return false
    this.taken[at] = 0
    return true
  }

  entered(ref: number): void {
    this.done.add(ref)
  }

  keeps(): boolean {
    return false
  }

  finish(): void {
    do {
      for (let ref = this.pull(); ref !== 0; ref = this.pull()) this.save(ref)
    } while (this.fill())
  }

  /** Abandons the walk; it holds no memory. */
  drop(): void {
    this.settle()
  }
}
