import { expect, test } from 'vitest'
import { EvictionPool } from '../../../server/keyspace/eviction/eviction-pool.ts'
import { latin1 } from '../../../shared/bytes/text.ts'

test('the pool gives the sixteen best keys, each once, whatever their lengths', () => {
  const pool = new EvictionPool()
  const nameOf = (score: number): string => `${score}:`.repeat(score % 3 === 0 ? 100 : 1)
  for (let i = 0; i < 200; i++) {
    const score = (i * 37) % 100
    const name = Buffer.from(`.${nameOf(score)}`)
    if (pool.wants(score)) pool.add(score, 0, name, 1, name.length - 1)
  }
  const taken: string[] = []
  for (let best = pool.take(); best !== null; best = pool.take()) taken.push(latin1(best.key, 0, best.length))
  expect(taken).toEqual(Array.from({ length: 16 }, (_, i) => nameOf(99 - i)))
})
