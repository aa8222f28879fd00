// Filters and sketches keep their promises about an exact model of what they were given.
import { expect, it } from 'vitest'
import { SeededRandom } from '../../simulation/world/random.ts'
import { sketchCommands } from '../../support/sketch-commands.ts'
import { ServerRoom } from '../../unit/commands/server-room.ts'

const SEED = Number(process.env.HOLDFAST_SEED ?? 1)

function scene() {
  const random = SeededRandom.fromState(SEED)
  const room = new ServerRoom({}, sketchCommands)
  const say = (...words: (string | number)[]): string => room.raw(words.map(String))
  /** The integers or doubles of a reply. */
  const ask = (...words: (string | number)[]): number[] =>
    say(...words)
      .split('\r\n')
      .filter(line => /^[^*$]/.test(line))
      .map(line => Number(line.replace(':', '')))
  const copy = (from: string, to: string): string =>
    say('RESTORE', to, 0, say('DUMP', from).replace(/^.*\r\n|\r\n$/g, ''), 'REPLACE')
  const share = (): number => random.below(2 ** 30) / 2 ** 30
  return { random, say, ask, copy, share }
}

const range = (count: number, from = 0): number[] => Array.from({ length: count }, (_, n) => from + n)
const sum = (numbers: number[]): number => numbers.reduce((a, b) => a + b, 0)

function tally(items: number[]): Map<number, number> {
  const counts = new Map<number, number>()
  for (const item of items) counts.set(item, (counts.get(item) ?? 0) + 1)
  return counts
}

it('a Bloom filter misses nothing, and keeps its error rate while it grows', () => {
  const { random, say, ask } = scene()
  const first = random.below(1e9)
  say('BF.RESERVE', 'b', 0.02, 500)
  const added = sum(ask('BF.MADD', 'b', ...range(20_000, first)))
  expect(ask('BF.CARD', 'b')).toEqual([added])
  expect(sum(ask('BF.MEXISTS', 'b', ...range(20_000, first)))).toBe(20_000)
  expect(sum(ask('BF.MEXISTS', 'b', ...range(20_000, -20_000)))).toBeLessThan(0.03 * 20_000)
})

it.each([1, 3, 8])('a Cuckoo filter with buckets of %i never counts too few, and shrinks again', size => {
  const { random, say, ask } = scene()
  say('CF.RESERVE', 'c', 256, 'BUCKETSIZE', size, 'EXPANSION', 2)
  const items = range(1500).map(() => random.below(1e6))
  expect(sum(ask('CF.INSERT', 'c', 'ITEMS', ...items))).toBe(items.length)
  while (items.length > 0) {
    for (const item of items.splice(0, 500)) expect(ask('CF.DEL', 'c', item)).toEqual([1])
    for (const [item, count] of tally(items)) expect(ask('CF.COUNT', 'c', item)[0] >= count).toBe(true)
  }
  expect(say('CF.DEBUG', 'c')).toContain('items:0 deletes:')
  expect(say('CF.DEBUG', 'c')).toContain('filters:1 ')
})

it('count-min is never too low and seldom far off, and a merge is the sketch of both streams', () => {
  const { say, ask, share } = scene()
  const streams = ['a', 'b'].map(() => range(5000).map(() => Math.floor(3000 ** share())))
  for (const key of ['a', 'b', 'both']) say('CMS.INITBYPROB', key, 0.002, 0.01)
  for (const [n, key] of ['a', 'b'].entries()) {
    say('CMS.INCRBY', key, ...streams[n].flatMap(item => [item, 1]))
    say('CMS.INCRBY', 'both', ...streams[n].flatMap(item => [item, n + 1]))
  }
  const counts = tally(streams[0])
  const errors = ask('CMS.QUERY', 'a', ...range(3000)).map((count, item) => count - (counts.get(item) ?? 0))
  expect(Math.min(...errors)).toBe(0)
  expect(errors.filter(error => error > 0.002 * 5000).length).toBeLessThan(30)
  say('CMS.MERGE', 'a', 2, 'a', 'b', 'WEIGHTS', 1, 2)
  expect(say('DUMP', 'a')).toBe(say('DUMP', 'both'))
})

