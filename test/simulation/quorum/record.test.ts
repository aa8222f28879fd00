/* Servers that go by the record of their deployment: founding, voters and learners, empty disks, strangers. */
import { describe, expect, test } from 'vitest'
import { parseInfo } from '../../../shared/health/fields.ts'
import { summarizeSyncSet } from '../../../shared/replication/sync-set-summary.ts'
import { entryOf } from './record.ts'
import { Recorded } from './recorded.ts'
import { Trio } from './trio.ts'

const hostsOf = servers => servers.map(({ host }) => host)

describe.each(['no', 'receipt', 'fsync'])('with quorum-writes %s', mode => {
  test(`empty servers serve nothing until they are founded (${mode})`, () => {
    const it = new Recorded(mode)
    const [a, b] = it.servers
    it.world.run(5000)
    for (const [server, line] of [
      [a, 'SET k v'],
      [a, 'GET k'],
      [b, 'GET k'],
      [a, "EVAL redis.call('SET','k',1) 0"],
    ])
      expect(it.ask(server, line)).toMatch(/^-MASTERDOWN .*holdfast members found/)
    it.demand(a, it.founding())
    it.world.run(500)
    it.demand(a, 'SET k v', 'WAIT 2 0')
    expect(it.ask(a, 'INFO replication')).toContain('deployment_state:confirmed')
    expect(it.ask(b, 'GET k')).toContain('v')
    expect(it.ask(a, it.founding(it.servers, 2))).toMatch(/founded already/)
  })

  test(`a wiped primary serves nothing, overwrites nobody, and joins again (${mode})`, () => {
    const it = Recorded.founded(mode)
    const [a, b, c] = it.servers
    it.demand(a, 'SET k v', 'WAIT 2 0')
    it.restartEmpty(a)
    it.demand(b, 'REPLICAOF 10.0.1.1 6379')
    it.world.run(2000)
    expect(b.node.server.keyspace.keys(), 'the keys of the replica').toBe(1)
    expect(it.ask(a, 'GET k')).toMatch(/^-MASTERDOWN/)
    expect(it.ask(a, it.founding([a]))).toMatch(/founded already/)
    it.demand(b, 'REPLICAOF NO ONE')
    for (const each of [a, c]) it.demand(each, 'REPLICAOF 10.0.1.2 6379')
    it.world.run(4000)
    expect(it.ask(a, 'GET k')).toContain('v')
    expect(c.node.deployment.record.members).toEqual(it.servers.map(each => entryOf(each)))
    if (mode !== 'no') expect(b.node.quorum.set.members.map(({ id }) => id)).toContain(a.node.quorum.memberId)
  })
})

test('a running deployment is adopted, and keeps its ID through a restart', () => {
  const it = new Trio('')
  const [a, b] = it.servers
  for (const server of it.servers) it.demand(server, 'CONFIG SET deployment-id one')
  it.demand(a, 'SET k v')
  it.world.run(500)
  it.demand(a, it.founding())
  it.world.run(500)
  it.restart(b)
  expect(it.ask(b, 'INFO replication')).toContain('deployment_id:one')
  expect(it.ask(b, 'CONFIG SET deployment-id two')).toMatch(/belongs to the deployment one/)
  it.demand(b, 'CONFIG SET deployment-id one')
  expect(a.node.deployment.state).toBe('confirmed')
})

test('further replicas do not vote, so their end stops nothing', () => {
  const it = Recorded.founded('receipt', 6)
  it.world.run(3000)
  for (const server of it.servers.slice(3)) server.kill()
  expect(it.ask(it.servers[0], 'SET k v'), 'the write').toBe('+OK')
})

test('six servers that are split in halves found no two sets', () => {
  const it = new Recorded('receipt', 6)
  const [a, , , d, e, f] = it.servers
  it.demand(a, it.founding())
  it.isolate(d, e, f)
  it.demand(d, 'REPLICAOF NO ONE')
  for (const each of [e, f]) it.demand(each, 'REPLICAOF 10.0.1.4 6379')
  it.world.run(30_000)
  for (const each of [a, d]) expect(it.ask(each, 'SET k v'), 'the write').toMatch(/^-/)
})

test('wiped disks found nothing with a server that has only the record', () => {
  const it = new Recorded()
  const [a, b, c] = it.servers
  for (const server of it.servers) it.demand(server, 'CONFIG SET quorum-writes no')
  it.demand(a, it.founding())
  it.world.run(500)
  it.when(a, 'elected as the leader', () => c.kill())
  it.demand(a, 'CONFIG SET quorum-writes receipt', 'SET k v')
  it.restartEmpty(a, b)
  it.restart(c)
  it.demand(c, 'CONFIG SET quorum-writes receipt', 'REPLICAOF NO ONE')
  for (const each of [a, b]) it.demand(each, 'REPLICAOF 10.0.1.3 6379')
  it.world.run(5000)
  expect(it.ask(c, 'GET k'), 'the read').toMatch(/most voters have lost their disks/)
  it.demand(c, 'QUORUM ACCEPT-LOSS')
  it.until(c, 'members', '3')
})

test('a set outlives a founder that only one other has heard', () => {
  const it = new Recorded()
  const [a, b, c] = it.servers
  it.when(a, 'elected as the leader', () => it.part(a, c))
  it.when(b, 'the leader of epoch 1', () => a.kill())
  it.demand(a, it.founding())
  it.world.run(2000)
  it.elect(b)
  expect(it.ask(b, 'SET k v')).toBe('+OK')
})

