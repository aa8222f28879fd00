/** What KEYS or a scan has found, four bytes each: the reply begins with their number. */
import type { Arena } from '../../memory/arena.ts'
import { prefetchBlocks } from '../../memory/prefetch-blocks.ts'
import { widened } from '../../memory/widened.ts'

/** So many blocks are prefetched at a time. */
const AHEAD = 128
/** Shared, because one list is used at a time. */
const FIRST: Int32Array = new Int32Array(2048)

export class Places {
  /** References, or positions in a packed value. */
  items = FIRST
  count = 0

  add(place: number): void {
    if (this.count === this.items.length) this.items = widened(this.items, this.count + 1)
    this.items[this.count++] = place
  }

  keep(test: (place: number) => boolean): void {
    const { count, items } = this
    this.count = 0
    for (let i = 0; i < count; i++) if (test(items[i]!)) items[this.count++] = items[i]!
  }

  /** The i-th reference, for a loop over all: now and then it prefetches the next blocks. */
  fetch(arena: Arena, i: number): number {
    if (i % AHEAD === 0) prefetchBlocks(arena, this.items, i, Math.min(i + AHEAD, this.count))
    return this.items[i]!
  }
}
