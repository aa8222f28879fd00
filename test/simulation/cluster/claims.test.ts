/* Who owns a slot when claims cross, with real nodes on virtual time. */
import { describe, expect, test } from 'vitest'
import { claimantOf } from '../../../server/cluster/core/ownership/slot-commit.ts'
import { VirtualClient } from '../world/client.ts'
import type { Machine } from '../world/machine.ts'
import { formed, logOf, type Six, timeUntilServed } from './formed.ts'
import { type ClusterSetup, clusterOf, idOf, PORT, slotOf } from './shards.ts'

test("under Redis's rule, a primary that restarts without an epoch that it has announced takes it again", () => {
  const { shards, a } = formed({ servers: 3, nodeTimeoutMs: 1000, isMixed: true })
  a.disk.room = 0
  expect(shards.ask(a, 'CLUSTER BUMPEPOCH')).toContain('error saving')
  shards.world.run(10)
  a.kill()
  a.disk.room = Number.POSITIVE_INFINITY
  a.boot()
  shards.settle()
  expect(logOf(a)).toContain('with configEpoch 4, which was not saved')
})

test.each([1, 2, 3])(
  'an elected replica wins, although its primary has taken the same epoch (seed %i)',
  seed => {
    const { shards, world, key, a, ofA } = formed({ servers: 4 }, seed)
    shards.isolate(a)
    shards.demand(ofA, 'CLUSTER FAILOVER FORCE')
    timeUntilServed(shards, ofA, key)
    expect(shards.ask(a, 'CLUSTER BUMPEPOCH')).toBe(`+BUMPED ${clusterOf(ofA).topology.myself.configEpoch}`)
    world.network.heal()
    shards.settle()
    expect(shards.ask(ofA, `SCARD ${key}`)).toBe(':1')
  },
)

test('a primary resolves no collision of epochs while it waits for a manual failover', () => {
  const { shards, world } = formed({ nodeTimeoutMs: 1000 })
  const [first, second] = shards.servers.slice(0, 3).sort((x, y) => (idOf(x) < idOf(y) ? -1 : 1)) as Six
  const replica = shards.servers[shards.servers.indexOf(first) + 3]!
  replica.node.replication.link.client!.transport.pause(true)
  shards.ask(first, `SADD ${shards.keys[shards.servers.indexOf(first)]} unreplicated`)
  shards.demand(replica, 'CLUSTER FAILOVER')
  world.run(20)
  for (const { state } of [first, second].map(clusterOf)) state.myself.configEpoch = state.currentEpoch = 50n
  const { myself } = clusterOf(first).topology
  world.run(2000)
  expect(myself.configEpoch).toBe(50n)
  shards.until(() => myself.configEpoch > 50n)
})

test('a primary deletes the keys of a slot that another has taken, and so does its replica', () => {
  const { shards, world, key, a, b, ofA } = formed()
  shards.demand(a, `SET ${key} v`)
  shards.demand(b, `CLUSTER SETSLOT ${slotOf(key)} IMPORTING ${idOf(a)}`)
  shards.demand(b, `CLUSTER SETSLOT ${slotOf(key)} NODE ${idOf(b)}`)
  world.run(100)
  expect([a, ofA].map(server => shards.ask(server, 'DBSIZE'))).toEqual([':0', ':0'])
})

test('an imported slot stays, although its source takes a higher epoch before it hears of the move', () => {
  const { shards, world, key, a, b } = formed({ servers: 3 })
  shards.demand(b, `CLUSTER SETSLOT ${slotOf(key)} IMPORTING ${idOf(a)}`)
  shards.demand(a, `CLUSTER SETSLOT ${slotOf(key)} MIGRATING ${idOf(b)}`)
  for (const { host } of shards.servers) world.network.cut(host, a.host)
  shards.demand(b, `CLUSTER SETSLOT ${slotOf(key)} NODE ${idOf(b)}`)
  shards.demand(b, `SET ${key} v`)
  expect(shards.ask(a, 'CLUSTER BUMPEPOCH')).toBe('+BUMPED 4')
  world.run(50)
  world.network.heal()
  shards.settle()
  expect(shards.ask(b, `EXISTS ${key}`)).toBe(':1')
})

test('a replaced primary does not defend a slot whose source has become its replica', () => {
  const { shards, world, key, a, b, ofA } = formed({ nodeTimeoutMs: 1000, servers: 5, spares: 1 })
  const source = shards.servers[4]!
  const move = (from: Machine, to: Machine): void => {
    shards.demand(to, `CLUSTER SETSLOT ${slotOf(key)} IMPORTING ${idOf(from)}`)
    for (const end of [to, from]) shards.demand(end, `CLUSTER SETSLOT ${slotOf(key)} NODE ${idOf(to)}`)
    shards.settle()
  }
  move(a, source)
  shards.demand(a, `CLUSTER SETSLOT ${slotOf(key)} IMPORTING ${idOf(source)}`)
  shards.demand(a, `CLUSTER SETSLOT ${slotOf(key)} NODE ${idOf(a)}`)
  shards.until(() => clusterOf(a).topology.myself.replicas.length === 2)
  source.kill()
  shards.isolate(a)
  timeUntilServed(shards, ofA, key)
  world.network.heal()
  source.boot()
  shards.settle()
  expect([shards.ask(b, `SCARD ${key}`), shards.ask(ofA, `SCARD ${key}`)]).toEqual([
    `-MOVED ${slotOf(key)} ${ofA.host}:${PORT}`,
    ':1',
  ])
})

