/** Compacts a large hash: its table, and the heap of its expiring fields. */

import type { Mover } from '../../memory/mover.ts'
import { byteIndex, segmentIndex } from '../../memory/reference.ts'
import { MemberCompactor } from '../table/compact-members.ts'
import { EXPIRING } from '../table/member-entry.ts'
import { HASH_KIND } from '../table/member-table.ts'
import { FieldHeap, HEAP_BYTES } from './field-heap.ts'

export class HashCompactor extends MemberCompactor {
  private readonly heap: FieldHeap

  constructor(mover: Mover) {
    super(mover, HASH_KIND, HEAP_BYTES)
    this.heap = new FieldHeap(mover.arena, this)
  }

  override compact(root: number): Generator<void> {
    this.open(root)
    this.heap.compact(this.mover)
    return super.compact(root)
  }

  protected override moveEntry(ref: number): number {
    const to = super.moveEntry(ref)
    if (this.arena.bytes[segmentIndex(to)]![byteIndex(to)]! >= EXPIRING) {
      this.heap.open()
      this.heap.moved(to)
    }
    return to
  }
}
