/* How the proxy finds the nodes of a cluster. */
import { expect, test } from 'vitest'
import { SlotMap } from '../../../proxy/core/shards/slot-map.ts'
import { C, start } from './start.ts'

const it = start()

test('hearsay does not move a primary back to its former address', () => {
  const { backend } = it.proxy.node
  const [own, other] = [0, 1].map(shard =>
    structuredClone(
      backend.poller.reports().find(({ view }) => view.id === backend.map.owners[shard].primaryId),
    ),
  )
  const isFirst = ({ id }) => id === backend.map.owners[0].id
  own.view.shards.find(isFirst).nodes[0].host = '10.0.9.9'
  const map = new SlotMap(backend.host)
  map.update([own, other])
  map.update([other])
  expect(map.owner(0).primary.host).toBe('10.0.9.9')
})

test('a node is found although its name takes five seconds to resolve', () => {
  const { connect, proxy, scene, world } = it
  const { network } = world
  const dial = network.dial.bind(network)
  network.names.set('slow', scene.servers[0].host)
  network.dial = (life, name, port, events) => {
    if (name !== 'slow') return dial(life, name, port, events)
    let isWanted = true
    life.after(5000, () => isWanted && dial(life, name, port, events))
    return { destroy: () => (isWanted = false) }
  }
  proxy.kill()
  proxy.config = 'shards slow'
  proxy.boot()
  world.run(5200)
  expect(proxy.node.backend.isKnown).toBe(true)
  expect(connect().ask('DBSIZE')).toBe(':0')
})

test('a proxy whose first nodes are gone finds the cluster through the file of a node beside it', () => {
  const { connect, proxy, scene, world } = it
  proxy.kill()
  proxy.config = 'shards 10.0.9.9\nlogins-from redis-*.conf'
  proxy.neighbour = { file: `cluster-enabled yes\ncluster-announce-ip ${scene.servers[4].host}\n` }
  proxy.boot()
  world.run(500)
  expect(proxy.node.backend.isKnown).toBe(true)
  expect(connect().ask('DBSIZE')).toBe(':0')
})

test('a new proxy is not ready before it has reached all shards that are up', () => {
  const { proxy, scene, world } = it
  const far = scene.owner(C)!
  proxy.kill()
  proxy.config = `shards ${scene.servers[0].host}`
  world.network.cut(proxy.host, far.host)
  proxy.boot()
  world.runUntil(() => proxy.node.backend.isKnown)
  expect(`${proxy.node.unreadiness}`).toContain('has not logged in')
  world.network.heal()
  world.runUntil(() => proxy.node.unreadiness === null)
  far.kill()
  world.run(1500)
  expect(proxy.node.unreadiness).toBeNull()
})
