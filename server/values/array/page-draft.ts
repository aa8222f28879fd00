/**
 * Collects elements in rising order and makes a page of them at once, which is faster than inserting each.
 */
import { copyBytes } from '../../../shared/bytes/copy.ts'
import { viewedBuffer } from '../../../shared/bytes/view.ts'
import type { Blocks } from '../paged/blocks.ts'
import { CELL_BYTES_MAX, type Cell, form } from './cell.ts'
import {
  FIRST_AT,
  FLAGS_AT,
  FORM_BITS,
  FORM_MASK,
  HEADER_BYTES,
  LISTED,
  OWNS_BLOCKS,
  PAGE_SIZE,
} from './page.ts'

export class PageDraft {
  count = 0
  readonly offsets: Uint16Array = new Uint16Array(PAGE_SIZE)
  private readonly ends = new Uint16Array(PAGE_SIZE)
  private readonly cells = viewedBuffer(PAGE_SIZE * CELL_BYTES_MAX)

  add(offset: number, cell: Cell): void {
    const start = this.start(this.count)
    copyBytes(cell.bytes, cell.off, this.cells, start, cell.len)
    this.offsets[this.count] = offset
    this.ends[this.count++] = ((start + cell.len) << FORM_BITS) | cell.form
  }

  read(i: number, cell: Cell): Cell {
    const start = this.start(i)
    return cell.set(this.ends[i]! & FORM_MASK, this.cells, start, this.start(i + 1) - start)
  }

  /** Makes the page and returns its number. The draft is then empty. */
  store(blocks: Blocks): number {
    const { count, offsets, ends } = this
    const isListed = offsets[count - 1]! - offsets[0]! >= count
    const endsAt = HEADER_BYTES + (isListed ? 2 * count : 0)
    const block = blocks.add(endsAt + 2 * count + this.start(count))
    const at = blocks.edit(block)
    const { bytes, view } = blocks
    let flags = isListed ? LISTED : 0
    for (let i = 0; i < count; i++) {
      if (isListed) view.setUint16(at + HEADER_BYTES + 2 * i, offsets[i]!, true)
      view.setUint16(at + endsAt + 2 * i, ends[i]!, true)
      if ((ends[i]! & FORM_MASK) === form.block) flags |= OWNS_BLOCKS
    }
    bytes[at] = count
    bytes[at + FLAGS_AT] = flags
    view.setUint16(at + FIRST_AT, offsets[0]!, true)
    copyBytes(this.cells, 0, bytes, at + endsAt + 2 * count, this.start(count))
    this.count = 0
    return block
  }

  private start(i: number): number {
    return i === 0 ? 0 : this.ends[i - 1]! >> FORM_BITS
  }
}
