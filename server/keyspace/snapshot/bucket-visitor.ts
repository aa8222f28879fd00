/**
 * Called with each record of a table, at the latest before it first changes or moves after the snapshot
 * began.
 */
export interface BucketVisitor {
  visit(ref: number): void
  /** Called before this record, which has been visited, changes or is deleted. */
  changing(ref: number): void
  /** Whether this record, which has been visited, is still to be read. */
  awaits(ref: number): boolean
}
