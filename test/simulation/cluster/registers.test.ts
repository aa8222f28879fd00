/* What the two registers settle, and the change between them and Redis's rule, with real nodes on virtual time. */

import { describe, expect, test } from 'vitest'
import { recover } from '../../../cli/jobs/cluster/recover.ts'
import { Digest } from '../../../server/cluster/bus/packet.ts'
import { latin1 } from '../../../shared/bytes/text.ts'
import { unstamped } from '../../support/small-files.ts'
import { VirtualClient } from '../world/client.ts'
import { VirtualFiles } from '../world/disk.ts'
import { Life } from '../world/life.ts'
import type { Machine } from '../world/machine.ts'
import { expectWhole, formed, logOf, timeUntilServed } from './formed.ts'
import { Scene, SLOT } from './migration-scene.ts'
import { clusterOf, idOf, PORT, type Shards, slotOf } from './shards.ts'
import { useTool } from './tool.ts'
import { Writer } from './writer.ts'

const BEING_MOVED = `-ERR Slot ${SLOT} is being moved by CLUSTER MIGRATESLOTS.`

const usesRegisters = (server: Machine): boolean => clusterOf(server).state.usesRegisters
const stageAt = (server: Machine) => clusterOf(server).state.register.get(SLOT)?.stage
const stallStream = (replica: Machine) => replica.node.replication.link.client!.transport.pause(true)

function editNodesFile({ world }: Shards, server: Machine, edit: (text: string) => string): void {
  const files = new VirtualFiles(server.disk, new Life(world.time, server.host))
  server.disk.install('/nodes.conf', edit(unstamped(latin1(files.readNow('/nodes.conf')))))
}

describe('a leader', () => {
  test('is not undone by any epoch that its predecessor takes', () => {
    const { shards, world, key, a, ofA } = formed({ servers: 4 })
    shards.isolate(a)
    shards.demand(ofA, 'CLUSTER FAILOVER FORCE')
    timeUntilServed(shards, ofA, key)
    Object.assign(clusterOf(a).state, { currentEpoch: 100n })
    expect(shards.ask(a, 'CLUSTER BUMPEPOCH')).toBe('+BUMPED 101')
    world.network.heal()
    shards.settle()
    expect([shards.ask(ofA, `SCARD ${key}`), a.node.replication.link.host]).toEqual([':1', ofA.host])
  })

  test('gets the slots that it had not heard of, and wins none back', () => {
    const { shards, world, key, a, b, ofA } = formed()
    const [given, taken] = [slotOf(key), slotOf(shards.keys[1]!)]
    clusterOf(ofA).bus.droppedType = -2
    shards.demand(b, `CLUSTER SETSLOT ${given} NODE ${idOf(b)}`)
    shards.demand(a, `CLUSTER SETSLOT ${taken} NODE ${idOf(a)}`)
    world.run(100)
    Object.assign(clusterOf(ofA).state, { currentEpoch: 100n })
    shards.demand(ofA, 'CLUSTER FAILOVER TAKEOVER')
    clusterOf(ofA).bus.droppedType = -1
    shards.settle()
    expect([shards.owner(key)?.host, shards.owner(shards.keys[1]!)?.host]).toEqual([b.host, ofA.host])
  })

  test('is heard by a predecessor that all have forgotten', () => {
    const { shards, world, key, a, b, c, ofA } = formed({ servers: 4 })
    a.kill()
    timeUntilServed(shards, ofA, key)
    world.run(100)
    for (const server of [b, c, ofA]) shards.demand(server, `CLUSTER FORGET ${idOf(a)}`)
    a.boot()
    world.run(3000)
    expect(shards.ask(a, `SADD ${key} lost`)).toBe(`-MOVED ${slotOf(key)} ${ofA.host}:${PORT}`)
  })

  test('that restarts without its election leads again', () => {
    const { shards, world, key, a, ofA } = formed({ servers: 4, directives: ['appendonly no'] })
    ofA.disk.room = 0
    expect(shards.ask(ofA, 'CLUSTER FAILOVER TAKEOVER')).toContain('error saving')
    shards.until(() => a.node.replication.isReplica())
    ofA.kill()
    ofA.disk.room = Number.POSITIVE_INFINITY
    ofA.boot()
    world.run(100)
    shards.settle()
    expect([shards.owner(key)?.host, logOf(ofA)]).toEqual([
      ofA.host,
      expect.stringContaining('primary again'),
    ])
  })

  test.each([1, 2, 3, 4])(
    'does not follow its replica after that has been reset (seed %i)',
    { tags: 'release' },
    seed => {
      const { shards, world, key, a, ofA } = formed({ servers: 4, nodeTimeoutMs: 1000 }, seed)
      shards.demand(a, `SET ${key} v`)
      shards.demand(ofA, 'CLUSTER RESET')
      world.run(1500)
      expect(shards.ask(a, `EXISTS ${key}`)).toBe(':1')
    },
  )
})

