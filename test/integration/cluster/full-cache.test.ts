/* A cache is always full, and must be able to give up a shard all the same. */
import { expect, test } from 'vitest'
import { ClusterServer, formCluster, SHARD_KEYS } from '../../support/cluster.ts'
import { at, holdfast, mistake } from '../cli/tool.ts'

const KEYS = 200
const VALUE = 'x'.repeat(20_000)

test('a full shard takes slots only if it may evict any key', async () => {
  const servers = await Promise.all([0, 1].map(() => ClusterServer.start('holdfast')))
  const [staying, leaving] = servers as [ClusterServer, ClusterServer]
  await formCluster(servers, 2)
  const fill = (server: ClusterServer, tag: string) =>
    server.demand('MSET', ...Array.from({ length: KEYS }, (_, n) => [`{${tag}}${n}`, VALUE]).flat())
  await fill(staying, SHARD_KEYS[0])
  await fill(leaving, SHARD_KEYS[2])
  const used = Number(/^used_memory:(\d+)/m.exec(String(await staying.ask('INFO', 'memory')))![1])
  await staying.demand('CONFIG', 'SET', 'maxmemory', used + (KEYS * VALUE.length) / 2)

  const removal = ['cluster', 'remove-shard', at(staying), at(leaving)]
  expect(await mistake(...removal)).toContain('The slots stay where they are now')
  await staying.demand('CONFIG', 'SET', 'maxmemory-policy', 'allkeys-lru')
  const { code, err } = await holdfast(...removal)
  expect(code, err).toBe(0)
  expect(err).toContain('It will evict keys (allkeys-lru)')
  expect(await staying.ask('DBSIZE')).toBeLessThan(2 * KEYS)
})
