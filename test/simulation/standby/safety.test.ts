/* A scenario for each rule of docs/internals/sites.md; test/rules/areas/standby.ts switches them off. */
import { expect, test } from 'vitest'
import { Pair } from './pair.ts'

/** West has taken over and has changed `k`, and east has not heard of it. */
function switchedUnheard(it = Pair.joined()): Pair {
  it.isolate(it.west[2])
  it.part(it.west[0], it.west[1])
  it.order(it.east[0], 'SWITCH')
  it.eventually(() => it.roles(it.west.slice(0, 2)) === 'candidate')
  it.world.network.heal()
  it.isolate(...it.east)
  it.demand(it.primary(it.west), 'SET k second')
  return it
}

/** East has confirmed a write that west lacks, and west has been promoted. They are still apart. */
function forcedUnheard(): Pair {
  const it = Pair.joined()
  it.isolate(...it.west)
  it.demand(it.east[0], 'SET k lost')
  it.order(it.west[0], 'PROMOTE')
  it.demand(it.primary(it.west), 'SET k second')
  return it
}

/** All of west loses its power as candidates, before an election. */
function losePowerAsCandidates(): void {
  const it = Pair.joined()
  for (const [i, each] of it.west.entries()) it.part(each, it.west[(i + 1) % 3])
  it.demand(it.east[0], `SET k ${'x'.repeat(20_000)}`)
  it.order(it.east[0], 'SWITCH')
  it.world.runUntil(() => it.west.every(({ node }) => node.quorum.core.ctx.saved.site.role === 'candidate'))
  for (const each of it.west) each.losePower()
  it.world.network.heal()
  for (const each of it.west) each.boot()
  expect(it.ask(it.primary(it.west), 'STRLEN k')).toBe(':20000')
}

test('A standby gets only committed bytes', () => {
  const it = Pair.joined()
  const [primary, ...members] = it.east
  for (const each of members) it.part(primary, each)
  it.connect(primary).send('SET k undone')
  it.world.run(300)
  expect(it.ask(it.west[0], 'GET k'), 'a dirty read').toContain('first')
})

test('A seal binds as soon as it is logged', () => {
  const it = Pair.joined()
  it.isolate(...it.west)
  const client = it.connect(it.east[0])
  it.world.run(10)
  client.sendAtOnce(['SITE SWITCH 1', 'SET k late'])
  it.world.run(300)
  expect(client.replies, 'a write after the seal').toEqual(['+OK'])
})

test('A sealed site serves nothing', () => {
  const it = switchedUnheard()
  it.elect(it.east[1])
  expect(it.ask(it.east[1], 'GET k'), 'a stale read').toMatch(/^-NOREPLICAS .*sealed/)
})

test('A sealed primary logs nothing', () => {
  const it = Pair.joined()
  const { fullSyncs } = it
  it.demand(it.east[0], 'SET brief 1 PX 1000')
  switchedUnheard(it).world.run(1500)
  it.world.network.heal()
  it.untilFollowing(it.east)
  expect(it.fullSyncs, 'full syncs').toBe(fullSyncs)
})

test('A standby takes over only with the seal in its log', () => {
  const it = Pair.joined()
  // A former primary applies the stream during a pause.
  it.restart(it.west[0])
  it.untilFollowing(it.west)
  for (const each of it.west) it.demand(each, 'CLIENT PAUSE 600 WRITE')
  it.demand(it.east[0], 'SET k second')
  it.order(it.east[0], 'SWITCH')
  expect(it.ask(it.primary(it.west), 'GET k')).toContain('second')
})

test('The seal is on disk before the stream is cut', losePowerAsCandidates)
test('A candidate that has confirmed nothing has lost nothing', losePowerAsCandidates)

test('A server saves its new role before it follows', () => {
  const it = switchedUnheard()
  const member = it.east[2]
  member.disk.syncMs = 30_000
  it.world.network.heal()
  it.untilFollowing(it.east.slice(0, 2))
  expect(member.node.quorum.core.ctx.saved.site.role).toBe('active')
  expect(member.node.replication.linkUp(), 'a member with the stream of the other site').toBe(false)
})

test('A forced promotion needs most voters', () => {
  const it = Pair.joined()
  it.isolate(it.west[0])
  it.world.run(3100)
  expect(it.ask(it.west[0], 'SITE PROMOTE 1'), 'a promotion of one server').toMatch(/^-TRYAGAIN only 1/)
})