describe('an operator', () => {
  test.each([1, 2, 3])(
    'who gives a blank node slots before it meets the cluster moves none (seed %i)',
    seed => {
      const { shards, key, a } = formed({ servers: 3 }, seed)
      const blank = shards.addServer('cluster-allow-replica-migration no')
      blank.boot()
      shards.until(() => blank.isReady)
      shards.demand(blank, `CLUSTER ADDSLOTS ${slotOf(key)}`)
      shards.demand(blank, `CLUSTER MEET ${a.host} ${PORT}`)
      shards.settle()
      expect(shards.owner(key)).toBe(a)
    },
  )

  test('who closes a slot at a target that knows an old version of it loses no key', () => {
    const { shards, world, key, a, b, c } = formed({ servers: 3 })
    const set = (at: Machine, how: string, node: Machine): void =>
      shards.demand(at, `CLUSTER SETSLOT ${slotOf(key)} ${how} ${idOf(node)}`)
    clusterOf(b).bus.droppedType = -2
    for (const owner of [c, a, c, a, c, a]) {
      set(owner, 'NODE', owner)
      world.run(50)
    }
    shards.demand(a, `SET ${key} v`)
    set(b, 'IMPORTING', a)
    set(a, 'MIGRATING', b)
    shards.demand(a, `MIGRATE ${b.host} ${PORT} ${key} 0 1000`)
    set(b, 'NODE', b)
    clusterOf(b).bus.droppedType = -1
    shards.until(() => !clusterOf(b).topology.isOfOurShard(slotOf(key)))
    set(a, 'NODE', b)
    shards.settle()
    expect(shards.ask(b, `GET ${key}`)).toBe('$1\r\nv')
  })

  test('who writes a slot into nodes.conf gets it, as in Redis', () => {
    const { shards, a, b } = formed({ servers: 3 })
    shards.demand(a, 'CLUSTER DELSLOTS 7')
    shards.world.run(50)
    b.kill()
    editNodesFile(shards, b, text => text.replace(' 0-5460', ' 0-6 8-5460').replace(/myself.*/, '$& 7'))
    b.boot()
    shards.until(() => clusterOf(a).topology.owner(7)?.id === idOf(b))
  })
})

