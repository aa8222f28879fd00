/* A cache begins and returns by itself after any loss, and never brings back a deleted key. */
import { describe, expect, test } from 'vitest'
import { VirtualClient } from '../world/client.ts'
import { World } from '../world/world.ts'
import { HOSTS, WithSentinels, WithShards } from './cache.ts'
import { storm } from './storm.ts'

/**
 * A letter for the primary and each replica: it runs on (-), is restarted (r), is wiped (w), or stays down
 * (d). With ! the sentinels or the other shards are wiped too.
 */
function suffer(cache, fates: string): string | undefined {
  const primary = cache.serving()
  expect(cache.ask(primary, `SET ${cache.prefix}k v`), fates).toBe('+OK')
  cache.world.run(1500)
  for (const [at, server] of [primary, ...cache.servers.filter(each => each !== primary)].entries()) {
    if (fates[at] === '-') continue
    server.kill()
    if (fates[at] === 'w') cache.wipe(server)
    if (fates[at] !== 'd') server.boot()
  }
  if (fates.endsWith('!')) cache.wipeOthers()
  const exists = cache.ask(cache.serving(), `EXISTS ${cache.prefix}k`)
  for (const server of cache.servers) if (!server.isRunning) server.boot()
  return exists
}

describe.each(Object.entries({ sentinels: WithSentinels, shards: WithShards }))('with %s', (_, Kind) => {
  test('it keeps its keys if an election can, and otherwise returns empty', () => {
    const cache = new Kind()
    for (const fates of ['r--', 'w--', 'd--', '-rr']) expect(suffer(cache, fates), fates).toBe(':1')
    for (const fates of ['ww-', '-ww', 'dr-', 'rrr', 'www', 'wrr', 'rww', 'drr', 'dww', 'wwd', 'www!'])
      expect(suffer(cache, fates), fates).toBe(':0')
  })

  test('a key that the primary deletes while it is cut off from the replicas is not confirmed as deleted', () => {
    const cache = new Kind()
    const primary = cache.serving()
    const key = `${cache.prefix}session`
    expect(cache.ask(primary, `SET ${key} v`)).toBe('+OK')
    cache.world.run(500)
    for (const { host } of cache.servers)
      if (host !== primary.host) cache.world.network.cut(primary.host, host)
    const deleted = cache.ask(primary, `DEL ${key}`)
    primary.kill()
    cache.world.run(10_000)
    cache.world.network.heal()
    expect([deleted, cache.ask(cache.serving(), `EXISTS ${key}`)]).toEqual([undefined, ':1'])
  })

  test('a replica that has missed a deletion does not bring the key back when it alone has keys', () => {
    const cache = new Kind()
    const primary = cache.serving()
    const [behind, current] = cache.servers.filter(each => each !== primary)
    const key = `${cache.prefix}session`
    expect(cache.ask(primary, `SET ${key} v`)).toBe('+OK')
    cache.world.run(500)
    cache.world.network.cut(primary.host, behind.host)
    expect(cache.ask(primary, `DEL ${key}`)).toBe(':1')
    for (const server of [primary, current]) server.kill()
    current.boot()
    expect(cache.ask(cache.serving(), `EXISTS ${key}`)).toBe(':0')
  })

  test('no deleted key comes back among random faults', () => {
    // With sentinels and without quorum writes, this seed brings one back.
    expect(storm(new Kind(3), 30)).toEqual([])
  })
})

test('without quorum writes, one server is enough', () => {
  const cache = new WithSentinels(1, { quorumWrites: 'no' })
  for (const fates of ['ww-', 'www', 'ddw', 'wdd'])
    expect(suffer(cache, fates), fates).toBe(fates.includes('-') ? ':1' : ':0')
})

test('a wiped primary of a shard that nobody tells of the failover in time joins its successor', () => {
  const cache = new WithShards(1, {}, '10.0.1.')
  expect(suffer(cache, 'w--')).toBe(':1')
  const [first] = cache.servers
  for (let other = 2; other <= 9; other++) {
    cache.world.network.cut(first.host, `10.0.1.${other}`)
    cache.world.network.cut(`10.0.1.${other}`, first.host)
  }
  first.kill()
  cache.wipe(first)
  first.boot()
  cache.world.run(4000)
  cache.world.network.heal()
  expect(cache.ask(cache.serving(), `EXISTS ${cache.prefix}k`)).toBe(':1')
})

test('switching quorum writes on keeps the keys', () => {
  const cache = new WithSentinels(1, { quorumWrites: 'no' })
  const primary = cache.serving()
  expect(cache.ask(primary, 'SET k v')).toBe('+OK')
  expect(cache.ask(primary, 'CONFIG SET quorum-writes durable')).toBe('+OK')
  expect([cache.ask(cache.serving(), 'EXISTS k'), primary.node.quorum.state]).toEqual([':1', 'leader'])
})

test('a store is given no record, and takes none', () => {
  const cache = new WithSentinels()
  const { servers, world } = cache
  const record = JSON.stringify(cache.serving().node.deployment.record)
  for (const server of servers) {
    server.kill()
    cache.wipe(server, text => text.replace('cache-mode yes', ''))
    server.boot()
  }
  world.run(10_000)
  expect(cache.ask(servers[0], `DEPLOYMENT RECALL ${record}`)).toContain('only a cache')
  expect(cache.ask(servers[0], 'SET k v')).toContain('MASTERDOWN')
})

test('a cache loads no old snapshot', () => {
  const world = new World(1)
  const server = world.boot(HOSTS[0], 'cache-mode yes\nsave ""\n')
  const ask = (line: string) => new VirtualClient(world, server.host).ask(line)
  world.run(100)
  expect([ask('SET k v'), ask('SAVE')]).toEqual(['+OK', '+OK'])
  server.kill()
  server.boot()
  world.run(100)
  expect(ask('EXISTS k')).toBe(':0')
})
