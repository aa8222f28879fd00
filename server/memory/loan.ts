/**
 * References that the owner of an arena lends to another thread. That thread copies the blocks they refer to;
 * the owner may take the references back at any time, because one of the blocks is about to change.
 */
export interface Borrower {
  /**
   * Takes the last batch back. True: it was not copied, and will not be. False: the other thread has copied
   * all of it.
   */
  takeBack(): boolean
}

const NONE = new Int32Array(0)

export class Loan {
  /** The references that are lent. */
  refs: Int32Array = NONE
  private borrower: Borrower | null = null

  begin(borrower: Borrower, refs: Int32Array): void {
    this.refs = refs
    this.borrower = borrower
  }

  has(ref: number): boolean {
    return this.borrower !== null && this.refs.includes(ref)
  }

  /** Ends the loan, if there is one: the blocks were `copied`, or the references came `back`. */
  end(): 'copied' | 'back' | null {
    const { borrower } = this
    if (borrower === null) return null
    this.borrower = null
    return borrower.takeBack() ? 'back' : 'copied'
  }
}
