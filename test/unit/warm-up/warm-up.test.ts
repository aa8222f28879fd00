// The warm-up of a server without requests: all of its requests are served, a few at a time.
import { expect, test } from 'vitest'
import { offlineParts } from '../../../server/io/offline-parts.ts'
import { WarmUp } from '../../../server/warm-up/warm-up.ts'
import { workerWarmUp } from '../../../server/warm-up/worker-warm-up.ts'

test('every request is served without an error but for the wrong ones, and nothing is left', () => {
  const warmUp = new WarmUp(offlineParts())
  const { stats, clients, keyspace } = warmUp.server
  expect(warmUp.slice(0)).toBe(true)
  expect(stats.commands).toBe(1)
  while (warmUp.slice(500));
  expect(stats.commands).toBeGreaterThan(300)
  expect([...stats.errors.keys()]).toEqual(['ERR'])
  expect([stats.totalForks, keyspace.snapshotRunning]).toEqual([3, false])
  expect(clients.byId.size).toBe(1)
  expect([keyspace.keys(), keyspace.pendingFree(), keyspace.arena.pool.size()]).toEqual([0, 0, 0])
})

test("each snapshot of the worker's rehearsal finds all of its keys", () => {
  const images = [...new Set(workerWarmUp())]
  expect(images.length).toBeGreaterThan(1)
  expect(new Set(images.map(image => image.found))).toEqual(new Set([3000]))
})
