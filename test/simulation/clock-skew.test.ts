/* No key expires early because one server's clock is wrong. */
import { expect, test } from 'vitest'
import { Trio } from './quorum/trio.ts'
import { Appliance } from './scenarios/appliance.ts'
import { VirtualClient } from './world/client.ts'

test.each([
  ['no', 1],
  ['no', 2],
  ['receipt', 1],
  ['receipt', 2],
])('with quorum-writes %s, a session outlives a crash while server %i is an hour ahead', (mode, ahead) => {
  const directives = ['appendonly yes', `quorum-writes ${mode}`]
  const appliance = new Appliance(1, {
    servers: 3,
    sentinels: 3,
    downAfterMs: 1000,
    directives,
    lastNeverPromoted: false,
  })
  const { world, servers } = appliance
  const [primary, ...replicas] = servers
  for (const server of servers) server.skewMs = server === servers[ahead] ? 3_600_000 : 0
  for (const host of appliance.hosts) appliance.bootIn(host, 0)
  world.run(3000)
  expect(new VirtualClient(world, primary.host).ask('SET session x EX 1800')).toBe('+OK')
  world.run(200)
  primary.kill()
  const promoted = () => replicas.find(({ node }) => !node.replication.isReplica())
  world.runUntil(() => promoted() !== undefined)
  world.run(500)
  expect(new VirtualClient(world, promoted().host).ask('EXISTS session')).toBe(':1')
})

test.each([3_600_000, -3_600_000])(
  'a leader whose clock is %i ms off goes by the time of its members',
  ms => {
    const it = new Trio()
    const [a, b, c] = it.servers
    const ttl = (server, key) => Math.round(Number(it.ask(server, `TTL ${key}`).slice(1)) / 60)
    b.skewMs = ms
    it.demand(a, 'SET session x EX 1800')
    expect(ttl(b, 'session')).toBe(30)
    a.kill()
    it.elect(b)
    it.demand(b, 'SET other x EX 1800')
    it.world.run(1000)
    expect([ttl(b, 'session'), ttl(c, 'other')]).toEqual([30, 30])

    // All start again, and nobody knows the time of the last leader.
    it.restart(b)
    it.restart(c)
    a.boot()
    it.elect(b)
    it.world.run(1000)
    expect(ttl(b, 'session')).toBe(30)

    // The clocks of a majority count, even if they have jumped.
    for (const server of [a, c]) server.skewMs = 600_000
    it.world.run(1000)
    expect(ttl(b, 'session')).toBe(20)
  },
)
