/** V8's heap. */
import type { Heap } from '../../shared/ports/heap.ts'

/** The most of V8's limit that is for young objects, and holds nothing for long. */
const YOUNG_BYTES = 96 << 20

/** With a limit of `most` bytes, or of that share of the old generation if that is less. */
export function openHeap(most: number, share: number): Heap {
  const { getHeapStatistics, setFlagsFromString } = process.getBuiltinModule('node:v8')
  const all = getHeapStatistics().heap_size_limit
  const limit = Math.min(most, Math.max(all - YOUNG_BYTES, all / 2) * share)
  let collect: ((options: object) => void) | undefined
  return {
    limit,
    used: () => getHeapStatistics().used_heap_size,
    collect(shrinks) {
      if (collect === undefined) {
        // The flag gives `gc` to the contexts that are made while it is set.
        setFlagsFromString('--expose-gc')
        collect = process.getBuiltinModule('node:vm').runInNewContext('gc') as (options: object) => void
        setFlagsFromString('--no-expose-gc')
      }
      collect({ type: 'major', execution: 'sync', flavor: shrinks ? 'last-resort' : 'regular' })
    },
  }
}
