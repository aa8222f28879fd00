/** The type of count-min sketches, and their stored form. */

import { field } from '../paged/fields.ts'
import { ARRAY_BYTES_MAX, loadFlatArray, PAGE_BYTES, saveArray, writeBytes } from '../paged/flat-array.ts'
import { kind } from '../paged/kinds.ts'
import type { PagedType, Source } from '../paged/paged-type.ts'
import { type } from '../type-numbers.ts'
import { beginSketch, COUNTERS, DEPTH, setTotal, sketchBytes, totalOf, WIDTH } from './count-min.ts'

/** The version of Redis 8.12, whose counters have 1, 2, 4 or 8 bytes. */
const WITH_CELL_SIZE = 1
const WRONG_SIZE = 'a wrong number of counters'

export const countMinType: PagedType = {
  number: type.module,
  kind: kind.countMin,
  name: 'CMSk-TYPE',
  versions: [0, WITH_CELL_SIZE],
  *save(blocks, out) {
    const [width, depth] = [field(blocks, WIDTH), field(blocks, DEPTH)]
    for (const n of [width, depth, totalOf(blocks)]) out.integer(n)
    yield* saveArray(blocks, { first: COUNTERS, bytes: sketchBytes(width, depth) }, out)
  },
  *load(source) {
    const { width, depth, total, cell } = yield* source.take(items => ({
      width: items.integer(),
      depth: items.integer(),
      total: items.integer64(),
      cell: source.version === WITH_CELL_SIZE ? items.integer() : 4,
    }))
    const blocks = source.values.blocks.createValue(source.owner, kind.countMin)
    beginSketch(blocks, width, depth)
    setTotal(blocks, total)
    if (cell === 4) yield* loadFlatArray(source, sketchBytes(width, depth), WRONG_SIZE)
    else yield* loadOtherCells(source, width * depth, cell)
  },
}

/** Loads counters of `cell` bytes as ours of four. */
function* loadOtherCells(source: Source, count: number, cell: number): Generator<void> {
  const length = yield* source.beginString()
  const isPossible = [1, 2, 8].includes(cell) && count > 0 && 4 * count <= ARRAY_BYTES_MAX
  if (!isPossible || length !== count * cell) source.fail(WRONG_SIZE)
  for (let at = 0; at < 4 * count; at += PAGE_BYTES) {
    const page = Buffer.alloc(Math.min(4 * count - at, PAGE_BYTES))
    const cells = yield* source.piece((page.length / 4) * cell)
    for (let i = 0; i < cells.length; i++) {
      if (i % cell < 4) page[4 * Math.floor(i / cell) + (i % cell)] = cells[i]!
      else if (cells[i] !== 0) source.fail('a counter of more than 32 bits')
    }
    const blocks = source.values.blocks.openValue(source.owner)
    blocks.addBlank(page.length)
    writeBytes(blocks, COUNTERS, at, page)
  }
}