it('Top-K finds the heavy items among many, and never counts too many', () => {
  const { say, ask, share } = scene()
  const items = range(20_000).map(() => Math.floor(100_000 ** share()))
  say('TOPK.RESERVE', 't', 10, 60, 4, 0.9)
  say('TOPK.ADD', 't', ...items)
  expect(ask('TOPK.LIST', 't')).toEqual(expect.arrayContaining([1, 2, 3, 4, 5]))
  const counts = tally(items)
  const estimates = ask('TOPK.COUNT', 't', ...range(1000))
  expect(estimates.filter((count, item) => count > (counts.get(item) ?? 0))).toEqual([])
})

it('a bucket of Top-K decays with the probability decay^count', () => {
  const { say, ask } = scene()
  const lowered = range(400).filter(n => {
    say('TOPK.RESERVE', n, 1, 1, 1, 0.5)
    say('TOPK.INCRBY', n, 'holder', 2, `other ${n}`, 1)
    return ask('TOPK.COUNT', n, 'holder')[0] < 2
  })
  expect(Math.abs(lowered.length - 100)).toBeLessThan(30)
})

it.each([
  ['smooth', (share: number) => -Math.log(1 - share)],
  ['repeated', (share: number) => Math.floor(300 * share)],
  ['huge', (share: number) => (2 * share - 1) * 1e300],
])('a t-digest of %s values is close in rank, also after a merge', (_, valueAt) => {
  const { say, ask, share } = scene()
  const values = range(10_000).map(() => valueAt(share()))
  for (const [n, key] of ['a', 'b'].entries()) {
    say('TDIGEST.CREATE', key, 'COMPRESSION', 100 * (n + 1))
    say('TDIGEST.ADD', key, ...values.slice(5000 * n, 5000 * (n + 1)))
  }
  say('TDIGEST.MERGE', 'd', 2, 'a', 'b')
  expect(say('TDIGEST.INFO', 'd')).toContain('Compression\r\n:200')
  values.sort((a, b) => a - b)
  expect(ask('TDIGEST.QUANTILE', 'd', 0, 1)).toEqual([values[0], values.at(-1)])
  for (const rank of [200, 2500, 5000, 9000, 9800]) {
    const [estimate] = ask('TDIGEST.BYRANK', 'd', rank)
    expect(estimate >= values[rank - 190] && estimate <= values[rank + 190]).toBe(true)
    expect(Math.abs(ask('TDIGEST.RANK', 'd', values[rank])[0] - rank)).toBeLessThan(190)
  }
})

it('a t-digest of the most distant values still loads', () => {
  const { random, say, copy } = scene()
  say('TDIGEST.CREATE', 'd', 'COMPRESSION', 1)
  say('TDIGEST.ADD', 'd', ...range(300).map(() => (random.below(3) - 1) * Number.MAX_VALUE))
  expect(copy('d', 'e')).toBe('+OK\r\n')
})

it.each([
  ['TOPK.RESERVE', [5, 8, 3, 0.9], 'TOPK.ADD', ['TOPK.LIST', 'WITHCOUNT']],
  ['TDIGEST.CREATE', ['COMPRESSION', 10], 'TDIGEST.ADD', ['TDIGEST.QUANTILE', 0.1, 0.6]],
])('%s: reads, saves and the grouping of items do not make copies drift', (create, settings, add, read) => {
  const { random, say, copy } = scene()
  const [query, ...words] = read
  for (const key of ['quiet', 'busy']) say(create, key, ...settings)
  for (let round = 0; round < 60; round++) {
    const items = range(1 + random.below(40)).map(() => random.below(50))
    say(add, 'quiet', ...items)
    for (const item of items) say(add, 'busy', item)
    if (random.below(2) === 0) say(query, 'busy', ...words)
    else expect(copy('busy', 'busy')).toBe('+OK\r\n')
  }
  expect(say('DUMP', 'busy')).toBe(say('DUMP', 'quiet'))
  expect(say(query, 'busy', ...words)).toBe(say(query, 'quiet', ...words))
})
