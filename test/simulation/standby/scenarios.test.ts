/* A standby site follows, takes over as planned or by force, and the other comes back. */
import { describe, expect, test } from 'vitest'
import { withRepeats } from '../../support/suite.ts'
import { Pair } from './pair.ts'

withRepeats(
  describe,
  ['optional', 'receipt'],
  ['fsync'],
)('with quorum-writes %s', mode => {
  test('the sites switch to and fro with every write, and without a full sync', { tags: 'release' }, () => {
    const it = Pair.joined(`quorum-writes ${mode}`)
    const { fullSyncs } = it
    for (let n = 1, [from, to] = [it.east, it.west]; n <= 15; n++, [from, to] = [to, from]) {
      const primary = it.primary(from)
      expect(it.ask(primary, 'INCR n')).toBe(`:${n}`)
      it.order(primary, 'SWITCH')
      it.primary(to)
      it.untilFollowing(from)
      expect([it.roles(from), it.roles(to)]).toEqual(['standby', 'active'])
    }
    expect(it.fullSyncs).toBe(fullSyncs)
  })

  test('a site that returns after a forced promotion serves nothing, and rejoins when told', {
    tags: 'release',
  }, () => {
    const it = Pair.joined(`quorum-writes ${mode}`)
    it.isolate(...it.west)
    it.demand(it.east[0], 'SET k lost')
    it.world.run(1500)
    for (const each of it.east) each.kill()
    it.order(it.west[1], 'PROMOTE')
    expect(it.ask(it.primary(it.west), 'GETSET k second')).toContain('first')
    it.world.network.heal()
    for (const each of it.east) each.boot()
    it.world.run(5000)
    expect(it.roles(it.east)).toBe('deposed')
    for (const each of it.east) {
      expect(it.ask(each, 'GET k')).toMatch(/^-MASTERDOWN .*west has taken over/)
      expect(it.site(each, 'lost_writes')).not.toBe('')
      expect(it.ask(each, 'INFO health')).toContain('code=site-stopped')
      it.insist(each, 'SITE REJOIN')
    }
    it.untilFollowing(it.east)
    it.order(it.primary(), 'SWITCH')
    expect(it.ask(it.primary(it.east), 'GET k')).toContain('second')
  })
})

test('both primaries account for a switch as a planned handover', () => {
  const it = Pair.joined()
  it.order(it.east[0], 'SWITCH')
  const primary = it.primary(it.west)
  it.untilFollowing(it.east)
  for (const each of [it.east[0], primary])
    expect(it.ask(each, 'INFO failovers').match(/cause=\w+/g)).toEqual(['cause=handover'])
})

test('a standby follows through a failover, a restart and a lost disk, and counts for nothing', () => {
  const it = Pair.joined('quorum-writes receipt\nreplica-read-only no')
  const [a, b, c] = it.west
  const { fullSyncs } = it
  expect(it.ask(it.east[0], 'WAIT 5 100')).toBe(':2')
  expect(it.ask(it.east[0], 'INFO replication')).toContain('connected_slaves:2')
  it.restart(a)
  it.east[0].kill()
  it.elect(it.east[1])
  it.demand(it.east[1], 'SET k second')
  it.untilFollowing(it.west)
  expect(it.fullSyncs).toBe(fullSyncs)
  it.restartEmpty(a, b)
  it.untilFollowing(it.west)
  for (const each of it.west) expect(it.ask(each, 'GET k')).toContain('second')
  expect(it.ask(c, 'SET k mine')).toMatch(/^-READONLY/)
  for (const line of ['REPLICAOF NO ONE', 'QUORUM ACCEPT-LOSS', 'CONFIG SET quorum-writes no'])
    expect(it.ask(c, line)).toMatch(/^-ERR .*holdfast site/)
  it.order(it.east[1], 'SWITCH')
  expect(it.ask(it.primary(it.west), 'GET k')).toContain('second')
})

