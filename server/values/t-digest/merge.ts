/** The union of t-digests. */
import type { Blocks } from '../paged/blocks.ts'
import { field } from '../paged/fields.ts'
import { Centroids } from './centroids.ts'
import { COUNT, capacityOf, compressedList } from './t-digest.ts'

interface Union {
  readonly list: Centroids
  readonly compressions: number
}

/** Of the digests at `roots`, in that order. The list is compressed before each, and whenever it is full. */
export function unite(blocks: Blocks, roots: readonly number[], compression: number): Union {
  const full = capacityOf(compression) - 1
  const all = roots.reduce((sum, root) => sum + field(blocks.open(root), COUNT), 0)
  const list = new Centroids(Math.min(all, full + 1))
  let compressions = 0
  for (const root of roots) {
    const source = compressedList(blocks.open(root))
    for (let from = 0; from < source.count;) {
      if (list.count > 1) {
        list.compress(compression)
        compressions++
      }
      const to = Math.min(source.count, from + Math.max(1, full - list.count))
      list.insert(source, from, to)
      from = to
    }
  }
  return { list, compressions }
}
