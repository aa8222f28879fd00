/* The proxy before a cluster that has only just been formed. */
import { expect, test } from 'vitest'
import { PORT, Shards } from '../cluster/shards.ts'
import { VirtualClient } from '../world/client.ts'
import { ProxyMachine } from '../world/proxy-machine.ts'

test('a subscriber stays although a primary has sent nothing since its MEET', () => {
  const shards = new Shards(1, { shards: 2, servers: 2, nodeTimeoutMs: 60_000, directives: ['save ""'] })
  const { servers, world } = shards
  const [first, second] = servers
  for (const [i, server] of servers.entries()) {
    server.boot()
    world.runUntil(() => server.isReady)
    shards.demand(server, `CLUSTER SET-CONFIG-EPOCH ${i + 1}`)
    shards.demand(server, `CLUSTER ADDSLOTSRANGE ${i * 8192} ${i * 8192 + 8191}`)
  }
  world.run(5000)
  shards.demand(second, `CLUSTER MEET ${first.host} ${PORT}`)
  shards.until(() => shards.ask(first, 'CLUSTER INFO')!.includes('cluster_slots_ok:16384'))
  const proxy = new ProxyMachine(world, '10.0.3.1', [], `shards ${first.host}`)
  proxy.boot()
  world.runUntil(() => proxy.node.backend.connected === servers.length)
  const subscriber = new VirtualClient(world, proxy.host)
  subscriber.ask('SUBSCRIBE news')
  expect(shards.ask(first, 'CLUSTER LINKS')).not.toContain('from')
  world.run(5000)
  expect(shards.ask(first, 'CLUSTER LINKS')).toContain('from')
  expect(subscriber.isClosed).toBe(false)
})