test('Only a server with the best data leads', () => {
  const it = new Pair()
  const [a, b, best] = it.west
  it.demand(it.east[0], 'SET k first')
  for (const each of it.east) for (const empty of [a, b]) it.part(each, empty)
  it.insist(it.east[0], it.joining())
  it.untilFollowing([best])
  it.order(best, 'PROMOTE')
  it.eventually(() => it.roles([a, b]) === 'candidate')
  best.kill()
  it.demand(a, 'REPLICAOF NO ONE')
  it.world.run(2000)
  best.boot()
  expect(it.ask(it.primary(it.west), 'GET k')).toContain('first')
})

test('a forced promotion takes the longest log, wherever and however often it is ordered', () => {
  const it = Pair.joined()
  for (const each of it.east) for (const behind of it.west.slice(0, 2)) it.part(each, behind)
  it.demand(it.east[0], 'SET k second')
  it.world.run(100)
  for (const each of it.east) each.losePower()
  for (const each of it.west) it.connect(each).send('SITE PROMOTE 1')
  expect(it.ask(it.primary(it.west), 'GET k')).toContain('second')
  it.eventually(() => it.roles(it.west) === 'active')
})

test('Lifting a seal skips an epoch', () => {
  const it = switchedUnheard()
  it.order(it.east[0], 'PROMOTE')
  it.world.network.heal()
  it.world.run(5000)
  expect([it.roles(it.east), it.roles(it.west.slice(0, 2))], 'the roles').toEqual(['active', 'deposed'])
})

test('A server that starts asks before it serves', () => {
  const it = forcedUnheard()
  for (const each of it.east) each.kill()
  it.world.network.heal()
  for (const each of it.west) each.pause(1800)
  for (const each of it.east) each.boot()
  it.world.runUntil(() => it.east[0].isReady)
  expect(String(it.ask(it.east[0], 'GET k')), 'a stale read').not.toContain('lost')
})

test('A deposed server keeps its writes', () => {
  const it = forcedUnheard()
  it.world.network.heal()
  it.world.run(5000)
  for (const each of it.east) {
    const path = it.site(each, 'lost_writes')
    expect(path && each.disk.text(path.split('/').pop()), 'the kept writes').toContain(
      '$1\r\nk\r\n$4\r\nlost',
    )
  }
})

test('A site that has served waits for its operator', () => {
  const it = Pair.joined()
  it.order(it.west[0], 'PROMOTE')
  it.world.run(2000)
  for (const each of it.east) it.restart(each)
  it.world.run(1000)
  expect(it.roles(it.east), 'the roles').toBe('deposed')
})

test('A command names its epoch', () => {
  const it = Pair.joined()
  it.order(it.east[0], 'SWITCH')
  it.untilFollowing(it.east)
  expect(it.ask(it.primary(), 'SITE SWITCH 1'), 'a late command').toMatch(/in epoch 2/)
  expect(it.ask(it.east[0], 'SITE PROMOTE 1')).toMatch(/in epoch 2/)
})

test('A detached site deposes nobody', () => {
  const it = forcedUnheard()
  it.insist(it.east[0], 'SITE DETACH')
  it.world.run(500)
  it.world.network.heal()
  it.world.run(5000)
  expect(it.roles(it.east), 'the roles').toBe('active')
})

test('A site that has lost data does not overwrite its standby', () => {
  const it = Pair.joined()
  it.restartEmpty(...it.east)
  expect(it.ask(it.east[0], 'QUORUM ACCEPT-LOSS'), 'an accepted loss').toMatch(/the standby has later data/)
  expect(it.ask(it.east[0], it.founding(it.east))).toMatch(/one of two sites/)
  it.order(it.west[0], 'PROMOTE')
  it.untilFollowing(it.east)
  expect(it.ask(it.east[0], 'GET k')).toContain('first')
})

test('A server that refuses clients still applies the stream', () => {
  const it = switchedUnheard()
  const { fullSyncs } = it
  // Then the stream passes all checks.
  for (const each of it.east) it.ask(each, 'CONFIG SET replica-ignore-maxmemory no')
  const client = it.connect(it.primary(it.west))
  for (const line of ['MULTI', 'INCR n', 'INCR n', 'EXEC']) client.ask(line)
  it.world.network.splitsPackets = false
  it.world.network.heal()
  it.untilFollowing(it.east)
  expect(
    it.world.trace.filter(line => line.includes('CRITICAL')),
    'refused writes',
  ).toEqual([])
  for (const each of it.east) expect(it.ask(each, 'GET n')).toBe('$1\r\n2')
  expect(it.fullSyncs).toBe(fullSyncs)
})

