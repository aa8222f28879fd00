/* What random runs have found, step by step. test/rules/areas/cluster-finds.ts has the mend that each needs. */
import { expect, test } from 'vitest'
import { unstamped } from '../../support/small-files.ts'
import { formed } from './formed.ts'
import { Scene, SLOT } from './migration-scene.ts'
import { clusterOf, idOf, PORT, slotOf } from './shards.ts'

test('an old marker is given up although one of its slots has come back', () => {
  const it = new Scene(3, [], 1, true)
  const { source, target } = it
  it.begin(`${SLOT - 1} ${SLOT}`)
  it.reach(source, 'committing')
  target.pause(50)
  it.demand(source, 'SAVE')
  for (const end of [source, target]) it.reach(end, 'success')
  it.begin(`${SLOT} ${SLOT}`, target, source)
  for (const end of [target, source]) it.reach(end, 'success')
  source.kill()
  source.boot()
  it.world.run(20_000)
  expect(it.job(source).isOver, 'the resumed offer has ended').toBe(true)
  it.demand(source, 'SET b 1')
})

test('a forced failover waits for the data of the shard that the replica has just joined', () => {
  const { shards, world, key, a, ofB } = formed()
  shards.demand(a, `SET ${key} v`)
  a.pause(500)
  for (const words of [`REPLICATE ${idOf(a)}`, 'FAILOVER FORCE']) shards.demand(ofB, `CLUSTER ${words}`)
  world.run(1000)
  shards.settle()
  expect(shards.ask(shards.owner(key), `EXISTS ${key}`), 'the key').toBe(':1')
})

test('a primary opens no slot while it hands over to its replica', () => {
  const { shards, world, key, a, b, ofA } = formed()
  ofA.node.replication.link.client.transport.pause(true)
  shards.demand(a, `SET ${key} v`)
  shards.demand(ofA, 'CLUSTER FAILOVER')
  world.run(20)
  expect(shards.ask(a, `CLUSTER SETSLOT ${slotOf(key)} MIGRATING ${idOf(b)}`)).toMatch(/^-TRYAGAIN/)
})

test('SETSLOT takes no epoch at a primary whose replica has asked for votes', () => {
  const { shards, world, key, a, b, c, ofB } = formed({ isMixed: true })
  shards.demand(b, `CLUSTER SETSLOT ${slotOf(key)} IMPORTING ${idOf(a)}`)
  for (const voter of [a, c]) voter.pause(200)
  shards.demand(ofB, 'CLUSTER FAILOVER FORCE')
  world.run(50)
  expect(shards.ask(b, `CLUSTER SETSLOT ${slotOf(key)} NODE ${idOf(b)}`)).toMatch(/^-TRYAGAIN/)
})

test('a new replica has the ID of its shard when it is elected', () => {
  const { shards, world, a, b } = formed({ servers: 3, isMixed: true })
  const late = shards.addServer()
  late.boot()
  shards.until(() => late.isReady)
  shards.demand(late, `CLUSTER MEET ${b.host} ${PORT}`)
  world.runUntil(() => shards.ask(late, `CLUSTER REPLICATE ${idOf(a)}`) === '+OK')
  // The primary names its shard only to a node that it knows. Its own PINGs would do so by chance.
  world.runUntil(() => clusterOf(a).state.members.has(idOf(late)))
  world.run(5)
  clusterOf(late).bus.droppedType = 0
  world.run(200)
  const [ours, theirs] = [late, a].map(server => clusterOf(server).topology.myself.shardId)
  expect(ours, 'the ID of its shard').toBe(theirs)
})

test("under Redis's rule too, a node that restarts without its election leads again", () => {
  const { shards, world, key, a, ofA } = formed({ servers: 4, isMixed: true, nodeTimeoutMs: 1000 })
  ofA.disk.room = 0
  expect(shards.ask(ofA, 'CLUSTER FAILOVER TAKEOVER')).toContain('error saving')
  shards.until(() => a.node.replication.isReplica())
  ofA.kill()
  ofA.disk.room = Number.POSITIVE_INFINITY
  ofA.boot()
  world.run(10_000)
  expect(shards.owner(key)?.host, 'the owner').toBe(ofA.host)
})

test('an offer waits until the replicas have answered', () => {
  const it = new Scene(6)
  const replica = it.servers[3]
  it.load(it.source, ['SADD b old'])
  it.world.run(10)
  it.isolate(replica)
  it.demand(replica, 'CLUSTER FAILOVER TAKEOVER')
  expect(it.ask(replica, 'SADD b new')).toBe(':1')
  it.begin()
  it.world.run(4000)
  it.world.network.heal()
  it.settle()
  expect(it.ask(it.owner('b'), 'SCARD b'), 'the members').toBe(':2')
})

test('the log has the outcome that nodes.conf lacks', () => {
  const it = new Scene(3, ['appendonly yes'])
  it.load(it.source, ['SET b 1'])
  it.world.run(100)
  const files = it.servers.map(({ disk }) => unstamped(disk.text('nodes.conf')))
  it.begin()
  for (const end of [it.source, it.target]) it.reach(end, 'success')
  it.world.run(100)
  for (const [i, server] of it.servers.entries()) {
    server.kill()
    server.disk.install('/nodes.conf', files[i])
    server.boot()
  }
  it.settle()
  expect(it.ask(it.owner('b'), 'EXISTS b'), 'the key').toBe(':1')
})
