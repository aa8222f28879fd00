/** Stores many elements in an array, a page at a time as far as their indexes rise. */
import type { Arrays } from './array.ts'
import { Cell } from './cell.ts'
import { PAGE_BITS } from './page.ts'
import { PageDraft } from './page-draft.ts'
import type { Position } from './position.ts'

const draft = new PageDraft()
const encoded = new Cell()

/** All fillers share one draft: call `flush` before anything else runs. */
export class Filler {
  private readonly arrays: Arrays
  private slice = 0

  constructor(arrays: Arrays) {
    this.arrays = arrays
  }

  addText(position: Position, buf: Uint8Array, off: number, len: number): void {
    this.add(position, encoded.encode(this.arrays.blocks, buf, off, len))
  }

  addInteger(position: Position, n: bigint): void {
    this.add(position, encoded.encodeInteger(n))
  }

  /** If the cell refers to a block, that must be a new one of this array. */
  add({ slice, offset }: Position, cell: Cell): void {
    if (draft.count > 0) {
      const last = draft.offsets[draft.count - 1]!
      if (slice !== this.slice || offset <= last || offset >> PAGE_BITS !== last >> PAGE_BITS) this.flush()
    }
    this.slice = slice
    draft.add(offset, cell)
  }

  flush(): void {
    if (draft.count > 0) this.arrays.setAll(this.slice, draft)
  }
}
