/** What every type of value can do in memory: a part of its descriptor in `rdb/types`. */
import type { BlockCopies } from '../memory/block-copies.ts'
import type { Compactor, Mover } from '../memory/mover.ts'
import type { Limits } from './limits.ts'
import type { TypeNumber } from './type-numbers.ts'
import type { ValueOwner, View } from './value-owner.ts'
import type { Values } from './values.ts'

export interface ValueType {
  readonly number: TypeNumber
  /** The name in TYPE's reply. */
  readonly name: string
  /** The loaded record's encoding, for OBJECT ENCODING. */
  encoding(view: View): string
  /** Adds the value in `owner` to its digest. */
  digest(digest: Uint8Array, values: Values, owner: ValueOwner): void
  /** The methods of types with elements; null for strings. */
  readonly collection: Collection | null
}

/** A type whose values are packed bytes while they are small, and later a structure in the arena (LARGE). */
export interface Collection {
  /** Whether a LARGE value begins with the root of a table of members, `table/member-table.ts`. */
  readonly hasMembers: boolean
  /** Opens the value of the owner's record with the type's flyweight. */
  open(values: Values, owner: ValueOwner): void
  /** Number of elements of the open value. */
  length(values: Values): number
  /**
   * Turns the value of a new record, an empty listpack, into an empty collection and opens it. `count` is the
   * expected number of elements: if that is too many for a packed encoding, it begins as a large one.
   */
  begin(values: Values, owner: ValueOwner, limits: Limits, count: number): void
  /** Grows the table of the open value, if it has one, for `count` elements that are about to come. */
  reserve?(values: Values, count: number): void
  /** Copies the LARGE value in `owner`, which `others` read, into a new detached record. */
  copyLarge(values: Values, detached: ValueOwner, others: Values, owner: ValueOwner): void
  /**
   * Copies the elements of a LARGE value (for a list, its nodes) that another thread may be changing, in
   * RDB's order; false when that is impossible.
   */
  copyBlocks(copies: BlockCopies, root: number): boolean
  /** Copies one such element or node. */
  copyPart(copies: BlockCopies, ref: number): boolean
  /** Frees about `budget` elements of a LARGE value that no record contains; true when nothing is left. */
  dismantle(values: Values, root: number, budget: number): boolean
  /** Creates the object that moves the blocks of LARGE values. */
  compactor(mover: Mover, limits: Limits): Compactor
  /** Size in bytes of a LARGE value in the arena. */
  footprint(values: Values, root: number): number
}

/** The largest table that is created for an expected number of elements. */
export const HINT_MAX = 4096
