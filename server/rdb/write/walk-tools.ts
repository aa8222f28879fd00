/**
 * The interface of the walks that write a snapshot's large values, and what all walks of a snapshot share.
 */
import type { Borrower } from '../../memory/loan.ts'
import type { Walk } from '../../memory/walks.ts'
import { SortedTree } from '../../values/sorted-set/sorted-tree.ts'
import { HASH_KIND, MemberTable, SET_KIND, ZSET_KIND } from '../../values/table/member-table.ts'
import type { Values } from '../../values/values.ts'
import { ChunkList } from './chunk-list.ts'
import type { Image, Shape } from './image.ts'

/**
 * Writes a large value in pieces, as it was when the walk began, while commands change it: first `begin`,
 * then a piece per `step`.
 */
export interface ValueWalk {
  readonly root: number
  /** Receives notice of changes. */
  readonly parts: Walk & { drop(): void }
  /** Its turn has come: writes what precedes the elements. */
  begin(out: Image): void
  /** Writes the next piece; true when there may be more. */
  step(): boolean
}

/** Another thread that writes parts of collections for a walk: see `PartWalk.lend`. */
export interface PartWriter extends Borrower {
  /** Lends it parts of a collection that it has received up to here. */
  lend(shape: Shape, refs: Int32Array): void
}

/** What all walks of a snapshot share. */
export class WalkTools {
  /** Null when there is no other thread. */
  readonly other: PartWriter | null
  readonly values: Values
  readonly sets: MemberTable
  readonly hashes: MemberTable
  readonly items: MemberTable
  readonly tree: SortedTree
  private readonly image: Image
  /** The list that `aside` currently writes to. */
  private target: ChunkList

  /** `image` determines the form. */
  constructor(values: Values, image: Image, other: PartWriter | null = null) {
    this.other = other
    const { arena } = values.sets
    this.values = values
    this.sets = new MemberTable(arena, SET_KIND)
    this.hashes = new MemberTable(arena, HASH_KIND)
    this.items = new MemberTable(arena, ZSET_KIND)
    this.tree = new SortedTree(arena)
    this.target = new ChunkList()
    this.image = image.sibling((chunk, length) => this.target.append(chunk, length))
  }

  /** Writes to a list instead of the stream. */
  aside(target: ChunkList, write: (image: Image) => void): void {
    this.target = target
    write(this.image)
    this.image.flush()
  }
}
