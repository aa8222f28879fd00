/* The markers of migrations as metadata, and the keys that were markers in release 0.1.0. */
import { describe, expect, test } from 'vitest'
import { listMarkers, writeMarker } from '../../../server/cluster/migration/marker.ts'
import { markerKey } from '../../../server/cluster/migration/marker-keys.ts'
import { requestOf } from '../../../server/engine/metadata/format.ts'
import { latin1 } from '../../../shared/bytes/text.ts'
import { request, VirtualClient } from '../world/client.ts'
import type { Machine } from '../world/machine.ts'
import { Scene, SLOT } from './migration-scene.ts'
import { clusterOf, idOf } from './shards.ts'

const NAME = latin1(markerKey(SLOT))
const markersOf = ({ node }: Machine): number => listMarkers(node.server.metadata).length

/** The target has all keys of an import that cannot end. */
function stalled(scene: Scene): void {
  scene.fill()
  scene.begin()
  scene.reach(scene.source, 'waiting-for-replicas')
  scene.world.network.cut(scene.target.host, scene.source.host)
  scene.world.run(50)
}

test("a user's key with the name and text of a marker stays a key", () => {
  const scene = new Scene(6, ['appendonly yes'])
  const { source, target, servers, world } = scene
  const text = `${SLOT}-${SLOT}`
  const demandKey = (server: Machine): void => {
    scene.settle()
    world.run(1000)
    expect([scene.ask(server, `GET ${NAME}`), markersOf(server)]).toEqual([`$9\r\n${text}`, 0])
  }
  scene.load(source, [`SET {${NAME}} ${text}`, `RENAME {${NAME}} ${NAME}`])
  source.kill()
  source.boot()
  demandKey(source)
  scene.begin()
  scene.reach(source, 'success')
  demandKey(target)
  scene.demand(servers[4]!, 'CLUSTER FAILOVER')
  scene.until(() => scene.owner(NAME) === servers[4])
  demandKey(servers[4]!)
})

test('the marker key of an earlier primary is converted by the replica that replaces it', () => {
  const scene = new Scene(6, ['enable-debug-command yes'])
  const { target, servers } = scene
  const replica = servers[4]!
  scene.load(target, [`DEBUG REPLICATE SET ${NAME} ${SLOT}-${SLOT}`, 'DEBUG REPLICATE SET {b}half 1'])
  scene.until(() => scene.keysOf(replica) === 2)
  target.kill()
  scene.demand(replica, 'CLUSTER FAILOVER FORCE')
  scene.until(() => scene.keysOf(replica) === 0)
  expect(replica.log.join('\n')).toMatch(/has moved to the metadata.*Cleaning up after an interrupted/s)
  expect(markersOf(replica)).toBe(0)
})

test('the successors of earlier primaries finish the slot commit that their marker keys describe', () => {
  const scene = new Scene(6, ['enable-debug-command yes'])
  const { source, target, servers, world } = scene
  const heirs = [servers[3]!, servers[4]!]
  for (const [end, state, peer] of [
    [source, 'offered', target],
    [target, 'taken', source],
  ] as const) {
    const { id, shardId, configEpoch } = clusterOf(peer).topology.myself
    const text = `${SLOT}-${SLOT};${state} ${'a'.repeat(40)} ${id} ${shardId} ${configEpoch}`
    new VirtualClient(world, end.host).write(request(['DEBUG', 'REPLICATE', 'SET', NAME, text]))
    scene.load(end, ['DEBUG REPLICATE SET b moved'])
  }
  scene.until(() => heirs.every(heir => scene.keysOf(heir) === 2))
  for (const end of [source, target]) end.kill()
  for (const heir of heirs) scene.demand(heir, 'CLUSTER FAILOVER TAKEOVER')
  for (const heir of heirs) scene.reach(heir, 'success')
  expect(scene.ask(heirs[1]!, 'GET b')).toBe('$5\r\nmoved')
  expect(heirs.map(heir => [scene.keysOf(heir), markersOf(heir)])).toEqual([
    [0, 0],
    [1, 0],
  ])
})

test('the stream of an import cannot change the metadata', () => {
  const { source, target, world } = new Scene(3)
  const { shardId } = clusterOf(target).topology.myself
  const resp = (...words: string[]): string =>
    `*${words.length}\r\n${words.map(word => `$${word.length}\r\n${word}\r\n`).join('')}`
  const change = requestOf({ does: 'SET', kind: 'forged', name: 'b', version: 1, value: '' })
  const client = new VirtualClient(world, target.host)
  client.ask(`CLUSTER SYNCSLOTS BEGIN ${idOf(source)} ${'0'.repeat(40)} ${idOf(target)} ${shardId} 3000-3999`)
  client.write(resp('CLUSTER', 'SYNCSLOTS', 'DATA', resp('PING', change.text(1))))
  world.run(200)
  expect(client.replies).toEqual([expect.stringContaining("'ping' is no write")])
  expect(target.node.server.metadata.all().filter(({ kind }) => kind === 'forged')).toEqual([])
})

