/* Detection, elections, the lease and manual failovers, with real nodes on virtual time. */
import { expect, test } from 'vitest'
import { runPlan } from '../scenarios/run-plan.ts'
import { VirtualClient } from '../world/client.ts'
import type { Machine } from '../world/machine.ts'
import { expectWhole, formed, logOf, timeUntilServed } from './formed.ts'
import { largeClusterPlanOf } from './plan.ts'
import { clusterOf, idOf, PORT, slotOf } from './shards.ts'
import { Writer } from './writer.ts'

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

test('a cluster of 22 nodes that starts from its files comes through a failover and a migration', {
  tags: 'release',
}, async () => {
  const { violation, trace } = await runPlan(largeClusterPlanOf(1, 22))
  expect(violation).toBeNull()
  expect(trace.join('\n')).toMatch(/Failover election won.*slots to \w+: success/s)
})

test('a node timeout below a tick fails no node that answers', () => {
  const { shards, world } = formed({ nodeTimeoutMs: 1, servers: 3 })
  world.network.slowestMs = 10
  world.run(2000)
  expect(shards.servers.map(logOf).join()).not.toContain('as failing')
})

test('the replica with the most data wins', { tags: 'release' }, () => {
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
  expect(shards.ask(a, `SET ${key} v`)).toMatch(/^-CLUSTERDOWN The cluster is down/)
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

test.each(['recovers', 'hangs on'])(
  'a winner takes no write before its claim is saved: its disk %s',
  fate => {
    const { shards, world, key, a, ofA, secondOfA } = formed({ servers: 7, nodeTimeoutMs: 2000 })
    const replicas = [ofA, secondOfA]
    const hasWon = (server: Machine): boolean => clusterOf(server).topology.myself.isPrimary
    for (const { disk } of replicas) disk.syncMs = 50
    a.kill()
    world.runUntil(() => replicas.some(hasWon))
    const [winner, other] = hasWon(ofA) ? [ofA, secondOfA] : [secondOfA, ofA]
    // As with a log that is not on this disk.
    Object.assign(winner.node.server.logger, { notice() {}, warning() {} })
    winner.disk.hangs = 'yes'
    const client = new VirtualClient(world, winner.host)
    client.send(`SADD ${key} first`)
    world.run(500)
    expect(client.replies).toEqual([])
    if (fate === 'recovers') winner.disk.repair()
    else timeUntilServed(shards, other, key)
    world.run(1000)
    expect(client.replies).toEqual([
      expect.stringMatching(fate === 'recovers' ? /^:1/ : /^-(MOVED|CLUSTERDOWN)/),
    ])
  },
)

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

test('a manual failover loses no write if the replica saves its win after the timeout', () => {
  const { shards, world, key, ofA } = formed()
  const writer = new Writer(shards, key, 2)
  shards.command([ofA, 'CLUSTER FAILOVER'])
  world.runUntil(() => clusterOf(ofA).state.manual?.mayStart)
  ofA.disk.hangs = 'yes'
  world.run(8000)
  expect(clusterOf(ofA).topology.myself.isPrimary).toBe(true)
  ofA.disk.repair()
  world.run(1000)
  expectWhole(shards, writer)
})

test('a primary whose replica falls silent in a manual failover goes on after the node timeout', () => {
  const { shards, world, key, a, ofA } = formed()
  shards.command([ofA, 'CLUSTER FAILOVER'])
  world.runUntil(() => clusterOf(a).state.manual !== null)
  ofA.losePower()
  const ms = timeUntilServed(shards, a, key)
  expect([ms > 14_000, ms < 16_500]).toEqual([true, true])
})

test('a primary that has stalled through a manual failover does not count that as silence', () => {
  const { world, shards, a, ofA } = formed()
  shards.command([ofA, 'CLUSTER FAILOVER'])
  world.runUntil(() => clusterOf(a).state.manual !== null)
  for (const server of shards.servers) server.pause(server === a ? 25_000 : 27_000)
  world.run(26_000)
  expect(clusterOf(a).state.manual).not.toBeNull()
  world.run(2000)
  expect(clusterOf(a).state.manual).toBeNull()
})

test.each([false, true])('a primary that forgets its replica ends its pause; meets it again: %s', meets => {
  const { shards, world, key, a, b, c, ofA } = formed()
  for (const voter of [b, c]) world.network.cut(ofA.host, voter.host)
  shards.demand(ofA, 'CLUSTER FAILOVER')
  world.run(50)
  world.runUntil(() => clusterOf(a).state.manual?.replica?.pingSent === null)
  shards.demand(a, `CLUSTER FORGET ${idOf(ofA)}`)
  if (meets) shards.demand(a, `CLUSTER MEET ${ofA.host} ${PORT}`)
  expect(timeUntilServed(shards, a, key)).toBeLessThan(6500)
})

test('a ping that was late before a manual failover does not shorten the pause', () => {
  const { shards, world, key, a, ofA } = formed()
  const { state } = clusterOf(a)
  const writer = new Writer(shards, key, 2)
  shards.command([ofA, 'CLUSTER FAILOVER'])
  world.runUntil(() => clusterOf(ofA).state.manual?.mayStart)
  ofA.disk.hangs = 'yes'
  world.run(1000)
  state.manual!.replica!.pingSent = state.now - 20_000
  world.run(7000)
  ofA.disk.repair()
  world.run(1000)
  expectWhole(shards, writer)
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

test.each([
  ['no', true],
  ['if-empty', false],
])('with cluster-replica-no-failover %s, a replica without data is elected: %s', (value, isElected) => {
  const directives = ['cluster-replica-validity-factor 0', `cluster-replica-no-failover ${value}`]
  const { shards, world, key, a, ofA } = formed({ nodeTimeoutMs: 500, servers: 4, directives })
  a.losePower()
  ofA.losePower()
  ofA.boot()
  world.run(4500)
  expect(shards.owner(key) === ofA).toBe(isElected)
})
