/* A growth to shards under load. `make sim MODE=growth` has the random faults. */
import { expect, test } from 'vitest'
import { type Fault, runGrowth } from './growth-run.ts'

const CASES: Fault[] = [
  ['PSYNC', 'the primary of a shard dies', 19],
  ['PROXY GROWTH HOLD', 'the tool dies', 10],
  ['PROXY GROWTH SWITCH', 'the tool hesitates', 0],
  ['PROXY GROWTH SWITCH', 'the old primary dies', 3],
  ['PROXY GROWTH SWITCH', 'a proxy pauses', 0],
  ['PROXY GROWTH OPEN', 'the primary of a shard dies', 0],
  ['REPLCONF RESTORE-END', 'a proxy dies', 0],
]

test('without a fault, every request is answered once, and none waits for 2 s of simulated time', {
  tags: 'long',
}, async () => {
  const { violation, slowestMs } = await runGrowth(1, [])
  expect(violation).toBe(null)
  expect(slowestMs).toBeLessThan(2000)
})

test.each(CASES)('at %s %s', { tags: 'long' }, async (...fault) => {
  expect((await runGrowth(1, [fault])).violation).toBe(null)
})

test.each(Array.from({ length: 30 }, (_, at) => at + 1))('seed %i', { tags: 'release' }, async seed => {
  expect((await runGrowth(seed)).violation).toBe(null)
})
