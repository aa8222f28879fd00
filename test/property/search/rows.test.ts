/* The ordered rows of an index beside a sorted array. */
import { expect, test } from 'vitest'
import { Arena } from '../../../server/memory/arena.ts'
import { NumberRows } from '../../../server/search/storage/number-rows.ts'
import { batchesOf } from '../../../server/search/storage/rows.ts'
import { Blocks } from '../../../server/values/paged/blocks.ts'
import { SeededRandom } from '../../simulation/world/random.ts'

const SPECIAL = [0, -0, 5e-324, -5e-324, 1 + 2 ** -52, 1 + 2 ** -21, -1 - 2 ** -21, Infinity, -Infinity]

test.each(['at random', 'rising', 'in runs'])(
  'numbers that come %s are found by ranges, and leave no leaf',
  order => {
    const random = SeededRandom.fromState(Number(process.env.HOLDFAST_SEED ?? 1))
    const any = (): number =>
      random.below(10) === 0 ? random.pick(SPECIAL) : (random.below(4000) - 2000) / 7
    const leaves = new Blocks(new Arena()).create(0)
    const numbers = new NumberRows(leaves)
    const model = new Map<number, number>()
    const check = (): void => {
      const [min, max] = [any(), any()]
      const [excludesMin, excludesMax] = [random.below(2) === 0, random.below(2) === 0]
      const range = numbers.range({ min, max, excludesMin, excludesMax })
      const inside = [...model].filter(
        ([, n]) => (excludesMin ? n > min : n >= min) && (excludesMax ? n < max : n <= max),
      )
      const expected = inside.sort(([a, x], [b, y]) => (x === y ? a - b : x - y)).map(([id]) => id)
      expect([...batchesOf(range)].flat().join()).toBe(expected.join())
      expect(range.rows.estimate(range.from, range.to)).toBe(expected.length)
    }
    for (let id = 0; id < 5000; id++) {
      model.set(id, order === 'rising' ? id / 20 : order === 'in runs' ? id % 3 : any())
      numbers.add(model.get(id)!, id)
      if (id % 250 === 0) check()
    }
    expect(leaves.footprint / model.size).toBeLessThan(order === 'at random' ? 24 : 16)
    for (let n = 0; n < 5000; n++) {
      const id = (n * 1237) % 5000
      numbers.remove(model.get(id)!, id)
      model.delete(id)
      if (n % 250 === 0) check()
    }
    expect([numbers.first(), leaves.footprint < 1024]).toEqual([-1, true])
  },
)
