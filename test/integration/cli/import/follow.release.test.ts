/* `holdfast import` keeps up with a source by each feed. */
import { describe, expect, test } from 'vitest'
import { eventually } from '../../../support/cluster.ts'
import { hasOracles } from '../../../support/oracles.ts'
import { ask, at, startDeployment } from '../tool.ts'
import { BINARY, EQUAL, expectSame, follow, noise, ours, redis, url, useServers } from './sides.ts'

describe.skipIf(!hasOracles)('a follower', () => {
  useServers()

  test.each([
    ['replication', 'the replication log'],
    ['dump', 'CLIENT TRACKING'],
    ['events', 'keyspace notifications'],
  ])('--follow keeps up for the user %s', async (user, feed) => {
    await ask(redis, 'CONFIG SET notify-keyspace-events EA', 'MSET a 1 b 2 c 3')
    // With --merge no comparison deletes a key, so only the feed can. Tracking names no database for that.
    const run = await follow(url(redis, user), at(ours), user === 'dump' ? '--replace' : '--merge')
    expect(run.said.err).toContain(feed)
    await ask(redis, ['RENAME', 'a', BINARY], 'DEL b', 'INCR c', ['SET', 'long', noise(3e6)])
    await eventually(() => expectSame(redis))
    expect(await run.cutOver()).toEqual(EQUAL)
  })

  test('--follow survives a flush, SWAPDB and a failover of the source', async () => {
    const { servers, sentinels } = await startDeployment('redis', 1, 1)
    await ask(servers[0], 'SET old 1')
    const run = await follow(`redis+sentinel://${at(sentinels[0])}/shop`, at(ours), '--method', 'dump')
    await ask(servers[0], 'FLUSHALL', 'MSET a 1 b 2', 'MOVE b 2', 'WAIT 1 0')
    await eventually(() => expectSame(servers[0]))
    await eventually(async () => void (await ask(sentinels[0], 'SENTINEL FAILOVER shop')))
    await eventually(async () =>
      expect(await ask(sentinels[0], 'INFO')).toContain(`address=${at(servers[1])}`),
    )
    await ask(servers[1], 'INCR a', 'SWAPDB 0 7')
    expect(await run.cutOver()).toEqual(EQUAL)
    await expectSame(servers[1])
    for (const each of [...sentinels, ...servers]) await each.stop()
  })

  test('--follow finds a change that nothing announces', async () => {
    await ask(redis, 'SET a 1')
    const run = await follow(url(redis, 'dump'), at(ours))
    await ask(redis, 'SWAPDB 0 1')
    await eventually(() => expectSame(redis))
    expect(await run.cutOver()).toEqual(EQUAL)
  })
})