/** East has lifted its seal and committed a write. Only its primary knew of the commit, and is gone. */
function liftedUntold(): Pair {
  const it = switchedUnheard()
  const [primary] = it.east
  const client = it.connect(primary)
  it.world.run(10)
  it.when(primary, 'site of epoch 3', () => primary.losePower())
  client.sendAtOnce(['SITE PROMOTE 1', 'SET k third'])
  it.world.runUntil(() => !primary.isRunning)
  return it
}

test('A member stays in a set that may have begun a later epoch', () => {
  const it = liftedUntold()
  it.world.network.heal()
  it.world.run(1500)
  expect(it.roles(it.east.slice(1)), 'the roles').toBe('active')
  expect(it.ask(it.primary(it.east), 'GET k')).toContain('third')
})

test('A contested set elects without sentinels', () => {
  const it = liftedUntold()
  const [primary, member, last] = it.east
  member.kill()
  it.world.network.heal()
  it.restartEmpty(primary)
  expect(it.site(last, 'trouble')).toContain('a forced promotion of this one is unfinished')
  member.boot()
  expect(it.ask(it.primary(it.east), 'GET k')).toContain('third')
  it.eventually(() => it.roles(it.east) === 'active' && it.roles(it.west) === 'deposed')
})

test('A member without a vote leaves a contested set', () => {
  const it = liftedUntold()
  const [primary, member, last] = it.east
  it.world.run(2500)
  member.losePower()
  member.boot()
  it.world.network.heal()
  it.world.run(2500)
  expect(it.roles([member, last]), 'while its leader may return').toBe('active')
  it.restartEmpty(primary)
  expect(it.roles([member, last]), 'the roles').toBe('deposed')
  expect(last.disk.text(it.site(last, 'lost_writes').split('/').pop())).toContain('third')
  for (const each of [member, last]) it.insist(each, 'SITE REJOIN')
  it.untilFollowing(it.east)
})

test("a new server at a member's address does not keep a contested set alive", () => {
  const it = switchedUnheard()
  const [primary, ...members] = it.east
  for (const each of members) each.losePower()
  it.demand(primary, 'SITE PROMOTE 1')
  it.restartEmpty(...members)
  it.world.network.heal()
  it.eventually(() => it.roles(it.east) === 'deposed')
})

test('it gives up when the set has no majority, and keeps the writes since its own promotion', () => {
  const it = liftedUntold()
  const [primary, member, last] = it.east
  it.world.network.heal()
  it.restartEmpty(primary, member)
  expect(it.site(last, 'role')).toBe('deposed')
  const kept = last.disk.text(it.site(last, 'lost_writes').split('/').pop())
  expect(kept).toContain('third')
  expect(kept).not.toContain('first')
})

test('A repeated promotion replaces a bid that cannot win', () => {
  const it = Pair.joined()
  it.world.run(1500)
  for (const each of it.east) each.kill()
  it.when(it.west[0], 'state leader', () => {
    for (const each of it.west) each.losePower()
  })
  it.order(it.west[0], 'PROMOTE')
  it.world.runUntil(() => !it.west[0].isRunning)
  for (const each of it.west) each.boot()
  it.world.run(3500)
  it.order(it.west[0], 'PROMOTE')
  expect(it.ask(it.primary(it.west), 'GET k')).toContain('first')
})

test('A bid ends when none of its members has data', () => {
  const it = Pair.joined()
  it.world.run(1500)
  it.sever(...it.east)
  for (const each of it.west.slice(1)) it.bootEmpty(each)
  it.world.run(2500)
  it.when(it.west[0], 'standing for', () => it.west[0].kill())
  it.order(it.west[0], 'PROMOTE')
  it.world.runUntil(() => !it.west[0].isRunning)
  it.world.network.heal()
  it.world.run(5000)
  expect(it.roles(it.west.slice(1))).toBe('candidate')
  it.bootEmpty(it.west[0])
  it.untilFollowing(it.west)
  it.order(it.primary(it.east), 'SWITCH')
  expect(it.ask(it.primary(it.west), 'GET k')).toContain('first')
})