describe('a target whose replica lacks the acceptance', () => {
  function accepted() {
    const scene = new Scene(6)
    const replica = scene.servers[4]!
    scene.load(scene.source, ['SADD b old'])
    scene.begin()
    scene.reach(scene.source, 'waiting-for-replicas')
    stallStream(replica)
    scene.until(() => stageAt(scene.source) === 'accepted')
    return { scene, replica, source: scene.source, target: scene.target }
  }

  test('serves, and the source keeps its keys until the replica has it', () => {
    const { scene, replica, source, target } = accepted()
    expect(scene.ask(target, 'SADD b new')).toBe(':1')
    scene.world.run(2000)
    expect([stageAt(source), scene.keysOf(source), scene.ask(source, 'DBSIZE')]).toEqual([
      'accepted',
      1,
      ':0',
    ])
    replica.node.replication.link.client!.transport.pause(false)
    scene.reach(source, 'success')
    expect([stageAt(source), scene.keysOf(source), scene.keysOf(replica)]).toEqual(['final', 0, 1])
  })

  test('cannot be told to give the slots up, which would delete both copies', () => {
    const { scene, replica, source, target } = accepted()
    expect(scene.ask(target, `CLUSTER DELSLOTS 6000 ${SLOT}`)).toBe(BEING_MOVED)
    replica.node.replication.link.client!.transport.pause(false)
    scene.reach(source, 'success')
    scene.reach(target, 'success')
    scene.demand(target, `CLUSTER DELSLOTS 6000 ${SLOT}`)
    scene.world.run(500)
    expect(scene.keysOf(target)).toBe(1)
  })

  test('is lost with its shard: fix leaves these slots to the source, which has their keys', async () => {
    const { scene, replica, source, target } = accepted()
    for (const server of [target, replica]) server.kill()
    scene.world.run(20_000)
    await useTool(scene, cluster => recover(cluster, [idOf(target)]))
    expect(scene.ask(source, 'SCARD b')).toBe(':1')
  })

  test('is replaced: the slots return to the source, and the successor never serves them', () => {
    const { scene, replica, source, target } = accepted()
    const client = new VirtualClient(scene.world, replica.host)
    client.send('CLUSTER FAILOVER TAKEOVER')
    client.send('SADD b new')
    target.kill()
    scene.bootIn(target, 500)
    scene.reach(source, 'failed')
    scene.settle()
    expect(client.replies).toEqual(['+OK', `-MOVED ${SLOT} ${source.host}:${PORT}`])
    expect([scene.ask(source, 'SCARD b'), scene.keysOf(replica)]).toEqual([':1', 0])
  })
})

test.each([`DELSLOTSRANGE 0 ${SLOT}`, 'FLUSHSLOTS'])(
  'a source that has logged its offer refuses %s',
  words => {
    const scene = new Scene(6)
    scene.begin(`${SLOT} ${SLOT}`)
    scene.reach(scene.source, 'offering')
    scene.servers[3]!.pause(100)
    expect([scene.ask(scene.source, `CLUSTER ${words}`), scene.job(scene.source)!.state]).toEqual([
      BEING_MOVED,
      'offering',
    ])
    scene.reach(scene.source, 'success')
  },
)

test('a source offers nothing while its replica may have replaced it', () => {
  const scene = new Scene(6)
  const { source, target, servers, world } = scene
  const replica = servers[3]!
  scene.load(source, ['SADD b old'])
  world.run(10)
  for (const other of [source, target]) {
    world.network.cut(replica.host, other.host)
    world.network.cut(other.host, replica.host)
  }
  world.network.cut(servers[2]!.host, source.host)
  for (const other of [servers[4]!, servers[5]!]) world.network.cut(other.host, source.host)
  scene.demand(replica, 'CLUSTER FAILOVER TAKEOVER')
  expect(scene.ask(replica, 'SADD b new')).toBe(':1')
  scene.begin()
  world.run(3000)
  world.network.heal()
  scene.reach(source, 'failed')
  scene.settle()
  expect(scene.ask(replica, 'SCARD b')).toBe(':2')
})

