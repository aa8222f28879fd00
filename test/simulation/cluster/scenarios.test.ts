/* The cluster's protocols, one at a time, with real nodes on virtual time. */
import { describe, expect, test } from 'vitest'
import { encode } from '../../../server/cluster/bus/encode.ts'
import { PACKET_TYPES } from '../../../server/cluster/bus/packet.ts'
import { NodeFlag } from '../../../server/cluster/cluster-node.ts'
import { header } from '../../../server/cluster/core/packets.ts'
import type { Transport } from '../../../shared/ports/transport.ts'
import { runPlan } from '../scenarios/run-plan.ts'
import { VirtualClient } from '../world/client.ts'
import { Life } from '../world/life.ts'
import type { Machine } from '../world/machine.ts'
import { largeClusterPlanOf } from './plan.ts'
import { type ClusterSetup, clusterOf, idOf, PORT, Shards, slotOf } from './shards.ts'
import { Writer } from './writer.ts'

type Six = [Machine, Machine, Machine, Machine, Machine, Machine, ...Machine[]]

/** By default three primaries `a`, `b`, `c`, their replicas, and a key of `a`. */
function formed(setup: Partial<ClusterSetup> = {}, seed = 1) {
  const directives = ['save ""', ...(setup.directives ?? [])]
  const shards = new Shards(seed, {
    shards: 3,
    servers: 6,
    nodeTimeoutMs: 15_000,
    ...setup,
    directives,
  }).form()
  const [a, b, c, ofA, ofB, ofC, secondOfA] = shards.servers as Six
  return { shards, world: shards.world, key: shards.keys[0]!, a, b, c, ofA, ofB, ofC, secondOfA: secondOfA! }
}

/** The virtual time until a server accepts a write of the key. */
function timeUntilServed(shards: Shards, server: Machine, key: string): number {
  const { world } = shards
  const start = world.time.now
  world.runUntil(() => shards.ask(server, `SADD ${key} probe`)?.[0] === ':', 60_000)
  return world.time.now - start
}

function expectWhole(shards: Shards, writer: Writer): void {
  shards.settle()
  writer.stop()
  shards.until(() => writer.isStopped)
  expect(writer.acknowledged.length).toBeGreaterThan(10)
  expect(writer.missingFrom(shards.ask(shards.owner(writer.key)!, `SMEMBERS ${writer.key}`)!)).toEqual([])
}

const logOf = ({ log }: Machine): string => log.join('\n')

test('a killed primary is replaced without a wait for the node timeout, and returns as a replica', () => {
  const { shards, key, a, b, ofA } = formed()
  a.kill()
  expect(timeUntilServed(shards, ofA, key)).toBeLessThan(100)
  a.boot()
  shards.settle()
  for (const server of [a, b])
    expect(shards.ask(server, `GET ${key}`)).toBe(`-MOVED ${slotOf(key)} ${ofA.host}:${PORT}`)
})

test.each<[string, string[], (server: Machine) => void]>([
  ['is silent', [], server => server.losePower()],
  ['is killed under cluster-fast-failover no', ['cluster-fast-failover no'], server => server.kill()],
])('a primary that %s is replaced after the node timeout', (_, directives, stop) => {
  const { shards, key, a, ofA } = formed({ nodeTimeoutMs: 2000, directives })
  stop(a)
  const ms = timeUntilServed(shards, ofA, key)
  expect([ms > 2000, ms < 3300]).toEqual([true, true])
})

test('two of five primaries that die together are both replaced soon', () => {
  const { shards, a, b } = formed({ shards: 5, servers: 7 })
  a.kill()
  b.kill()
  const times = [0, 1].map(i => timeUntilServed(shards, shards.servers[5 + i]!, shards.keys[i]!))
  expect(times[0]! + times[1]!).toBeLessThan(1000)
})

test('the replicas of four failed primaries do not go on splitting votes that are slow to come', () => {
  const { shards, world } = formed({ shards: 9, servers: 13 })
  const { servers } = shards
  for (const { disk } of servers) disk.slowestMs = 300
  const start = world.time.now
  for (const primary of servers.slice(0, 4)) primary.kill()
  shards.until(() => servers.slice(9).every(({ node }) => !node.replication.isReplica()))
  expect(world.time.now - start).toBeLessThan(15_000)
})

test('a cluster of 22 nodes that starts from its files comes through a failover and a migration', () => {
  const { violation, trace } = runPlan(largeClusterPlanOf(1, 22))
  expect(violation).toBeNull()
  expect(trace.join('\n')).toMatch(/Failover election won.*slots to \w+: success/s)
})

