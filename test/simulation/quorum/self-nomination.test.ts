/* The host of the primary and two of the three sentinels dies. */
import { expect, test } from 'vitest'
import { DEFAULT_PERIODS } from '../../../sentinel/core/periods.ts'
import { illness } from '../checkers/health.ts'
import { DOWN_AFTER_MS, start } from '../proxy/start.ts'
import { VirtualClient } from '../world/client.ts'
import { entryOf } from './record.ts'
import { Recorded } from './recorded.ts'
import { Trio } from './trio.ts'

const named = (world, { host }) =>
  new VirtualClient(world, host, 26379).ask('SENTINEL GET-MASTER-ADDR-BY-NAME m')

function hostDies(...lines: [server: number, line: string][]) {
  const it = start()
  const { deployment, servers, world } = it
  for (const [server, line] of lines) expect(it.ask(line, servers[server])).toBe('+OK')
  const client = it.connect('SET k 1')
  world.run(1000)
  const dead = [servers[0], ...deployment.sentinels.slice(1)]
  for (const host of dead) host.losePower()
  client.send('INCR k')
  return { ...it, client, dead, last: deployment.sentinels[0] }
}

test('a replica stands by itself when the sentinels cannot act', () => {
  const { deployment, world } = hostDies()
  world.run(3 * DOWN_AFTER_MS)
  expect(deployment.primaries, 'the sentinels have their time').toEqual([])
  world.run(2000)
  expect(deployment.primaries.length, 'the number of primaries').toBe(1)
})

test('the last sentinel names the leader that the servers have elected', () => {
  const { client, dead, deployment, last, world } = hostDies()
  world.run(5000)
  const [leader] = deployment.primaries
  expect(named(world, last), 'the named primary').toContain(leader.host)
  expect(client.replies.at(-1)).toBe(':2')
  for (const host of dead) host.boot()
  world.run(3000)
  expect([illness(deployment), deployment.primaries]).toEqual([null, [leader]])
  for (const sentinel of deployment.sentinels) expect(named(world, sentinel)).toContain(leader.host)
})

/** Returns the reply to a write at the URL, `ms` after the primary has died. */
function replyAfter({ connect, servers, world }: ReturnType<typeof start>, ms: number) {
  const client = connect('SET k 1')
  servers[0].losePower()
  client.send('INCR k')
  world.run(ms)
  return client.replies.at(-1)
}

test('sentinels that have stalled act again within seconds', () => {
  const it = start()
  for (const sentinel of it.deployment.sentinels) {
    sentinel.state.periods.tiltPeriod = DEFAULT_PERIODS.tiltPeriod
    sentinel.pause(3000)
  }
  it.world.run(3100)
  expect(it.deployment.sentinels.map(({ state }) => state.tilt)).toEqual([true, true, true])
  expect(replyAfter(it, 3000)).toBe(':2')
})

test('a sentinel names the leader although its peers answer, if they are in TILT', () => {
  const it = start()
  for (const { state } of it.deployment.sentinels.slice(1)) state.periods.tiltTrigger = 0
  expect(replyAfter(it, 3500)).toBe(':2')
})

test('the sentinels name the leader although they agree, if none of them can be elected', () => {
  const it = start()
  for (const { state } of it.deployment.sentinels)
    state.masters.get('m')!.failoverNotBefore = Number.POSITIVE_INFINITY
  expect(replyAfter(it, 7000)).toBe(':2')
})

test('a primary that was frozen and replaced has logged nothing since, and continues its log', () => {
  const { ask, connect, deployment, servers, world } = start('receipt', ['repl-ping-replica-period 1'])
  const client = connect('SET kept 1', 'SET expires 1 PX 2000')
  const since = world.trace.length
  servers[0].pause(5000)
  client.close()
  world.run(7000)
  expect([illness(deployment), deployment.primaries.includes(servers[0])]).toEqual([null, false])
  expect(world.trace.slice(since).filter(line => line.includes('Full resync'))).toEqual([])
  expect(ask('DBSIZE', servers[0])).toBe(':1')
})

test('a proxy follows the last sentinel, although that has missed a failover', () => {
  const { ask, connect, deployment, servers, world } = start('receipt', [], '', 'one')
  const [late, ...others] = deployment.sentinels
  const members = [
    ...servers.map(each => entryOf(each)),
    ...deployment.sentinels.map(({ host, myid }) => ({ kind: 'sentinel', host, port: 26379, id: myid })),
  ]
  expect(ask(`DEPLOYMENT FOUND ${JSON.stringify({ id: 'one', generation: 1, version: 1, members })}`)).toBe(
    '+OK',
  )
  world.run(3000)
  const client = connect('SET k 1')
  late.losePower()
  for (let failovers = 0; failovers < 3; failovers++) {
    deployment.command(others[0], 'SENTINEL FAILOVER m')
    world.run(3000)
  }
  for (const host of [deployment.primaries[0], ...others]) host.losePower()
  late.boot()
  client.send('INCR k')
  world.run(9000)
  expect(client.replies.at(-1), 'the reply').toBe(':2')
})

test.each([1, 2])('the replica %i stands first, because of its priority', number => {
  const { deployment, servers, world } = hostDies([number, 'CONFIG SET replica-priority 99'])
  world.run(5000)
  expect(deployment.primaries).toEqual([servers[number]])
})

test('a replica with priority 0 does not stand by itself', () => {
  const { deployment, world } = hostDies(
    [1, 'CONFIG SET replica-priority 0'],
    [2, 'CONFIG SET replica-priority 0'],
  )
  world.run(10_000)
  expect(deployment.primaries.length, 'the number of primaries').toBe(0)
})

test('a drained replica stands only after one that returns late', () => {
  const it = Recorded.founded()
  const [a, b, c] = it.servers
  const sentinel = it.watch()
  expect(it.change(a, [entryOf(a), { ...entryOf(b), drained: true }, entryOf(c)])).toBe('+OK')
  it.world.run(500)
  for (const host of [sentinel, a]) host.losePower()
  c.pause(10_000)
  expect(it.leader()).toBe(c)
})

test('the replicas hear at once that down-after is raised', () => {
  const { deployment, servers, world } = start()
  world.run(20_000)
  for (const sentinel of deployment.sentinels)
    deployment.command(sentinel, 'SENTINEL SET m down-after-milliseconds 600000')
  world.run(200)
  servers[0].losePower()
  world.run(5000)
  expect(deployment.primaries).toEqual([])
})

test('sentinels that can act decide alone', () => {
  const { deployment, failOver, world } = start()
  failOver()
  world.run(5000)
  expect(deployment.primaries.length).toBe(1)
  expect(world.trace.filter(line => /stands by itself|follow-leader/.test(line))).toEqual([])
})

test('no replica stands while most members hear the leader, or without a majority', () => {
  const { deployment, servers, world } = start()
  const [a, b, c] = servers
  for (const sentinel of deployment.sentinels.slice(1)) sentinel.losePower()
  world.network.cut(a.host, b.host)
  world.run(5000)
  a.losePower()
  c.losePower()
  world.run(5000)
  expect(world.trace.filter(line => line.includes('stands by itself'))).toEqual([])
})

test('without sentinels, the operator chooses the next primary', () => {
  const it = new Trio()
  it.servers[0].losePower()
  it.world.run(60_000)
  expect(it.servers.slice(1).map(server => it.info(server, 'state'))).toEqual(['follower', 'follower'])
})
