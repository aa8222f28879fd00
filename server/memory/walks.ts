/**
 * Walks that read structures in the arena while commands change them, such as a snapshot of a big value.
 * Before a part of a structure changes (a member's entry, a node of a list), the code that changes it calls
 * the walk on its root, which saves what it still needs of the part. While there is no walk, that costs one
 * look at `size`.
 */
import type { Borrower } from './loan.ts'

export interface Walk {
  /** Called before a part changes in place, or an entry is freed. */
  changing(ref: number): void
  /** Called after a node was unlinked. True: the walk takes over the node and frees it later. */
  keeps(ref: number): boolean
  /** Called for a new part; only its reference may be used yet. */
  entered(ref: number): void
  /** Called before the structure is freed because its value changes its form: the walk reads the rest now. */
  finish(): void
}

/** A walk that returns the references of parts, each once. */
export interface PartWalk extends Walk {
  /** Returns the next available part, 0 when there is none. */
  pull(): number
  /** Looks for more parts, after `pull` has returned 0; false when all were returned. */
  fill(): boolean
  /**
   * Returns some of the next parts, for another thread to copy; none when none is available or the last loan
   * was taken back. The walk ends a loan at the next call, or when one of its parts is about to change.
   */
  lend(borrower: Borrower): Int32Array
  /** Abandons the walk and frees what it holds. */
  drop(): void
}

export class Walks {
  /** Number of walks. */
  size = 0
  /** Bytes that only walks still hold: copies, and parts that are no longer in any structure. */
  keptBytes = 0
  /** The node of a list at which compaction goes on, 0 for none; a list that removes it sets the next one. */
  bookmark = 0
  /** A copy was left out for lack of room: the walks have lost the old state, and may only be dropped. */
  starved = false
  private readonly byRoot = new Map<number, Walk>()
  private readonly hasRoom: (bytes: number) => boolean

  constructor(hasRoom: (bytes: number) => boolean) {
    this.hasRoom = hasRoom
  }

  /** Asked before a walk copies a part in the arena. The change has begun, so the walk gives way. */
  mayCopy(bytes: number): boolean {
    this.starved ||= !this.hasRoom(bytes)
    return !this.starved
  }

  /** Registers a walk for changes to the structure at a root. */
  open(root: number, walk: Walk): void {
    this.byRoot.set(root, walk)
    this.size = this.byRoot.size
  }

  /** Unregisters a walk, unless `finish` already did. */
  close(root: number, walk: Walk): void {
    if (this.byRoot.get(root) === walk) this.byRoot.delete(root)
    this.size = this.byRoot.size
  }

  has(root: number): boolean {
    return this.size !== 0 && this.byRoot.has(root)
  }

  changing(root: number, ref: number): void {
    this.byRoot.get(root)?.changing(ref)
  }

  keeps(root: number, ref: number): boolean {
    return this.byRoot.get(root)?.keeps(ref) ?? false
  }

  entered(root: number, ref: number): void {
    this.byRoot.get(root)?.entered(ref)
  }

  finish(root: number): void {
    const walk = this.byRoot.get(root)
    if (walk === undefined) return
    walk.finish()
    this.close(root, walk)
  }
}