test('both sites show the lag, and the standby knows the time of its last write after a restart', {
  tags: 'release',
}, () => {
  const it = Pair.joined()
  const [primary, standby] = [it.east[0], it.west[0]]
  it.world.run(5000)
  it.demand(primary, 'SET k second')
  const writtenAt = primary.node.server.keyspace.state.now
  it.world.run(5000)
  expect(Number(it.site(standby, 'lag_seconds'))).toBeLessThan(0.2)
  expect(it.site(standby, 'following')).toBe('3')
  for (const each of it.servers) expect(it.ask(each, 'INFO health')).toContain('health_status:healthy')
  it.isolate(...it.west)
  it.demand(primary, `SET k ${'x'.repeat(5000)}`)
  it.world.run(20_000)
  for (const each of it.servers) expect(Math.abs(Number(it.site(each, 'lag_seconds')) - 20)).toBeLessThan(2)
  expect(Number(it.site(primary, 'lag_bytes'))).toBeGreaterThan(5000)
  expect(it.site(primary, 'trouble')).toMatch(/no server of west answers/)
  expect(it.ask(primary, 'SITE SWITCH 1')).toMatch(/^-TRYAGAIN only 0 of the standby's 3 voters/)
  expect(it.ask(primary, 'INFO health')).toMatch(/code=standby-behind,.*20 s and 5.* behind/)
  expect(it.ask(standby, 'INFO health')).toContain('code=active-site-silent')
  it.restart(standby)
  expect(Math.abs(Number(it.site(standby, 'last_write_at')) - writtenAt)).toBeLessThan(1000)
})

test('a sealed site whose standby is gone goes on only by force, and the standby returns by itself', () => {
  const it = Pair.joined()
  it.isolate(...it.west)
  it.order(it.east[0], 'SWITCH')
  it.world.run(100)
  it.elect(it.east[1])
  it.world.run(5000)
  expect(it.ask(it.east[1], 'GET k')).toMatch(/^-NOREPLICAS .*sealed/)
  expect(it.ask(it.east[1], 'INFO health')).toContain('code=site-switching')
  it.order(it.east[1], 'PROMOTE')
  it.demand(it.east[1], 'SET k second')
  for (const each of it.west) it.reset(each)
  it.world.network.heal()
  it.untilFollowing(it.west)
  expect(it.ask(it.west[0], 'GET k')).toContain('second')
})

test('a minority is promoted only on demand, and the others vote again when they return', () => {
  const it = Pair.joined()
  const [a, b, c] = it.west
  for (const each of [...it.east, a, b]) each.kill()
  it.world.run(3000)
  expect(it.ask(c, 'SITE PROMOTE 1')).toMatch(/only 1 of this site's 3 voters/)
  it.order(c, 'PROMOTE', ' MINORITY')
  expect(it.ask(it.primary(), 'GET k')).toContain('first')
  for (const each of [a, b]) each.boot()
  it.eventually(() => c.node.quorum.set.members.length === 3)
})

test('a deposed site can be promoted again, if the other is gone in turn', () => {
  const it = Pair.joined()
  it.order(it.west[0], 'PROMOTE')
  it.eventually(() => it.roles(it.east) === 'deposed')
  it.demand(it.primary(it.west), 'SET k lost')
  for (const each of it.west) each.kill()
  it.order(it.east[2], 'PROMOTE')
  expect(it.ask(it.primary(it.east), 'GET k')).toContain('first')
  for (const each of it.west) each.boot()
  it.eventually(() => it.roles(it.west) === 'deposed')
})

test('a server that returns late names its lost writes like the others', () => {
  const it = Pair.joined()
  const [a, b, late] = it.east
  const title = server => /lost-writes-\d+-\d+/.exec(it.site(server, 'lost_writes'))?.[0]
  it.isolate(...it.west)
  it.demand(a, 'INCR n')
  it.order(it.west[0], 'PROMOTE')
  const primary = it.primary(it.west)
  late.kill()
  it.world.network.heal()
  it.eventually(() => it.roles([a, b]) === 'deposed')
  for (const each of [a, b]) it.insist(each, 'SITE REJOIN')
  it.order(primary, 'SWITCH')
  it.primary(it.east)
  late.boot()
  it.eventually(() => title(late))
  expect(title(late)).toBe(title(a))
})

test('a deposed site that is promoted again offers no writes for a replay', () => {
  const it = Pair.joined()
  it.isolate(...it.west)
  it.demand(it.east[0], 'INCR n')
  it.order(it.west[0], 'PROMOTE')
  it.primary(it.west)
  it.world.network.heal()
  it.eventually(() => it.east.every(each => it.site(each, 'lost_writes')))
  it.order(it.east[0], 'PROMOTE')
  expect(it.ask(it.primary(it.east), 'INCR n')).toBe(':2')
  expect(it.site(it.east[0], 'lost_writes')).toBe('')
})

test('a member that has missed an accepted loss does not pass for the one with the latest data', () => {
  const it = Pair.joined()
  const [a, b, straggler] = it.east
  it.elect(b)
  it.world.run(1500)
  for (const each of [b, straggler]) each.kill()
  it.world.run(1500)
  it.demand(a, 'QUORUM ACCEPT-LOSS', 'SET k second')
  it.order(it.west[0], 'PROMOTE')
  it.eventually(() => it.roles([a]) === 'deposed')
  straggler.boot()
  it.world.run(1500)
  for (const each of it.west) each.kill()
  it.order(a, 'PROMOTE')
  expect(it.ask(it.primary(it.east), 'GET k')).toContain('second')
})

test('a detached site joins again, or becomes a deployment of its own', () => {
  const it = Pair.joined()
  it.insist(it.east[0], 'SITE DETACH')
  it.eventually(() => it.roles(it.west) === 'detached')
  it.insist(it.east[0], it.joining())
  it.untilFollowing(it.west)
  it.insist(it.east[0], 'SITE DETACH')
  it.eventually(() => it.roles(it.west) === 'detached')
  it.order(it.west[0], 'PROMOTE')
  it.demand(it.primary(it.west), 'SET k west')
  it.world.run(5000)
  expect(it.ask(it.east[0], 'GET k')).toContain('first')
  it.demand(it.east[0], 'CONFIG SET quorum-writes no', 'SET k east')
})

test('a deployment with keys is not emptied by being named as the standby', () => {
  const it = new Pair()
  it.demand(it.west[0], 'SET mine 1')
  it.insist(it.east[0], it.joining())
  it.world.run(5000)
  expect(it.ask(it.west[0], 'INCR mine')).toBe(':2')
  expect(it.site(it.east[0], 'trouble')).toMatch(/has data of its own/)
})

test('a deployment without quorum writes is refused by name', () => {
  const it = new Pair('quorum-writes no')
  expect(it.ask(it.east[0], it.joining())).toMatch(/needs quorum writes/)
})

test('a greeting that contradicts itself is refused', () => {
  const it = Pair.joined()
  const greeting = it.west[1].node.pairing.site.greeting()
  const next = { ...greeting.record, epoch: 2, forced: { epoch: 2, site: 'west', branches: '' } }
  for (const wrong of [
    { record: { ...next, active: { ...next.active, members: [] } } },
    { record: { ...next, standby: next.active } },
    { bid: { record: next, members: [{ ...greeting.from, host: it.west[1].host }], rank: [1, 0, 0] } },
  ]) {
    const line = `REPLCONF SITE ${JSON.stringify({ ...greeting, ...wrong })}`
    expect(it.ask(it.west[0], line)).toMatch(/not a greeting/)
  }
})

test('a site that cannot take over does not blame a server of the other', () => {
  const it = Pair.joined()
  for (const [i, each] of it.west.entries()) it.part(each, it.west[(i + 1) % 3])
  it.order(it.east[0], 'SWITCH')
  it.world.run(15_000)
  expect(it.roles(it.west)).toBe('candidate')
  expect(it.world.trace.join()).toContain('1 of 3 members can answer')
  expect(it.world.trace.filter(line => line.includes('A member refuses'))).toEqual([])
})

test.each([
  ['SWITCH', 2],
  ['PROMOTE', 2],
  ['SWITCH', 0],
] as const)('%s takes a drained server, or one of priority 0, only if there is no other (%i)', (verb, n) => {
  const it = Pair.joined()
  const { record } = it.west[0].node.deployment
  const members = record.members.with(0, { ...record.members[0], drained: true })
  it.insist(it.east[0], `SITE JOIN ${JSON.stringify({ ...record, members, version: record.version + 1 })}`)
  it.demand(it.west[1], 'CONFIG SET replica-priority 0')
  it.world.run(500)
  if (n === 0) it.west[2].kill()
  it.order(verb === 'SWITCH' ? it.east[0] : it.west[0], verb)
  expect(it.primary(it.west).host).toBe(it.west[n].host)
})

test('a forced promotion leaves a switch alone that is about to succeed', () => {
  const it = Pair.joined()
  for (const [i, each] of it.west.entries()) it.part(each, it.west[(i + 1) % 3])
  it.order(it.east[0], 'SWITCH')
  it.eventually(() => it.roles(it.west) === 'candidate')
  it.order(it.west[1], 'PROMOTE')
  it.world.network.heal()
  expect(it.site(it.primary(it.west), 'epoch')).toBe('2')
  it.untilFollowing(it.east)
})
