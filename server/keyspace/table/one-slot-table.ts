/**
 * The table of a database other than 0 on a cluster node. All its keys are in one slot, so they are hidden
 * together while that slot arrives or has left (see `SlotTable.setHidden`).
 */
import type { Arena } from '../../memory/arena.ts'
import { Table } from './table.ts'
import { recordsIn } from './table-segments.ts'

export class OneSlotTable extends Table {
  private readonly isSlotHidden: () => boolean

  constructor(arena: Arena, isSlotHidden: () => boolean) {
    super(arena)
    this.isSlotHidden = isSlotHidden
  }

  override isHidden(): boolean {
    return this.isSlotHidden()
  }

  override get shown(): number {
    return this.count === 0 || this.isSlotHidden() ? 0 : this.count
  }

  override scan(cursor: number, emit: (ref: number) => void): number {
    return this.isSlotHidden() ? 0 : super.scan(cursor, emit)
  }

  override sample(a: number, b: number): number {
    return this.isSlotHidden() ? 0 : super.sample(a, b)
  }

  /** Up to `most` records, hidden or not. */
  someRecords(most: number): number[] {
    return recordsIn(this.arena, this.directory, this.bits, most)
  }
}