describe("Redis's rule", () => {
  test('ends with the last node that needs it, while failovers and writes go on', { tags: 'release' }, () => {
    const { shards, world, key, a, ofA } = formed({ isMixed: true, nodeTimeoutMs: 1000 })
    const writer = new Writer(shards, key, 3)
    for (const server of shards.servers) {
      expect(shards.servers.some(usesRegisters)).toBe(false)
      shards.unupgraded.delete(server)
      shards.demand(a.node.replication.isReplica() ? a : ofA, 'CLUSTER FAILOVER')
      world.run(700)
    }
    // The news takes two rounds of heartbeats.
    world.run(1000)
    expectWhole(shards, writer)
    expect(shards.servers.every(usesRegisters)).toBe(true)
  })

  test('returns with such a node, and what moves meanwhile beats the entries of a node that was down', () => {
    const { shards, world, key, a, b, c } = formed({ servers: 3, nodeTimeoutMs: 1000 })
    const move = (from: Machine, to: Machine): void => {
      shards.demand(to, `CLUSTER SETSLOT ${slotOf(key)} IMPORTING ${idOf(from)}`)
      for (const end of [to, from]) shards.demand(end, `CLUSTER SETSLOT ${slotOf(key)} NODE ${idOf(to)}`)
      world.run(100)
    }
    move(a, b)
    c.kill()
    shards.unupgraded.add(a)
    shards.until(() => !usesRegisters(b))
    shards.unupgraded.add(b)
    shards.until(() => !usesRegisters(a))
    move(b, a)
    shards.unupgraded.clear()
    c.boot()
    shards.settle()
    expect([shards.owner(key), shards.servers.every(usesRegisters)]).toEqual([a, true])
  })

  test('has moved a slot that an old entry in the log does not take back, before its owner has entered it', () => {
    const scene = new Scene(6)
    const { source, target, servers, world } = scene
    const [replica, last] = [servers[3]!, servers[5]!]
    const move = (from: Machine, to: Machine): void => {
      scene.begin('3000 3999', from, to)
      scene.reach(from, 'success')
    }
    const announce = (): void => void clusterOf(last).request('announce')
    move(source, target)
    move(target, source)
    const oldEntries = clusterOf(source).state.register.text
    scene.unupgraded.add(last)
    announce()
    scene.until(() => !usesRegisters(source) && !usesRegisters(target))
    move(source, target)
    scene.load(target, ['SET b new'])
    scene.until(() => clusterOf(replica).topology.owner(SLOT)?.id === idOf(target))
    for (const server of [target, servers[4]!]) server.pause(3000)
    scene.unupgraded.clear()
    // The target has not said that it has heard the old node, so it holds nobody back.
    for (const server of servers.filter(each => each !== target)) {
      for (const node of clusterOf(server).state.peers()) node.digest = Digest.waiting
    }
    world.network.cut(last.host, target.host)
    announce()
    world.runUntil(() => usesRegisters(replica))
    scene.demand(replica, 'CLUSTER FAILOVER TAKEOVER')
    clusterOf(replica).request('recallEntries', oldEntries)
    world.run(3100)
    world.network.heal()
    scene.settle()
    expect(scene.ask(target, 'GET b')).toBe('$3\r\nnew')
  })

  test('has given a slot to a low epoch, and a later failover recalls no entry from before', () => {
    const scene = new Scene(6)
    const { source, target, servers, world } = scene
    const [third, replica, last] = [servers[2]!, servers[4]!, servers[5]!]
    scene.begin()
    scene.reach(source, 'success')
    scene.unupgraded.add(last)
    scene.until(() => !servers.some(usesRegisters))
    for (const server of [target, third]) scene.demand(server, `CLUSTER DELSLOTS ${SLOT}`)
    clusterOf(target).request('announce')
    world.run(50)
    scene.demand(third, `CLUSTER ADDSLOTS ${SLOT}`)
    scene.settle()
    scene.demand(third, 'SET b new')
    scene.unupgraded.clear()
    scene.until(() => servers.every(usesRegisters))
    scene.demand(replica, 'CLUSTER FAILOVER')
    scene.until(() => target.node.replication.isReplica())
    scene.settle()
    expect(scene.ask(third, 'GET b')).toBe('$3\r\nnew')
  })

  test('may leave two primaries with one shard ID, and neither follows the other', () => {
    const { shards, a, b } = formed({ servers: 3, directives: ['appendonly yes'] })
    const [ofA, ofB] = [a, b].map(server => clusterOf(server).topology.myself.shardId)
    for (const server of shards.servers) {
      server.kill()
      editNodesFile(shards, server, text => text.replace(/ registers .*/, '').replaceAll(ofB!, ofA!))
      server.boot()
    }
    shards.world.run(100)
    shards.settle()
    expect(shards.keys.map(key => shards.owner(key))).toEqual(shards.servers)
    expect(shards.servers.every(usesRegisters)).toBe(true)
  })
})