describe('a slot that is open for MIGRATE', () => {
  /** One of its two keys has moved from `a` to `b`. */
  function halfMoved(setup: Partial<ClusterSetup> = {}) {
    const scene = formed(setup)
    const { shards, key, a, b } = scene
    shards.demand(a, `MSET {${key}}gone 1 {${key}}here 1`)
    shards.demand(b, `CLUSTER SETSLOT ${slotOf(key)} IMPORTING ${idOf(a)}`)
    shards.demand(a, `CLUSTER SETSLOT ${slotOf(key)} MIGRATING ${idOf(b)}`)
    shards.demand(a, `MIGRATE ${b.host} ${PORT} {${key}}gone 0 1000`)
    scene.world.run(10)
    return scene
  }

  test('stays open through failovers at both ends', () => {
    const { shards, world, key, a, b, ofA, ofB } = halfMoved()
    const asking = (first: string, server: Machine, line: string): string | null => {
      const client = new VirtualClient(world, server.host)
      client.ask(first)
      return client.ask(line)
    }
    expect(asking('READONLY', ofA, `GET {${key}}gone`)).toBe(`-ASK ${slotOf(key)} ${b.host}:${PORT}`)
    expect(asking('ASKING', ofB, `INCR {${key}}gone`)).toBe(`-MOVED ${slotOf(key)} ${a.host}:${PORT}`)
    for (const primary of [a, b]) {
      primary.kill()
      world.run(300)
    }
    expect([
      shards.ask(ofA, `INCR {${key}}here`),
      shards.ask(ofA, `INCR {${key}}gone`),
      asking('ASKING', ofB, `INCR {${key}}gone`),
    ]).toEqual([':2', `-ASK ${slotOf(key)} ${ofB.host}:${PORT}`, ':2'])
  })

  test('keeps its target a primary, although that gives all its own slots away', () => {
    const { shards, b, c, ofB } = halfMoved()
    const range = `${shards.firstSlot(1)} ${shards.firstSlot(2) - 1}`
    shards.demand(b, `CLUSTER MIGRATESLOTS SLOTSRANGE ${range} NODE ${idOf(c)}`)
    shards.until(() => b.node.slotMigrations!.jobs[0]!.state === 'success')
    shards.settle()
    expect([shards.ask(b, 'DBSIZE'), ofB.node.replication.link.host]).toEqual([':1', b.host])
  })
})

describe('a replica that is promoted with the keys of a slot that has moved away', () => {
  function lagging() {
    const scene = formed({ directives: ['appendonly yes'] })
    const { shards, world, key, a, b, ofA } = scene
    shards.demand(a, `SET ${key} v`)
    world.run(100)
    ofA.node.replication.link.client!.transport.pause(true)
    shards.demand(a, `CLUSTER MIGRATESLOTS SLOTSRANGE ${slotOf(key)} ${slotOf(key)} NODE ${idOf(b)}`)
    shards.until(() => a.node.slotMigrations!.jobs[0]!.state === 'success')
    return scene
  }

  test('deletes them', () => {
    const { shards, b, ofA } = lagging()
    shards.demand(ofA, 'CLUSTER FAILOVER FORCE')
    shards.until(() => !ofA.node.replication.isReplica())
    shards.until(() => ofA.node.server.pauses.until === 0)
    expect([shards.ask(ofA, 'DBSIZE'), shards.ask(b, 'DBSIZE')]).toEqual([':0', ':1'])
  })

  test('opens the slot, if it has restarted since', () => {
    const { shards, world, key, a, b, ofA } = lagging()
    ofA.kill()
    a.losePower()
    ofA.boot()
    world.run(200)
    shards.demand(ofA, 'CLUSTER FAILOVER FORCE')
    world.run(200)
    expect(shards.ask(ofA, 'CLUSTER NODES')).toContain(`[${slotOf(key)}-<-${idOf(b)}]`)
  })
})

test("under Redis's rule, a node that restarts still knows which slots their owner has given up", () => {
  const { shards, world, a, b } = formed({ servers: 3, isMixed: true })
  shards.demand(a, 'CLUSTER DELSLOTS 7 8')
  shards.until(() => claimantOf(clusterOf(b).state, 7) === null)
  world.run(50)
  b.kill()
  shards.isolate(b)
  b.boot()
  world.run(50)
  expect([6, 7, 8].map(slot => claimantOf(clusterOf(b).state, slot)?.id)).toEqual([
    idOf(a),
    undefined,
    undefined,
  ])
})