describe('keys that are moving', () => {
  const directives = ['notify-keyspace-events KEAn', 'enable-debug-command yes']

  /** A client that hears of all events and invalidations. */
  function listener({ world }: Scene, { host }: Machine): VirtualClient {
    const client = new VirtualClient(world, host)
    const id = client.ask('CLIENT ID')!.slice(1)
    new VirtualClient(world, host).ask(`CLIENT TRACKING ON BCAST REDIRECT ${id}`)
    client.ask('SUBSCRIBE __redis__:invalidate')
    client.ask('PSUBSCRIBE __keyevent*')
    return client
  }

  function shown(scene: Scene, server: Machine): string[] {
    const words = (line: string): string => scene.ask(server, line)!.replaceAll(/[*$]\d+\r\n/g, '')
    const counts = /keys=\d+,expires=\d+/.exec(words('INFO keyspace'))
    return [...['DBSIZE', 'KEYS *', 'SCAN 0 COUNT 1000', 'RANDOMKEY'].map(words), String(counts)]
  }

  const ONLY_OWN = [':1', 'c', '0\r\nc', 'c', 'keys=1,expires=0']

  test('are out of sight in the shard of the target until it has the slots', () => {
    const scene = new Scene(6, directives)
    const { source, target, servers, world } = scene
    const replica = servers[4]!
    scene.load(source, ['SET {b}expiring 1 EX 1000'])
    scene.load(target, ['SET c own'])
    world.run(50)
    const listeners = [target, replica].map(server => listener(scene, server))
    stalled(scene)
    expect([scene.keysOf(replica), shown(scene, target), shown(scene, replica)]).toEqual([
      302,
      ONLY_OWN,
      ONLY_OWN,
    ])
    expect(listeners.flatMap(({ replies }) => replies)).toEqual([])
    scene.demand(replica, 'DEBUG RELOAD')
    expect(shown(scene, replica)).toEqual(ONLY_OWN)
    world.network.heal()
    scene.reach(source, 'success')
    expect(shown(scene, replica).at(-1)).toBe('keys=302,expires=1')
    scene.load(target, ['DEL {b}1'])
    world.run(50)
    for (const { replies } of listeners) {
      for (const channel of [':del', ':invalidate']) expect(replies.join()).toContain(channel)
    }
  })

  test('stay out of sight when the roles change, until they are deleted', () => {
    const scene = new Scene(6, directives)
    const { target, servers, world } = scene
    const replica = servers[4]!
    scene.load(target, ['SET c own'])
    stalled(scene)
    const both = [target, replica]
    scene.demand(replica, 'CLUSTER FAILOVER')
    const sizes = new Set<number>()
    world.runUntil(() => {
      for (const { node } of both) sizes.add(node.server.keyspace.slots.shown)
      return both.every(server => scene.keysOf(server) === 1 && markersOf(server) === 0)
    })
    expect([...sizes]).toEqual([1])
    expect(both.map(({ node }) => node.server.keyspace.slots.hidden.size)).toEqual([0, 0])
  })

  test("leave the source's replica without events, and are invalidated", () => {
    const scene = new Scene(6, directives)
    const { source, servers, world } = scene
    scene.fill()
    world.run(50)
    const { replies } = listener(scene, servers[3]!)
    scene.begin()
    scene.reach(source, 'success')
    scene.until(() => scene.keysOf(servers[3]!) === 0)
    expect(replies.join()).toContain('{b}299')
    expect(replies.join()).not.toContain('__keyevent')
  })
})

describe('no marker is left', () => {
  test('after FLUSHALL', () => {
    const scene = new Scene(6)
    const { target, servers } = scene
    stalled(scene)
    expect([target, servers[4]!].map(markersOf)).toEqual([1, 1])
    scene.demand(target, 'FLUSHALL')
    scene.world.run(300)
    expect([target, servers[4]!].map(markersOf)).toEqual([0, 0])
  })

  test.each(['RESET', 'REPLICATE NO ONE'])('on a replica after CLUSTER %s', words => {
    const scene = new Scene(6)
    const replica = scene.servers[4]!
    stalled(scene)
    scene.demand(replica, `CLUSTER ${words}`)
    expect([markersOf(replica), scene.keysOf(replica)]).toEqual([0, 0])
  })

  test('on a primary after CLUSTER RESET', () => {
    const scene = new Scene(3, ['appendonly yes'])
    const { target } = scene
    target.node.turns.begin()
    writeMarker(target.node.server.metadata, { slots: [SLOT], commit: null })
    scene.demand(target, 'CLUSTER RESET')
    target.kill()
    target.boot()
    scene.until(() => target.isReady)
    expect(markersOf(target)).toBe(0)
  })
})
