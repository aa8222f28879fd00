/* Reducers and SORTBY beside plain arithmetic, and the readers of FT.AGGREGATE under any input. */
import * as fc from 'fast-check'
import { expect, test } from 'vitest'
import { Budget } from '../../../server/search/aggregate/budget.ts'
import { reducerOf } from '../../../server/search/aggregate/reducers.ts'
import { through } from '../../../server/search/aggregate/stages.ts'
import { decode, encode } from '../../../server/search/cluster/protocol.ts'
import { SeededRandom } from '../../simulation/world/random.ts'
import { SearchRoom } from '../../unit/commands/search/search-room.ts'

const run = () => ({
  budget: new Budget({ bytes: 0 }),
  random: new SeededRandom(1),
  total: null,
  isUntimed: false,
})
const sum = (xs: number[]) => xs.reduce((a, b) => a + b, 0)
const ascending = (xs: number[]) => xs.toSorted((a, b) => a - b)
const number = fc.integer({ min: -20, max: 20 })

test.each<[string, (xs: number[]) => number]>([
  ['COUNT', xs => xs.length],
  ['COUNT_DISTINCT x', xs => new Set(xs).size],
  ['SUM x', xs => (xs.length === 0 ? Number.NaN : sum(xs))],
  ['MIN x', xs => Math.min(...xs)],
  ['MAX x', xs => Math.max(...xs)],
  ['AVG x', xs => sum(xs) / xs.length],
  ['STDDEV x', xs => Math.sqrt(sum(xs.map(x => (x - sum(xs) / xs.length) ** 2)) / (xs.length - 1 || 1))],
  ['QUANTILE x 0', xs => ascending(xs)[0]!],
  ['QUANTILE x 0.7', xs => ascending(xs)[Math.ceil(0.7 * xs.length) - 1]!],
  ['FIRST_VALUE x BY x DESC', xs => Math.max(...xs)],
])('%s, with the rows divided among shards in any way', async (words, model) => {
  const [name, ...args] = words.split(' ')
  const reducer = reducerOf(name!, args, () => 0)
  const shards = fc.array(fc.array(number, { minLength: 1, maxLength: 30 }), { minLength: 1, maxLength: 4 })
  await fc.assert(
    fc.property(shards, all => {
      const merged = reducer(run())
      for (const numbers of all) {
        const part = reducer(run())
        for (const x of numbers) part.add([x])
        merged.merge(decode(encode(part.state()), () => true)!)
      }
      expect(merged.result()).toBeCloseTo(model(all.flat()), 9)
    }),
  )
})

test('SORTBY with LIMIT is a stable sort and a slice', async () => {
  await fc.assert(
    fc.property(
      fc.array(number),
      fc.nat(5),
      fc.nat(12),
      fc.constantFrom(1, -1),
      (xs, offset, count, sign) => {
        const rows = xs.map((x, at) => [x, at])
        const stage = { does: 'arrange', keys: [{ column: 0, sign }], offset, count } as const
        const sorted = [...through([stage], rows.values(), run())].filter(row => row !== undefined)
        expect(sorted).toEqual(rows.toSorted((a, b) => sign * (a[0]! - b[0]!)).slice(offset, offset + count))
      },
    ),
  )
})

const room = new SearchRoom().load('FT.CREATE i SCHEMA t TEXT n NUMERIC', 'HSET a t x,y n 1', 'HSET b t 1,2')
const isReply = (reply: unknown): boolean => Array.isArray(reply) || /^-\w/.test(reply as string)
const FUNCTIONS = 'abs substr format split timefmt parsetime month geodistance to_str contains exists case'
const ATOMS = ['@t', '@n', '$p', '-1', '1e300', 'inf', '0/0', 'NULL', '""', '"%s%"', '"%Y%z%b"', 'split(@t)']

test('any expression gets rows or an error', async () => {
  const { expression } = fc.letrec<{ expression: string }>(tie => ({
    expression: fc.oneof(
      { depthSize: 'small' },
      fc.constantFrom(...ATOMS),
      fc
        .tuple(tie('expression'), fc.constantFrom(...'+%^<!\\"(,', '==', '||'), tie('expression'))
        .map(all => all.join('')),
      fc
        .tuple(
          fc.constantFrom(...FUNCTIONS.split(' ')),
          fc.array(tie('expression'), { minLength: 1, maxLength: 3 }),
        )
        .map(([name, args]) => `${name}(${args})`),
    ),
  }))
  const steps = 'AS x GROUPBY 1 @x REDUCE MAX 1 @x SORTBY 1 @x PARAMS 2 p 1'.split(' ')
  await fc.assert(
    fc.property(fc.oneof(expression, fc.string()), text =>
      isReply(room.ask('FT.AGGREGATE i * APPLY', text, ...steps)),
    ),
    { numRuns: 300 },
  )
})

test('any steps get rows or an error', async () => {
  const parts = [
    ...[
      'LOAD *',
      'LOAD 1 t',
      'LOAD 2 n AS',
      'APPLY split(@t) AS n',
      'FILTER @n',
      'GROUPBY 0',
      'GROUPBY 2 @n @t',
    ],
    ...[
      'REDUCE TOLIST 1 @n AS t',
      'REDUCE QUANTILE 1 @n',
      'REDUCE FIRST_VALUE 0',
      'REDUCE RANDOM_SAMPLE 2 t 0',
    ],
    ...[
      'SORTBY 1 @t',
      'SORTBY 2 @n DESC',
      'MAX 1',
      'LIMIT 1 0',
      'LIMIT 0 9',
      'WITHCURSOR',
      'ADDSCORES',
      '-1',
    ],
  ]
  await fc.assert(
    fc.property(fc.array(fc.constantFrom(...parts), { maxLength: 6 }), words =>
      isReply(room.ask(['FT.AGGREGATE i *', ...words].join(' '))),
    ),
    { numRuns: 300 },
  )
})