test('the sync set follows the voters from 3 to 5 to 3, and keeps a silent one', () => {
  const it = Recorded.founded('receipt', 5)
  const [a, b, , d, e] = it.servers
  expect(
    it.change(
      a,
      it.servers.map(each => entryOf(each)),
    ),
  ).toBe('+OK')
  it.until(a, 'members', '5')
  b.kill()
  it.world.run(15_000)
  expect(it.setOf(a)).toEqual(hostsOf(it.servers))
  expect(
    it.change(
      a,
      [a, d, e].map(each => entryOf(each)),
    ),
  ).toBe('+OK')
  it.until(a, 'members', '3')
  expect(it.setOf(a)).toEqual(hostsOf([a, d, e]))
})

test('a change that cannot work is refused with its cause', () => {
  const it = Recorded.founded()
  const [a, b, c] = it.servers.map(each => entryOf(each))
  const [primary, replica, dead] = it.servers
  dead.kill()
  it.world.run(500)
  expect(it.change(primary, [b, c])).toMatch(/fail over first/)
  expect(it.change(primary, [a, c])).toMatch(/no majority/)
  expect(it.change(primary, [a, b, b])).toMatch(/10.0.1.2:6379 twice/)
  expect(it.change(primary, [])).toMatch(/0 voters/)
  expect(it.change(primary, [a, b, { ...c, host: 'x', id: undefined }])).toMatch(/not in sync.*x:6379/)
  expect(it.change(primary, [a, b, { ...c, host: 'x,y' }])).toMatch(/not a record/)
  expect(it.change(replica, [a, b])).toMatch(/^-READONLY/)
  const { record } = primary.node.deployment
  expect(it.ask(primary, `DEPLOYMENT SET ${JSON.stringify(record)}`)).toMatch(/^-TRYAGAIN .*version 1/)
  expect(record.version).toBe(1)
})

test('quorum writes go off and on again with the same voters', () => {
  const it = Recorded.founded('receipt', 4)
  const [a] = it.servers
  it.demand(a, 'CONFIG SET quorum-writes no')
  it.world.run(1000)
  it.demand(a, 'SET k v', 'CONFIG SET quorum-writes fsync', 'SET k w')
  expect([it.info(a, 'generation'), it.setOf(a)]).toEqual(['2', hostsOf(it.servers.slice(0, 3))])
})

test('a copy in another deployment gets the data, and neither the record nor the sync set', () => {
  const it = Recorded.founded()
  it.demand(it.servers[0], 'SET k v')
  const copy = it.add('deployment-id two\n')
  it.world.run(3000)
  expect(it.ask(copy, 'GET k')).toContain('v')
  expect([copy.node.quorum.set, copy.node.deployment.record]).toEqual([null, null])
})

test("another deployment at a member's address overwrites nobody", () => {
  const it = Recorded.founded('no')
  const [a, b] = it.servers
  it.demand(a, 'SET k v', 'WAIT 2 0')
  a.kill()
  a.replaceDisk('deployment-id two\n')
  a.boot()
  it.untilLogged(b, 'belongs to another deployment, two')
  expect(b.node.server.keyspace.keys()).toBe(1)
})

test('an empty server joins the leader that calls it, without any sentinel', () => {
  const it = Recorded.founded()
  const [a, b] = it.servers
  it.elect(b)
  it.demand(b, 'SET k v')
  it.restartEmpty(a)
  expect(it.ask(a, 'GET k'), 'the read').toBe('$1\r\nv')
})

test('a primary whose state file is damaged waits for a voter, and takes its entry under a new ID', () => {
  const it = Recorded.founded('no')
  const [a] = it.servers
  it.demand(a, 'SET k v')
  a.kill()
  a.disk.install('/quorum.state', 'damaged')
  it.isolate(a)
  it.restart(a)
  expect(it.ask(a, 'SET k w'), 'the write').toMatch(/^-MASTERDOWN the state file/)
  it.world.network.heal()
  it.world.run(5000)
  expect(it.ask(a, 'SET k w')).toBe('+OK')
  expect(a.node.deployment.record.members[0], 'its entry').toEqual(entryOf(a))
})

test('a reinstalled server whose file is older than the switch to no leaves quorum writes off', () => {
  const it = Recorded.founded()
  const [a, b, c] = it.servers
  it.demand(a, 'CONFIG SET quorum-writes no')
  it.world.run(2000)
  it.restartEmpty(b)
  it.restart(b)
  it.world.run(2000)
  it.demand(a, `FAILOVER TO ${b.host} 6379`)
  it.world.run(1000)
  it.demand(c, `REPLICAOF ${b.host} 6379`)
  it.world.run(5000)
  expect(it.ask(b, 'ROLE')).toContain('master')
  expect(it.servers.map(({ node }) => node.quorum.state)).toEqual(['off', 'off', 'off'])
})

test('founders that are slow to hear of the set do not pass for servers that have lost writes', () => {
  const it = new Recorded()
  const [a] = it.servers
  it.demand(a, it.founding())
  it.world.runUntil(() => a.node.quorum.core.ctx.state.set !== null)
  it.isolate(a)
  it.reset(a)
  it.world.run(3000)
  const summary = () =>
    summarizeSyncSet(
      it.servers.map(each => ({ address: each.host, info: parseInfo(it.ask(each, 'INFO all')) })),
    )
  expect(it.servers.map(({ node }) => node.quorum.governs)).toEqual([true, false, false])
  expect(summary().state).toBe('leaderless')
  it.world.network.heal()
  it.leader()
  expect(summary().state).toBe('serving')
})
