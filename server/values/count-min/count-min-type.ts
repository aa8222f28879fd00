/** The type of count-min sketches, and their stored form. */
import { field } from '../paged/fields.ts'
import { loadFlatArray, saveArray } from '../paged/flat-array.ts'
import { kind } from '../paged/kinds.ts'
import type { PagedType } from '../paged/paged-type.ts'
import { type } from '../type-numbers.ts'
import { beginSketch, COUNTERS, DEPTH, setTotal, sketchBytes, totalOf, WIDTH } from './count-min.ts'

export const countMinType: PagedType = {
  number: type.module,
  kind: kind.countMin,
  name: 'CMSk-TYPE',
  versions: [0],
  *save(blocks, out) {
    const [width, depth] = [field(blocks, WIDTH), field(blocks, DEPTH)]
    for (const n of [width, depth, totalOf(blocks)]) out.integer(n)
    yield* saveArray(blocks, { first: COUNTERS, bytes: sketchBytes(width, depth) }, out)
  },
  *load(source) {
    const { width, depth, total } = yield* source.take(items => ({
      width: items.integer(),
      depth: items.integer(),
      total: items.integer64(),
    }))
    const blocks = source.values.blocks.createValue(source.owner, kind.countMin)
    beginSketch(blocks, width, depth)
    setTotal(blocks, total)
    yield* loadFlatArray(source, sketchBytes(width, depth), 'a wrong number of counters')
  },
}
