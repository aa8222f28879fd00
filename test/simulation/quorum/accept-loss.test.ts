/* An operator accepts a loss while a sentinel still tries to promote a member. */
import { expect, test } from 'vitest'
import { Appliance } from '../scenarios/appliance.ts'
import { VirtualClient } from '../world/client.ts'

test.each([300, 600, 900])('the server stays the leader, %i ms after the order', afterMs => {
  const { world, hosts, servers, sentinels } = new Appliance(1, {
    servers: 3,
    sentinels: 1,
    downAfterMs: 60_000,
    lastNeverPromoted: false,
    directives: ['appendonly yes', 'quorum-writes receipt', 'quorum-after-power-loss wait'],
  })
  const [primary, ...replicas] = servers
  const ask = (line: string) => new VirtualClient(world, primary.host).ask(line)
  const said = (text: string) => world.trace.some(line => line.includes(text))
  for (const host of hosts) host.boot()
  world.run(2500)
  const sentinel = new VirtualClient(world, sentinels[0].host, 26379)
  expect([ask('SET k 1'), sentinel.ask('SENTINEL SET m refused-after-milliseconds 200')]).toEqual([
    '+OK',
    '+OK',
  ])
  world.run(1200)
  for (const server of servers) server.kill()
  for (const replica of replicas) {
    replica.losePower()
    replica.boot()
  }
  world.runUntil(() => said('+failover-state-wait-promotion'))
  world.run(afterMs - 100)
  primary.losePower()
  primary.boot()
  world.run(100)
  expect(ask('QUORUM ACCEPT-LOSS')).toBe('+OK')
  world.run(6000)
  expect(ask('INFO quorum')).toMatch(/quorum_state:leader.*quorum_members_online:3/s)
  expect(sentinel.ask('SENTINEL GET-MASTER-ADDR-BY-NAME m')).toContain(primary.host)
})
