/* The markers of migrations as metadata, and the keys that were markers in release 9e966a09. */
import { describe, expect, test } from 'vitest'
import { listMarkers, writeMarker } from '../../../server/cluster/migration/marker.ts'
import { markerKey } from '../../../server/cluster/migration/marker-keys.ts'
import { latin1 } from '../../../shared/bytes/text.ts'
import type { Machine } from '../world/machine.ts'
import { Scene, SLOT } from './migration-scene.ts'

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
    writeMarker(target.node.server.metadata, { slots: [SLOT], handover: null })
    scene.demand(target, 'CLUSTER RESET')
    target.kill()
    target.boot()
    scene.until(() => target.isReady)
    expect(markersOf(target)).toBe(0)
  })
})
