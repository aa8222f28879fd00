/* The index of each node while slots move. */
import { expect, test } from 'vitest'
import { Visibility } from '../../../server/search/visibility.ts'
import type { Machine } from '../world/machine.ts'
import { Scene, times } from './migration-scene.ts'

/** The documents of a node's own index, and how many of them its clients may see. */
function counts({ node }: Machine): [number, number] {
  const { documents } = node.search.indexes.get('i').store
  const visibility = new Visibility(node.server.keyspace, null)
  const keys = times(documents.blocks.count, id => id)
    .filter(id => documents.has(id))
    .map(id => documents.nameOf(id))
  return [keys.length, keys.filter(key => visibility.includes(key)).length]
}

test('keys that are being imported are indexed, also by a scan, and seen when the slots are', () => {
  const scene = new Scene(6)
  const { source, target, servers, world } = scene
  const create = (server: Machine): void => void scene.ask(server, 'FT.CREATE i SCHEMA t TAG')
  scene.load(
    source,
    times(50, n => `HSET {b}${n} t x`),
  )
  scene.begin()
  scene.reach(source, 'waiting-for-replicas')
  world.network.cut(target.host, source.host)
  for (const server of [source, target]) create(server)
  world.run(300)
  expect([source, target, servers[4]].map(counts)).toEqual([
    [50, 50],
    [50, 0],
    [50, 0],
  ])
  world.network.heal()
  scene.reach(source, 'success')
  world.run(1000)
  expect([source, servers[3], target, servers[4]].map(counts)).toEqual([
    [0, 0],
    [0, 0],
    [50, 50],
    [50, 50],
  ])
})
