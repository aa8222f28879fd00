/* The sentinels of two sites. */
import { expect, test } from 'vitest'
import { ALL, watched } from './watched.ts'

const alarms = ({ events }) =>
  events.filter(each => /^\+(odown|try-fail|fix-slave|convert|unlisted)/.test(each))

test('the sentinels of a standby name the active primary, also after a restart or a wipe', {
  tags: 'long',
}, () => {
  const { east, west, world } = watched()
  for (const n of ALL) west.sentinels[n].kill()
  west.sentinels[2].replaceDisk(west.blank)
  west.sentinels[3].replaceDisk(west.blank.replace('10.1.1.1', '10.0.1.1'))
  for (const n of ALL) west.sentinels[n].boot()
  world.run(3500)
  for (const n of ALL) {
    expect(west.master(n)).toMatchObject({
      ip: '10.0.1.1',
      flags: 'master',
      'site-role': 'standby',
      'site-epoch': '1',
    })
    expect(west.known(n, 'REPLICAS')).toBe('1,2,3')
    expect(west.rows(n, 'SENTINELS').map(({ flags }) => flags)).toEqual(['sentinel', 'sentinel'])
    expect(west.master(n).strangers ?? east.master(n).strangers, 'the strangers').toBeUndefined()
  }
  expect(east.known(1, 'REPLICAS')).toBe('2,3')
  expect(east.rows(1, 'PROXIES')).toHaveLength(3)
  expect(west.ask(west.sentinels[1], 'SENTINEL FAILOVER m').error).toMatch(
    /^NOGOODSLAVE This site is a standby/,
  )
  west.ask(west.sentinels[1], 'SENTINEL RESET m')
  east.servers[1].kill()
  east.until(() => west.named === east.leader?.host)
  expect(west.events).toContain(`+switch-master m 10.0.1.1 6379 ${east.leader.host} 6379`)
  expect(alarms(west)).toEqual([])
})

test('a passive site never fails over', () => {
  const { east, west, world } = watched()
  east.lose(...ALL)
  world.run(6000)
  expect(alarms(west), 'the alarms').toEqual([])
  expect(west.named).toBe('none')
  expect(west.master(1).flags).toMatch(/^s_down,master/)
})

test("a standby's sentinels follow its record", { tags: 'long' }, () => {
  const { east, west } = watched()
  const record = west.servers[1].node.deployment.record
  west.lose(3)
  west.install(4, [4, 4, 4])
  west.world.run(300)
  const members = west.entries([1, 2, 4])
  east.ask(east.leader, `SITE JOIN ${JSON.stringify({ ...record, version: record.version + 1, members })}`)
  west.until(() => [1, 2, 4].every(n => west.known(n, 'REPLICAS') === '1,2,4'))
  expect([west.known(1, 'SENTINELS'), west.known(4, 'SENTINELS'), west.named]).toEqual([
    '2,4',
    '1,2',
    '10.0.1.1',
  ])
})

test('a site that takes over has its leader named at once, and fails over as before', {
  tags: 'long',
}, () => {
  const { east, west, world } = watched()
  for (const [from, to] of [
    [east, west],
    [west, east],
  ]) {
    east.events.length = west.events.length = 0
    from.order('SWITCH')
    world.runUntil(() => to.leader !== undefined)
    const first = to.leader
    world.run(20)
    expect(to.named).toBe(first.host)
    world.run(1500)
    expect(from.named).toBe(first.host)
    expect([...alarms(east), ...alarms(west)]).toEqual([])
    first.kill()
    to.until(() => to.named === to.leader?.host && from.named === to.named)
    first.boot()
    world.run(2500)
  }
})

test.each([0, 2, 10])('the first leader dies after %i ms', { tags: 'long' }, ms => {
  const { east, west, world } = watched()
  east.order('SWITCH')
  world.runUntil(() => west.leader !== undefined)
  world.run(ms)
  west.leader.losePower()
  west.until(() => west.named === west.leader?.host && east.named === west.named)
  expect(east.connect().ask('INCR n')).toBe(':1')
})

test('a sealed site keeps its primary, and can replace it', { tags: 'long' }, () => {
  const { east, west, world } = watched()
  west.lose(...ALL)
  east.order('SWITCH')
  world.run(3000)
  expect(east.master(1)).toMatchObject({ flags: 'master', 'site-role': 'sealed' })
  expect(alarms(east)).toEqual([])
  east.leader.kill()
  east.until(() => east.named === east.leader?.host)
  east.order('PROMOTE')
  expect(east.connect().ask('INCR n')).toBe(':1')
})

test('a sentinel never goes back to an earlier site epoch', { tags: 'long' }, () => {
  const { east, west, world, sever } = watched()
  const [, stale, ...others] = east.servers
  for (const server of east.servers.flat()) server.kill()
  west.order('PROMOTE')
  for (const server of others) server.boot()
  east.until(() => east.named === west.leader?.host)
  expect(east.master(1)['site-role']).toBe('deposed')
  world.run(100)
  for (const host of [...others, east.sentinels[1]]) host.kill()
  sever(east.hosts, west.hosts)
  for (const host of [stale, east.sentinels[1]]) host.boot()
  world.run(3000)
  expect(east.named, 'the named primary').toBe('none')
})

test('a sentinel forgets a site epoch that all servers have lost', { tags: 'long' }, () => {
  const { east, west, world, sever } = watched()
  sever(east.hosts, west.hosts)
  west.order('PROMOTE')
  west.until(() => west.named === west.leader?.host)
  for (const server of west.servers.flat()) {
    server.losePower()
    server.replaceDisk('deployment-id west\nquorum-writes receipt\nappendonly yes\n')
  }
  world.network.heal()
  for (const server of west.servers.flat()) server.boot()
  world.run(8000)
  expect(west.named, 'the named primary').toBe(east.leader.host)
  expect(west.connect().ask('INCR n')).toBe(':1')
  east.order('SWITCH')
  west.until(() => west.named === west.leader?.host)
  expect(east.connect().ask('INCR n')).toBe(':2')
})

test('a hello of an earlier site epoch changes nothing', { tags: 'long' }, () => {
  const { east, west, world, sever } = watched()
  const away = east.sentinels[3]
  away.kill()
  away.replaceDisk(away.file.replace('config-epoch m 0', 'config-epoch m 5'))
  east.order('SWITCH')
  west.until(() => west.leader !== undefined)
  east.servers[1].kill()
  west.order('SWITCH')
  east.until(() => east.named === east.leader?.host)
  east.events.length = 0
  sever([away], east.servers)
  away.boot()
  world.run(1500)
  expect(
    east.events.filter(each => /^\+switch-master .* 10.0.1.1 6379$/.test(each)),
    'the switches',
  ).toEqual([])
  expect(east.named).toBe(east.leader.host)
})
