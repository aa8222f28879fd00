/* Rare ways in which a record could cost data or a vote. Each has a switch in test/rules/areas/members.ts. */
import { expect, test } from 'vitest'
import { Site } from '../sites/site.ts'
import { entryOf } from './record.ts'
import { Recorded } from './recorded.ts'
import { Trio } from './trio.ts'

test('a member of a dissolved set binds no later voters', () => {
  const it = Recorded.founded()
  const [a, b, c] = it.servers
  const setMode = (primary, mode) => {
    it.demand(primary, `CONFIG SET quorum-writes ${mode}`)
    it.world.run(2000)
  }
  const promote = (primary, ...replicas) => {
    it.demand(primary, 'REPLICAOF NO ONE')
    for (const each of replicas) it.demand(each, `REPLICAOF ${primary.host} 6379`)
    it.world.run(3000)
  }
  for (const mode of ['no', 'receipt']) setMode(a, mode)
  it.demand(a, 'SET k old')
  a.kill()
  promote(b)
  setMode(b, 'no')
  const d = it.add('quorum-writes no\nreplicaof 10.0.1.2 6379\n')
  it.world.run(7000)
  expect(
    it.change(
      b,
      [b, c, d].map(each => entryOf(each)),
    ),
  ).toBe('+OK')
  it.world.run(500)
  promote(d, b, c)
  setMode(d, 'receipt')
  it.demand(d, 'SET k new')
  setMode(d, 'no')
  promote(b, c, d)
  a.boot()
  it.world.run(20_000)
  expect(it.ask(b, 'GET k'), 'the value').toContain('new')
})

test('a record that only a replaced primary has does not bring it back', () => {
  const site = new Site('no', '').start()
  const { sentinels, servers, world } = site
  world.run(3000)
  for (const n of [1, 2, 3]) {
    site.ask(servers[n], 'CONFIG SET deployment-id one')
    site.ask(sentinels[n], 'SENTINEL SET m deployment-id one')
  }
  site.ask(servers[1], 'SET k old')
  world.run(2000)
  for (const { host } of site.host(1)) {
    for (const other of [...site.host(2), ...site.host(3)]) {
      world.network.cut(host, other.host)
      world.network.cut(other.host, host)
    }
  }
  const record = { id: 'one', generation: 1, version: 1, members: site.entries([1, 2, 3]) }
  expect(site.ask(servers[1], `DEPLOYMENT FOUND ${JSON.stringify(record)}`)).toContain('OK')
  world.run(10_000)
  site.ask(servers[site.master(2).ip.at(-1)], 'SET k new')
  world.network.heal()
  world.run(40_000)
  for (const n of [1, 2, 3]) expect(site.ask(servers[n], 'GET k'), 'the value').toContain('new')
})

test('a learner does not vouch for a primary whose state file was damaged', () => {
  const it = Recorded.founded('no')
  const [a, b] = it.servers
  const learner = it.add('replica-announced no\n')
  it.world.run(6000)
  it.demand(a, 'CONFIG SET quorum-writes receipt', 'SET k v')
  a.kill()
  a.disk.install('/quorum.state', 'damaged')
  it.isolate(a, learner)
  it.elect(b)
  it.restart(a)
  it.world.run(8000)
  expect(it.ask(a, 'SET k w'), 'the write').toMatch(/^-MASTERDOWN/)
})

test('replicas with keys do not copy an unfounded primary', () => {
  const it = new Trio('quorum-writes no')
  const [a, b] = it.servers
  for (const server of it.servers) it.demand(server, 'CONFIG SET deployment-id one')
  it.demand(a, 'SET k v', 'WAIT 2 0')
  a.kill()
  a.replaceDisk('deployment-id one\n')
  a.boot()
  it.world.run(70_000)
  expect(b.node.server.keyspace.keys(), 'the keys').toBe(1)
  expect(a.node.deployment.state).toBe('outsider')
})

test('a voter without the directive votes and takes over', () => {
  const it = Recorded.founded()
  const [a, b, c] = it.servers
  c.kill()
  c.replaceDisk('quorum-writes receipt\nreplicaof 10.0.1.1 6379\n')
  c.boot()
  it.world.run(8000)
  b.kill()
  it.demand(a, 'FAILOVER TO 10.0.1.3 6379')
  it.until(c, 'state', 'leader')
  expect(it.ask(c, 'SET k v')).toBe('+OK')
})

test("a server that moves to a wiped one's address leaves it its own", () => {
  const it = Recorded.founded()
  const [a, b, c] = it.servers
  for (const server of [b, c]) server.kill()
  c.disk = b.disk
  c.bootId = b.bootId
  c.boot()
  it.restartEmpty(b)
  expect(a.node.deployment.record.members, 'the record').toEqual([a, c, b].map(each => entryOf(each)))
})

test('a replica that has left can join another deployment', () => {
  const it = Recorded.founded()
  it.demand(it.servers[2], 'QUORUM LEAVE')
  it.world.run(500)
  it.demand(it.servers[2], 'CONFIG SET deployment-id two')
  expect(it.ask(it.servers[2], 'INFO replication')).not.toContain('deployment_record')
})

test('a removed primary that returns between two leaders does not elect itself', () => {
  const it = Recorded.founded('receipt', 4)
  const [a, b, c, d] = it.servers
  a.kill()
  it.elect(b)
  it.world.run(2000)
  expect(
    it.change(
      b,
      [b, c, d].map(each => entryOf(each)),
    ),
  ).toBe('+OK')
  it.world.run(1000)
  b.kill()
  it.world.run(2000)
  it.restart(a)
  it.world.run(5000)
  expect(it.info(a, 'state'), 'its state').toBe('candidate')
})