test('a node timeout below a tick fails no node that answers', () => {
  const { shards, world } = formed({ nodeTimeoutMs: 1, servers: 3 })
  world.network.slowestMs = 10
  world.run(2000)
  expect(shards.servers.map(logOf).join()).not.toContain('as failing')
})

test('the replica with the most data wins', () => {
  const { shards, world, key, a, ofA, secondOfA } = formed({ servers: 7 })
  const [ahead, behind] = idOf(ofA) > idOf(secondOfA) ? [ofA, secondOfA] : [secondOfA, ofA]
  behind.node.replication.link.client!.transport.pause(true)
  shards.ask(a, `SADD ${key} last`)
  world.run(10)
  a.kill()
  timeUntilServed(shards, ahead, key)
  shards.until(() => behind.node.replication.link.host === ahead.host)
  expect(shards.ask(ahead, `SISMEMBER ${key} last`)).toBe(':1')
})

test('a quick restart of a primary without a replica does not take the cluster down', () => {
  const { shards, world, b, c } = formed({ servers: 4 })
  c.kill()
  world.run(1000)
  c.boot()
  shards.settle()
  expect(logOf(b)).not.toContain('state changed: fail')
})

test('a primary that returns empty before it was missed does not wipe its replica', () => {
  const { shards, world, key, a, ofA } = formed({ directives: ['cluster-fast-failover no'] })
  shards.ask(a, `SADD ${key} kept`)
  world.run(10)
  a.kill()
  a.boot()
  world.run(100)
  shards.settle()
  expect([shards.owner(key)?.host, shards.ask(ofA, `SISMEMBER ${key} kept`)]).toEqual([ofA.host, ':1'])
  expect(a.node.server.keyspace.keys()).toBe(1)
})

test('a new, empty node at the address of a primary is not followed', () => {
  const { shards, world, key, a, ofA } = formed({
    nodeTimeoutMs: 2000,
    directives: ['cluster-fast-failover no', 'replica-lineage-guard-seconds 0'],
  })
  shards.ask(a, `SADD ${key} kept`)
  world.run(10)
  a.kill()
  a.replaceDisk('cluster-enabled yes')
  a.boot()
  timeUntilServed(shards, ofA, key)
  expect(shards.ask(ofA, `SISMEMBER ${key} kept`)).toBe(':1')
})

test('a primary in a minority stops serving, also after a restart', () => {
  const { shards, world, key, a, ofA } = formed({ nodeTimeoutMs: 5000 })
  shards.isolate(a)
  timeUntilServed(shards, ofA, key)
  world.run(2600)
  expect(shards.ask(a, `SET ${key} v`)).toBe('-CLUSTERDOWN The cluster is down')
  a.kill()
  a.boot()
  world.run(3000)
  expect(shards.ask(a, `SET ${key} v`)).toBe('-CLUSTERDOWN The cluster is down')
  world.network.heal()
  shards.settle()
})

test.each([0, 400, 800])('a primary that is cut off after %i ms stops before its replica begins', ms => {
  const { shards, world, key, a, ofA } = formed({ nodeTimeoutMs: 2000 })
  const client = new VirtualClient(world, a.host)
  world.run(ms)
  shards.isolate(a)
  let reply = client.ask(`SET ${key} v`)
  for (; reply === '+OK'; reply = client.ask(`SET ${key} v`)) {
    expect(clusterOf(ofA).topology.myself.isPrimary).toBe(false)
    world.run(20)
  }
  expect(reply).toBe('-CLUSTERDOWN The cluster is down')
  timeUntilServed(shards, ofA, key)
})

test('writes that have waited for the lease go on when it is back', () => {
  const { shards, world, key, a, b, c } = formed({ nodeTimeoutMs: 5000 })
  world.runUntil(() => [b, c].every(other => clusterOf(a).node(idOf(other))!.pingSent === null))
  for (const other of [b, c]) other.pause(4950)
  world.runUntil(() => clusterOf(a).state.lacksLease)
  expect([shards.ask(a, `GET ${key}`), b.isPaused]).toEqual(['$-1', true])
  expect([shards.ask(a, `SET ${key} v`), b.isPaused]).toEqual(['+OK', false])
})

