/* Two sites with one name and the same passwords stay apart. */
import { expect, test } from 'vitest'
import { Machine } from '../world/machine.ts'
import { Site } from './site.ts'

/** The second site's first server follows the first site, which has had a failover, and so a higher epoch. */
function copied(mode: string, id: string, listsSentinels = true): [Site, Site] {
  const first = new Site(mode).start()
  first.found(first.entries([1, 2, 3]).filter(({ kind }) => listsSentinels || kind !== 'sentinel'))
  first.ask(first.sentinels[1], 'SENTINEL FAILOVER m TO 10.0.1.2 6379')
  const second = new Site('no', id, first).start()
  for (const n of [1, 2, 3]) second.ask(second.sentinels[n], 'SENTINEL DEBUG info-period 10000')
  first.ask(first.proxies[1], 'SET old 1')
  second.ask(second.servers[1], 'REPLICAOF 10.0.1.2 6379')
  first.world.run(4000)
  return [first, second]
}

test.each([
  ['another ID', 'receipt', 'two', true],
  ['another ID, and no listed sentinels', 'no', 'two', false],
  ['the same ID', 'no', 'one', true],
])('a promoted copy keeps its writes when the first site returns: %s', (_, mode, id, listsSentinels) => {
  const [first, second] = copied(mode, id, listsSentinels)
  expect(second.known(1, 'SENTINELS'), 'the peers').toBe('2,3')
  expect(second.master(1).strangers?.split(',').sort(), 'the strangers').toEqual(
    [1, 2, 3].map(n => `10.0.2.${n}:26379`),
  )
  for (const each of [1, 2, 3].flatMap(n => first.host(n))) each.kill()
  second.ask(second.servers[1], 'REPLICAOF NO ONE')
  expect(second.ask(second.proxies[1], 'SET new 1')).toBe('OK')
  first.boot(1, 2, 3)
  first.world.run(6000)
  expect(second.ask(second.proxies[1], 'MGET old new'), 'the copy').toEqual(['1', '1'])
  expect(first.ask(first.proxies[1], 'MGET old new')).toEqual(['1', null])
  expect([first, second].map(site => site.known(1, 'SENTINELS'))).toEqual(['2,3', '2,3'])
  expect(first.known(1, 'REPLICAS')).toMatch(/^\d,\d$/)
})

test('a copy that shuts down does not have its original fail over', () => {
  const [first, second] = copied('no', 'two')
  for (const n of [1, 2, 3]) second.sentinels[n].kill()
  second.ask(second.servers[1], 'REPLICAOF NO ONE')
  first.world.run(1500)
  second.servers[1].signal('SIGTERM')
  first.world.run(2000)
  expect(first.master(1)['config-epoch'], 'the epoch').toBe('1')
})

test.each([1, 2])(
  'another founding with the same ID is left alone, even if listed (generation %i)',
  generation => {
    const first = new Site('no').start().found()
    const second = new Site('no', 'one', first).start().found(undefined, generation)
    for (const drained of [true, false]) second.mark([second.proxies[1]], { drained })
    first.change(all => [...all, { kind: 'server', host: '10.1.1.1', port: 6379, role: 'learner' }])
    first.world.run(4000)
    expect(second.master(1)).toMatchObject({ 'role-reported': 'master', 'config-epoch': '0' })
    expect(second.master(1)['unlisted-sentinels']).toMatch('10.0.2.1:26379')
    expect(first.master(1)).toMatchObject({ strangers: '10.1.1.1:6379', 'num-other-sentinels': '2' })
  },
)

test.each(['receipt', 'no'])(
  "a stranger at the primary's address is replaced, and left alone (quorum-writes %s)",
  mode => {
    const site = new Site(mode).start().found()
    const other = new Site('no', 'two', site).start().found()
    site.ask(site.proxies[2], 'SET k ours')
    other.ask(other.proxies[2], 'SET k theirs')
    other.servers[1].kill()
    other.lose(2, 3)
    // Their hosts refuse connections, so the stranger does not wait for them, and serves before the failover.
    for (const n of [2, 3]) site.world.network.plugIn(other.servers[n].host)
    site.servers[1].kill()
    const stranger = Object.assign(new Machine(site.world, '10.0.1.1', ''), { disk: other.servers[1].disk })
    stranger.boot()
    expect(site.ask(site.proxies[2], 'GET k'), 'the read').toBe('ours')
    site.world.run(4000)
    expect(site.master(2).strangers).toBe('10.0.1.1:6379')
    expect(site.known(2, 'REPLICAS')).toMatch(/^[23]$/)
    expect(site.ask(stranger, 'GET k'), 'the stranger').toBe('theirs')
  },
)
