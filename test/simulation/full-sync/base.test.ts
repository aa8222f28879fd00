/* When the payload of a full sync becomes the base of the append only file, and when it cannot. */
import { expect, test } from 'vitest'
import { Trio } from '../quorum/trio.ts'
import { digestOf, isBack, resync, straysOf, walksOf } from './helpers.ts'

const MIB = 2 ** 20

function pair(config = 'save ""') {
  const trio = new Trio(`rdbcompression no\n${config}`, 2)
  const { world } = trio
  const [primary, replica] = trio.servers
  const client = trio.connect(primary)
  for (const line of ['SET a 1', 'SELECT 3', 'RPUSH list a b']) client.ask(line)
  world.run(100)
  const walks = walksOf(replica)
  return {
    ...{ trio, world, primary, replica, client, link: replica.node.replication.link },
    /** Waits for the end of the sync, checks the files by a restart, and returns the number of walks. */
    finish() {
      world.runUntil(() => isBack(replica))
      const walked = walksOf(replica) - walks
      client.ask('RPUSH list c')
      world.run(100)
      expect(straysOf(replica)).toEqual([])
      const expected = [digestOf(primary), primary.node.server.replicationLog.end, `${primary.host} 6379`]
      primary.kill()
      replica.kill()
      replica.boot()
      world.runUntil(() => replica.isReady)
      const { server, replication } = replica.node
      expect([digestOf(replica), server.replicationLog.end, replication.origin]).toEqual(expected)
      return walked
    },
  }
}

test('the replica walks nothing, and never blocks on a sync of its disk', () => {
  const { world, replica, finish } = pair()
  const { blockingSyncs } = replica.disk
  resync(replica)
  world.runUntil(() => isBack(replica))
  expect(replica.disk.blockingSyncs).toBe(blockingSyncs)
  expect(finish()).toBe(0)
})

test.each([
  ['kill', 'PING'],
  ['kill', 'RPUSH list c'],
  ['losePower', 'PING'],
  ['losePower', 'RPUSH list c'],
])('it continues from the received base by partial resync: %s after %s', (crash, request) => {
  const { world, primary, replica, client } = pair()
  resync(replica)
  world.runUntil(() => isBack(replica))
  client.ask(request)
  world.run(crash === 'kill' ? 10 : 2000)
  const { stats } = primary.node.server
  const { syncFull } = stats
  replica[crash]()
  client.ask('RPUSH list d')
  replica.boot()
  world.runUntil(() => isBack(replica))
  world.run(100)
  expect([stats.syncFull, digestOf(replica)]).toEqual([syncFull, digestOf(primary)])
})

test.each(['PING', 'SET a 2'])('WAITAOF counts the replica once it has the base: after %s', request => {
  const { world, replica, client } = pair()
  resync(replica)
  world.runUntil(() => isBack(replica))
  client.ask(request)
  world.run(2000)
  expect(client.ask('WAITAOF 0 1 100')).toMatch(/:1$/)
})

test('with save points the save follows the base', () => {
  const { world, replica } = pair('save 3600 1')
  const { aof, saver } = replica.node.persistence
  resync(replica)
  world.runUntil(() => saver.running)
  expect(aof.state).toBe('on')
})

test.each([
  ['aof-use-rdb-preamble no', 'PING'],
  ['rdb-dialect valkey-9', 'HSETEX hash EX 1000 FIELDS 1 field value'],
])('with %s it makes a base of its own', (config, request) => {
  const { replica, client, finish } = pair(`save ""\n${config}`)
  client.ask(request)
  resync(replica)
  expect(finish()).toBe(1)
})

test('a payload that does not fit the disk is loaded all the same', () => {
  const { world, replica, link, finish } = pair()
  replica.disk.room = 0
  resync(replica)
  world.runUntil(() => link.phase === 'connected' && !replica.node.persistence.aof.rewriter.history.lastOk)
  replica.disk.room = Number.POSITIVE_INFINITY
  expect(finish()).toBe(1)
})

test('the link waits for a disk that is behind, but not for one that hangs', () => {
  const { world, replica, client, link, finish } = pair()
  world.network.splitsPackets = false
  client.ask(`SETRANGE large ${24 * MIB} x`)
  world.run(2000)
  replica.disk.syncMs = 20_000
  resync(replica)
  world.runUntil(() => link.progress.read > 20 * MIB)
  world.run(3000)
  expect(link.phase).toBe('transfer')
  expect(link.progress.read).toBeLessThan(21 * MIB)
  replica.disk.repair()
  world.runUntil(() => link.phase === 'connected', 5000)
  world.run(20_000)
  expect(finish()).toBe(1)
})

test('a transfer that breaks leaves no file', () => {
  const { world, primary, replica, client, link } = pair()
  client.ask(`SETRANGE large ${4 * MIB} x`)
  resync(replica)
  while (straysOf(replica).length === 0 && !isBack(replica)) world.run(0.1)
  expect(link.phase).toBe('transfer')
  primary.kill()
  world.run(100)
  expect(straysOf(replica)).toEqual([])
})

test('a write right after a promotion is not lost between the payload and the next part', () => {
  const { trio, world, replica, link } = pair()
  replica.disk.syncMs = 100
  resync(replica)
  world.runUntil(() => link.phase === 'connected')
  for (const line of ['REPLICAOF NO ONE', 'SET a 2']) trio.ask(replica, line)
  world.run(2000)
  replica.kill()
  replica.boot()
  trio.isolate(replica)
  world.runUntil(() => replica.isReady)
  expect(trio.ask(replica, 'GET a')).toBe('$1\r\n2')
})