test('a voter whose disk fails does not vote until it works again', () => {
  const { shards, world, key, a, b, ofA } = formed()
  b.disk.failsSyncs = true
  expect(shards.ask(b, 'CLUSTER SAVECONFIG')).toMatch(/^-ERR error saving the cluster node config: /)
  a.kill()
  world.run(3000)
  expect(shards.owner(key)).toBeUndefined()
  b.disk.failsSyncs = false
  timeUntilServed(shards, ofA, key)
})

test('a primary that restarts without an epoch that it has announced takes it again', () => {
  const { shards, a } = formed({ servers: 3, nodeTimeoutMs: 1000 })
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

test('SLOT-STATS has the time of commandstats, and counts replication and messages on both nodes', () => {
  const { shards, world } = formed({ shards: 1, servers: 2 })
  const { servers } = shards
  for (const server of servers) {
    new VirtualClient(world, server.host).ask('SSUBSCRIBE c')
    shards.demand(server, 'CONFIG SET cluster-slot-stats-enabled yes')
  }
  shards.demand(servers[0]!, 'SET b 1')
  shards.ask(servers[0]!, 'SPUBLISH c m')
  world.run(20)
  const figures = (server: Machine, key: string): number[] => {
    const reply = shards.ask(server, `CLUSTER SLOT-STATS SLOTSRANGE ${slotOf(key)} ${slotOf(key)}`)!
    return [...reply.matchAll(/:(\d+)/g)].slice(2).map(([, figure]) => Number(figure))
  }
  const usec = (server: Machine): number =>
    Number(/cmdstat_set:calls=1,usec=([1-9]\d*)/.exec(shards.ask(server, 'INFO commandstats')!)![1])
  expect(servers.map(server => figures(server, 'b'))).toEqual([
    [usec(servers[0]!), 27, 5 + 27],
    [usec(servers[1]!), 27, 0],
  ])
  expect(servers.map(server => figures(server, 'c')[2])).toEqual([4 + 32, 32])
})

test('CLUSTER FAILOVER and a shutdown with failover lose no write', () => {
  const { shards, world, key, a, ofA } = formed({ directives: ['shutdown-on-sigterm failover'] })
  const writer = new Writer(shards, key, 2)
  world.run(100)
  shards.demand(ofA, 'CLUSTER FAILOVER')
  world.run(300)
  expect(shards.owner(key)).toBe(ofA)
  ofA.signal('SIGTERM')
  shards.until(() => !ofA.isRunning)
  expect(logOf(ofA)).toContain(`Handed over to ${a.host}`)
  expectWhole(shards, writer)
})

test('a manual failover without votes ends, and the primary goes on', () => {
  const { shards, world, key, a, b, c, ofA } = formed()
  for (const voter of [b, c]) world.network.cut(ofA.host, voter.host)
  shards.demand(ofA, 'CLUSTER FAILOVER')
  world.run(50)
  const ms = timeUntilServed(shards, a, key)
  expect([ms > 5000, ms < 6500]).toEqual([true, true])
  expect(logOf(ofA)).toContain('Manual failover timed out.')
})

test('FORCE needs no primary, and TAKEOVER no majority', () => {
  const { shards, world, key, a, b, c, ofA, ofB } = formed()
  a.losePower()
  shards.demand(ofA, 'CLUSTER FAILOVER FORCE')
  expect(timeUntilServed(shards, ofA, key)).toBeLessThan(100)
  for (const server of [b, c]) server.losePower()
  shards.demand(ofB, 'CLUSTER FAILOVER FORCE')
  world.run(1000)
  expect(shards.owner(shards.keys[1]!)).toBeUndefined()
  shards.demand(ofB, 'CLUSTER FAILOVER TAKEOVER')
  for (const server of [a, b, c]) server.boot()
  shards.settle()
  expect(shards.owner(shards.keys[1]!)).toBe(ofB)
})

test('SHUTDOWN SAFE spares a primary with slots', () => {
  const { shards, a, ofA } = formed({ servers: 4 })
  expect(shards.ask(a, 'SHUTDOWN SAFE')).toBe('-ERR Errors trying to SHUTDOWN. Check logs.')
  expect(shards.ask(ofA, 'SHUTDOWN SAFE')).toBeNull()
})

test('a spare replica migrates to a shard that has lost its own, unless it is told not to', () => {
  const { shards, world, b, ofA, ofB, secondOfA } = formed({ servers: 7, nodeTimeoutMs: 1000 })
  const following = (): number =>
    [ofA, secondOfA].filter(({ node }) => node.replication.link.host === b.host).length
  const set = (line: string): void => {
    for (const server of [ofA, secondOfA]) shards.demand(server, `CONFIG SET ${line}`)
  }
  set('cluster-migration-barrier 2')
  ofB.kill()
  world.run(9000)
  expect(following()).toBe(0)
  set('cluster-migration-barrier 1')
  world.run(3000)
  expect(following()).toBe(1)
})

test('a replica that has never had the data of its shard is not elected', () => {
  const { shards, world, key, a, ofA, ofB } = formed({ nodeTimeoutMs: 1000 })
  ofA.kill()
  a.losePower()
  shards.demand(ofB, `CLUSTER REPLICATE ${idOf(a)}`)
  world.run(5000)
  expect(shards.owner(key)).toBeUndefined()
  expect(logOf(ofB)).toContain('Currently unable to failover: It has not got the data of its shard yet.')
})

test('a replica whose link was cut before a long stop is too old to be elected', () => {
  const directives = ['cluster-replica-validity-factor 1', 'repl-ping-replica-period 1']
  const { shards, world, key, a, ofA } = formed({ nodeTimeoutMs: 500, servers: 4, directives })
  const { server, link } = ofA.node.replication
  server.close(link.client!, true)
  ofA.pause(3000)
  a.losePower()
  world.run(4500)
  expect(shards.owner(key)).toBeUndefined()
  expect(logOf(ofA)).toContain('Currently unable to failover: Disconnected from master for longer')
})

test('MEET is repeated if the other node has given up its handshake', () => {
  const { shards, world, a } = formed({ shards: 1, servers: 1, nodeTimeoutMs: 1000 })
  const joiner = shards.addServer()
  joiner.boot()
  world.run(50)
  clusterOf(a).bus.droppedType = PACKET_TYPES.indexOf('pong')
  shards.demand(joiner, `CLUSTER MEET ${a.host} ${PORT}`)
  shards.until(() => logOf(a).includes('No node has answered'))
  clusterOf(a).bus.droppedType = -1
  world.run(2000)
  expect(clusterOf(a).node(idOf(joiner))).not.toBeNull()
})

test('one FORGET removes a node everywhere', () => {
  const { shards, world, a, ofC } = formed({ nodeTimeoutMs: 1000 })
  shards.demand(a, `CLUSTER FORGET ${idOf(ofC)}`)
  world.run(3000)
  expect(shards.servers.filter(server => clusterOf(server).node(idOf(ofC)) !== null)).toEqual([ofC])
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

test('REPLICATE NO ONE makes a replica the empty primary of a new shard', () => {
  const { shards, world, key, a, b, ofA } = formed()
  shards.demand(a, `SET ${key} v`)
  world.run(10)
  for (const server of [a, ofA]) shards.demand(server, 'CLUSTER REPLICATE NO ONE')
  shards.settle()
  const [former, left] = [a, ofA].map(server => clusterOf(b).node(idOf(server))!)
  expect([left!.isPrimary, left!.slotCount, left!.shardId === former!.shardId]).toEqual([true, 0, false])
  expect([a, ofA].map(server => shards.ask(server, 'DBSIZE'))).toEqual([':1', ':0'])
})

test.each(['refuse', 'are silent'])('nodes find each other by name when all their old addresses %s', how => {
  const { shards, world, key, a, ofA } = formed({ hasNames: true, directives: ['appendonly yes'] })
  shards.demand(a, `SET ${key} v`)
  for (const server of shards.servers) {
    server.kill()
    if (how === 'are silent') world.network.unplug(server.host)
  }
  shards.readdress(new Map(shards.servers.map((server, i) => [server, `10.0.2.${i + 1}`])))
  for (const server of shards.servers) server.boot()
  shards.settle()
  expect([shards.ask(a, `EXISTS ${key}`), shards.ask(ofA, `GET ${key}`)]).toEqual([
    ':1',
    `-MOVED ${slotOf(key)} 10.0.2.1:${PORT}`,
  ])
})

test('a node that restarts still knows which slots their owner has given up', () => {
  const { shards, world, a, b } = formed({ servers: 3 })
  shards.demand(a, 'CLUSTER DELSLOTS 7 8')
  shards.until(() => clusterOf(b).claimantOf(7) === null)
  world.run(50)
  b.kill()
  shards.isolate(b)
  b.boot()
  world.run(50)
  expect([6, 7, 8].map(slot => clusterOf(b).claimantOf(slot)?.id)).toEqual([idOf(a), undefined, undefined])
})

test('a replica restarts as one, also after CONFIG REWRITE; RESET empties it for good', () => {
  const { shards, world, key, a, ofA } = formed({ servers: 4, directives: ['appendonly yes'] })
  const restart = (): void => {
    ofA.signal('SIGTERM')
    world.run(1000)
  }
  shards.demand(a, `SET ${key} v`)
  shards.demand(ofA, 'CONFIG REWRITE')
  restart()
  shards.settle()
  expect(shards.ask(ofA, 'DBSIZE')).toBe(':1')
  shards.demand(ofA, 'CLUSTER RESET HARD')
  restart()
  expect([shards.ask(ofA, 'DBSIZE'), clusterOf(ofA).state.members.size]).toEqual([':0', 1])
  expect(clusterOf(a).topology.myself.replicas[0]!.has(NodeFlag.noAddress)).toBe(true)
})

test('messages reach every node once, those of a shard channel only its shard', () => {
  const { shards, world, key, a, ofA } = formed()
  const subscribers = shards.servers.map(({ host }) => new VirtualClient(world, host))
  for (const client of subscribers)
    for (const line of ['SUBSCRIBE news', `SSUBSCRIBE ${key}`]) client.ask(line)
  shards.ask(a, 'PUBLISH news x')
  shards.ask(ofA, `SPUBLISH ${key} y`)
  world.run(50)
  expect(subscribers.map(({ replies }) => replies.map(reply => reply.at(-1)).join(''))).toEqual([
    'xy',
    'x',
    'x',
    'xy',
    'x',
    'x',
  ])
})

test('a replica publishes to a shard channel within a transaction', () => {
  const { world, key, ofA } = formed({ servers: 4 })
  const client = new VirtualClient(world, ofA.host)
  expect(['MULTI', `SPUBLISH ${key} x`, 'EXEC'].map(line => client.ask(line)).at(-1)).toBe('*1\r\n:0')
})

test('a link whose peer does not read is closed at cluster-link-sendbuf-limit', () => {
  const { shards, a, b } = formed({ servers: 3, directives: ['cluster-link-sendbuf-limit 100kb'] })
  b.pause(1000)
  for (let i = 0; i < 5; i++) shards.ask(a, `PUBLISH news ${'x'.repeat(50_000)}`)
  expect(shards.ask(a, 'CLUSTER INFO')).toContain('total_cluster_links_buffer_limit_exceeded:1')
})

test('a malformed or oversized packet closes its link and nothing else', () => {
  const { shards, world, a, b } = formed({ servers: 3 })
  const valid = encode({ type: 'mfstart', header: { ...header(clusterOf(b).state), sender: 'f'.repeat(40) } })
  const edited = (at: number, value: number): Buffer => Buffer.from(valid).fill(value, at, at + 1)
  const links = [...clusterOf(a).state.links]
  const closed = [
    valid,
    Buffer.from('GET / HTTP/1.1\r\n\r\n'),
    edited(4, 127),
    edited(13, 3),
    edited(50, 32),
  ].map(bytes => {
    let isClosed = false
    world.network.dial(new Life(world.time, 'client'), a.host, PORT + 10_000, {
      opened: (socket: Transport) => socket.send(bytes, 0, bytes.length),
      data() {},
      closed: () => (isClosed = true),
    })
    world.run(20)
    return isClosed
  })
  expect(closed).toEqual([false, true, true, true, true])
  expect(links.every(({ isOpen }) => isOpen)).toBe(true)
  expect(shards.illness()).toBeNull()
})

test.each([
  [
    'cluster-secret 0123456789abcdef',
    'cluster-secret 0123456789abcdeg',
    'the peer has another cluster-secret',
  ],
  ['cluster-secret 0123456789abcdef', 'cluster-secret ""', 'the peer has no cluster-secret'],
  ['cluster-secret ""', 'cluster-secret 0123456789abcdef', 'this node has none'],
  ['protected-mode yes', 'protected-mode no', 'protected mode is enabled'],
])('a node with %s refuses one with %s', (own, other, reason) => {
  const { shards, world, a } = formed({ shards: 1, servers: 1, nodeTimeoutMs: 1000 })
  shards.demand(a, `CONFIG SET ${own.replace('""', '')}`)
  const stranger = shards.addServer(other)
  stranger.boot()
  world.run(50)
  shards.demand(stranger, `CLUSTER MEET ${a.host} ${PORT}`)
  world.run(1500)
  expect(logOf(a)).toContain(reason)
  expect([a, stranger].map(server => clusterOf(server).state.members.size)).toEqual([1, 1])
})
