/* Sentinels promote a replica whose clock agrees with the primary's, so that no key expires early. */
import { expect, test } from 'vitest'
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
