/* `holdfast verify` on a real cluster. */
import { expect, test } from 'vitest'
import { ClusterServer, formCluster, untilAgreed } from '../../support/cluster.ts'
import { at, holdfast } from './tool.ts'

test('repairs the primary of one shard, and does not pass a shard without replicas', async () => {
  const servers = await Promise.all(Array.from({ length: 4 }, () => ClusterServer.start('holdfast')))
  await formCluster(servers, 2)
  const [alone, primary] = servers
  await untilAgreed(servers, primary, servers[3])
  await primary.ask('EVAL', 'redis.set_repl(redis.REPL_NONE) redis.call("SET", KEYS[1], 1)', 1, 'a')
  const { code, out } = await holdfast('verify', at(alone), '--repair', '--json')
  expect(JSON.parse(out).groups).toMatchObject([
    { result: 'incomplete', members: [{ state: 'alone' }] },
    { result: 'equal', repaired: [{ address: at(primary), differences: [{ name: 'a', how: 'extra' }] }] },
  ])
  expect([code, await primary.ask('DBSIZE')]).toEqual([1, 0])
})
