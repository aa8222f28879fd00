/** Writes a paged value into a snapshot, piece by piece. */
import { BlockWalk } from '../../values/paged/block-walk.ts'
import type { ValueOwner } from '../../values/value-owner.ts'
import type { EntryHead, Image } from '../write/image.ts'
import type { ValueWalk, WalkTools } from '../write/walk-tools.ts'

export class PagedWalk implements ValueWalk {
  readonly root: number
  readonly parts: BlockWalk
  private readonly head: EntryHead
  private pieces!: Iterator<void>

  constructor({ values: { blocks } }: WalkTools, owner: ValueOwner, head: EntryHead) {
    this.root = blocks.openValue(owner).root
    this.parts = new BlockWalk(blocks)
    this.head = head
  }

  begin(out: Image): void {
    this.pieces = out.paged(this.head, this.parts.blocks)
  }

  step(): boolean {
    return this.pieces.next().done !== true
  }
}
