/* The types that Redis 8 added through restarts, a failover, a backup and a slot migration. */
import { expect, test } from 'vitest'
import { dataDigest } from '../../server/keyspace/digest.ts'
import { changesOfValues, NEW_VALUES } from '../support/all-types.ts'
import { restored } from './backup/restored.ts'
import { Scene } from './cluster/migration-scene.ts'
import { Trio } from './quorum/trio.ts'

const digestOf = server => dataDigest(server.node.server.keyspace)
const changes = (from, to) => Array.from({ length: to - from }, (_, n) => changesOfValues(from + n)).flat()
const QUERIES = ['FT.SEARCH index @tag:{x} NOCONTENT', 'TS.QUERYINDEX room=kitchen']

test.each(['yes', 'no'])('a new leader, its file (preamble %s) and the backup have them', async preamble => {
  const trio = new Trio(`quorum-writes receipt\nbackup-to s3://bucket\naof-use-rdb-preamble ${preamble}`)
  const { world, servers } = trio
  const [a, b, c] = servers
  const write = (server, lines) => {
    const client = trio.connect(server)
    expect(lines.map(line => client.ask(line)).filter(reply => reply.startsWith('-'))).toEqual([])
  }
  world.run(2000)
  write(a, [...NEW_VALUES, ...changes(0, 15)])
  const [confirmed, answers] = [digestOf(a), QUERIES.map(query => trio.ask(a, query))]
  world.run(50)
  a.losePower()
  trio.ask(b, 'REPLICAOF NO ONE')
  trio.until(b, 'state', 'leader')
  expect(digestOf(b)).toBe(confirmed)
  write(b, ['BGREWRITEAOF', ...changes(15, 30)])
  world.run(5000)
  const last = digestOf(b)
  expect([digestOf(c), dataDigest((await restored(world)).server.keyspace)]).toEqual([last, last])
  b.kill()
  b.boot()
  world.runUntil(() => b.isReady)
  expect(digestOf(b)).toBe(last)
  expect(QUERIES.map(query => trio.ask(c, query))).toEqual(answers)
  expect(answers.join()).toMatch(/\{b\}json.*\{b\}series/s)
})

test('they move with their slot, with the changes meanwhile', () => {
  const scene = new Scene(6)
  const { source, target, servers, world } = scene
  scene.fill()
  scene.load(source, [...NEW_VALUES.slice(1), ...changes(0, 15)])
  scene.begin()
  scene.reach(source, 'snapshotting')
  source.node.server.store.set([['cluster-slot-migration-handoff-max-lag-bytes', '0']])
  world.network.cut(source.host, target.host)
  scene.load(source, changes(15, 30))
  const before = digestOf(source)
  expect(scene.ask(source, 'ARCOUNT {b}array')).toBe(':31')
  world.network.heal()
  scene.reach(source, 'success')
  scene.settle()
  world.run(500)
  expect([digestOf(target), digestOf(servers[4])]).toEqual([before, before])
  scene.load(target, ['TS.ADD {b}series 100 1'])
  expect(scene.ask(target, 'TS.GET {b}means')).toContain(':30')
})
