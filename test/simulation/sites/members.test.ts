/* Sentinels go by the record while hosts come and go. */
import { describe, expect, test } from 'vitest'
import { Machine } from '../world/machine.ts'
import { SentinelMachine } from '../world/sentinel-machine.ts'
import { Site } from './site.ts'

/** The primary's host dies, and a write through another host's proxy succeeds. */
function expectFailover(site: Site): void {
  site.lose(site.primary)
  site.world.run(4000)
  expect(site.primary, 'the next primary').toBeGreaterThan(0)
  expect(site.ask(site.proxies[site.primary], 'SET after 1')).toBe('OK')
}

function scenarios(mode: string): void {
  test(`a replaced sentinel no longer counts, also after a restart and a reset (${mode})`, () => {
    const site = new Site(mode).start().found()
    site.replace(3, 4)
    site.ask(site.sentinels[4], 'SENTINEL RESET m')
    site.sentinels[2].kill()
    site.sentinels[2].boot()
    expect(JSON.parse(site.ask(site.sentinels[2], 'SENTINEL DEPLOYMENT m')).version).toBe(4)
    site.world.run(500)
    expect(
      [1, 2, 4].map(n => site.known(n, 'SENTINELS')),
      'the peers',
    ).toEqual(['2,4', '1,4', '1,2'])
    expect(site.known(2, 'REPLICAS')).toBe('2,4')
    expectFailover(site)
  })

  test(`a second, empty primary gets no client, and joins once it is listed (${mode})`, () => {
    const site = new Site(mode).start().found()
    site.ask(site.proxies[1], 'SET k v')
    site.install(4, [4, 2, 3])
    for (const n of [2, 3]) site.world.network.cut(site.proxies[4].host, site.sentinels[n].host)
    site.world.run(2000)
    expect(site.proxies[4].node.backend.shard.primary, "the proxy's primary").toBeNull()
    site.world.network.heal()
    expect(site.ask(site.proxies[4], 'GET k')).toBe('v')
    site.add(4)
    expect(site.master(4), 'the new sentinel').toMatchObject({ ip: '10.0.1.1', 'config-epoch': '0' })
    expect(site.ask(site.servers[4], 'GET k')).toBe('v')
  })

  test(`a wiped host takes its seats again, and is not the primary (${mode})`, () => {
    const site = new Site(mode).start().found()
    site.ask(site.proxies[1], 'SET k v')
    site.world.run(50)
    for (const each of site.host(1)) each.kill()
    site.install(1, [1, 2, 3])
    expect(site.ask(site.proxies[2], 'GET k'), 'the read').toBe('v')
    site.world.run(5000)
    expect(
      site
        .rows(2, 'SENTINELS')
        .map(({ runid }) => runid)
        .sort(),
    ).toEqual([1, 3].map(n => site.sentinels[n].myid).sort())
    expectFailover(site)
  })

  test(`a sentinel that has missed the replacement of all others catches up (${mode})`, () => {
    const site = new Site(mode).start().found()
    site.sentinels[3].kill()
    for (const n of [4, 5]) {
      site.install(n, [1, 2, 3])
      site.add(n)
    }
    site.mark([site.servers[2], site.servers[3]], { role: 'learner' })
    site.lose(1)
    for (const n of [1, 2]) site.remove(n)
    site.lose(2)
    site.servers[3].kill()
    site.sentinels[3].boot()
    site.world.run(4000)
    expect(site.known(3, 'SENTINELS'), 'the peers').toBe('4,5')
    expect(site.master(3)).toMatchObject({ ip: site.servers[site.primary].host, quorum: '2' })
  })

  test(`removed hosts that return with their old files, a majority of old, change nothing (${mode})`, () => {
    const site = new Site(mode).start().found()
    const files = [1, 2].map(n => site.sentinels[n].file)
    site.ask(site.servers[3], 'CONFIG SET replica-priority 200')
    site.replace(1, 4)
    site.replace(2, 5)
    site.ask(site.proxies[3], 'SET k v')
    const { ip, 'config-epoch': epoch } = site.master(3)
    for (const n of [1, 2]) site.sentinels[n].replaceDisk(files[n - 1])
    // Only a replica can tell them.
    for (const n of [1, 2])
      for (const to of [4, 5]) site.world.network.cut(site.sentinels[n].host, site.servers[to].host)
    site.boot(1, 2)
    site.world.run(6000)
    expect(
      [1, 2].map(n => site.master(n).unlisted),
      'the removed sentinels',
    ).toEqual(['1', '1'])
    expect(site.master(3)).toMatchObject({
      ip,
      'config-epoch': epoch,
      'num-other-sentinels': '2',
    })
    expect(site.ask(site.sentinels[1], 'SENTINEL FAILOVER m').error).toMatch('no member')
    const candidacy = `SENTINEL IS-MASTER-DOWN-BY-ADDR ${ip} 6379 99 ${site.sentinels[1].myid}`
    expect(site.ask(site.sentinels[3], candidacy), 'the vote').toEqual([0, '*', 0])
    expect(site.ask(site.proxies[1], 'GET k')).toBe('v')
    site.world.network.heal()
    site.world.run(4000)
    expect(site.master(1).ip).toBe(ip)
  })

  test(`learners and unlisted replicas only follow, and a drained voter is the last resort (${mode})`, {
    tags: 'release',
  }, () => {
    const site = new Site(mode).start().found()
    const { servers, sentinels, world } = site
    for (const n of [4, 5]) site.install(n, [1, 2, 3])
    site.change(all => [...all, { ...site.entries([4])[0], role: 'learner' }])
    for (const n of [2, 4, 5]) site.ask(servers[n], `CONFIG SET replica-priority ${10 - n}`)
    site.mark([servers[1], servers[2]], { drained: true })
    expect(site.ask(sentinels[1], 'SENTINEL FAILOVER m TO 10.0.1.4 6379').error, 'the refusal').toMatch(
      'NOGOODSLAVE',
    )
    servers[1].signal('SIGTERM')
    world.run(2000)
    expect(servers[1].log.join(), 'the handover').toMatch('Handed over to 10.0.1.3')
    servers[1].boot()
    world.run(3000)
    servers[3].kill()
    world.run(3000)
    expect(site.primary).toBe(2)
    expect(site.ask(servers[2], 'ROLE')[2]).toHaveLength(3)
    // With a sync set, it would return to the leader by itself.
    if (mode !== 'no') return
    site.ask(servers[5], 'REPLICAOF NO ONE')
    world.run(3000)
    expect(site.known(1, 'REPLICAS')).toBe('1,3,4')
    expect(site.ask(servers[5], 'ROLE')[0]).toBe('master')
  })

  test(`a record with only old addresses strands nobody (${mode})`, () => {
    const site = new Site(mode).start().found()
    const { servers, sentinels, world } = site
    for (const n of [1, 2, 3]) for (const each of site.host(n)) each.kill()
    for (const n of [1, 2, 3]) {
      const { disk, bootId } = servers[n]
      servers[n] = Object.assign(new Machine(world, `10.0.5.${n}`, ''), { disk, bootId })
      // Each has the former address of another.
      sentinels[n] = new SentinelMachine(world, `10.0.2.${n + 1}`, sentinels[n].file)
      site.boot(n)
    }
    world.run(1000)
    for (const n of [2, 3]) site.ask(servers[n], 'REPLICAOF 10.0.5.1 6379')
    site.ask(servers[1], 'CONFIG SET replica-announce-ip 10.0.5.1')
    site.ask(servers[1], 'REPLICAOF NO ONE')
    for (const n of [1, 2, 3]) site.ask(sentinels[n], 'SENTINEL RELOCATE m 10.0.5.1 6379 FORGET')
    world.run(5000)
    expect([1, 2, 3].map(n => site.known(n, 'SENTINELS'))).toEqual(['3,4', '2,4', '2,3'])
    expect(
      site
        .rows(2, 'REPLICAS')
        .map(({ ip }) => ip)
        .sort(),
    ).toEqual(['10.0.5.2', '10.0.5.3'])
    expectFailover(site)
  })
}

describe('without quorum writes', () => scenarios('no'))
describe('with quorum writes', { tags: 'long' }, () => scenarios('receipt'))

test('a founder is not down because its replicas report the sync set before it does', () => {
  const site = new Site().start()
  const { servers, sentinels, world } = site
  site.ask(sentinels[1], 'SENTINEL SET m down-after-milliseconds 5000')
  sentinels[1].state.periods.info = 25
  world.network.cut(servers[1].host, sentinels[1].host)
  world.onNote.add((who, text) => {
    if (who === servers[2].host && text.startsWith('Quorum: following')) servers[1].pause(150)
  })
  site.found()
  expect(sentinels[1].log.filter(line => line.startsWith('+sdown'))).toEqual([])
})

test('the quorum follows the size, whatever size a file was written for', { tags: 'release' }, () => {
  const site = new Site().start().found()
  site.ask(site.sentinels[2], 'SENTINEL SET m quorum 1')
  for (const n of [4, 5]) site.install(n, [1, 2, 3, 4, 5])
  for (const n of [4, 5]) site.add(n)
  expect([1, 2, 5].map(n => site.master(n).quorum)).toEqual(['3', '1', '3'])
  for (const n of [3, 4]) site.remove(n)
  expect([1, 2, 5].map(n => site.master(n).quorum)).toEqual(['2', '1', '2'])
})

test('a change that a failover has lost is undone at the sentinels too', () => {
  const site = new Site('no').start().found()
  for (const n of [2, 3]) site.world.network.cut('10.0.1.1', site.servers[n].host)
  site.mark([site.proxies[2]], { drained: true })
  expect(site.proxies[2].node.unreadiness).toBe('drained')
  expectFailover(site)
  site.world.run(2000)
  expect(site.proxies[2].node.unreadiness).toBeNull()
})

test('sentinels without an ID, listed by address or not at all, work with the others', () => {
  for (const listsSentinels of [true, false]) {
    const site = new Site().start()
    site.found(
      site
        .entries([1, 2, 3])
        .flatMap(each =>
          each.kind !== 'sentinel' ? [each] : listsSentinels ? [{ ...each, id: undefined }] : [],
        ),
    )
    site.sentinels[3].kill()
    site.sentinels[3].replaceDisk(
      'sentinel monitor m 10.0.1.1 6379 2\nsentinel down-after-milliseconds m 500\n',
    )
    site.sentinels[3].boot()
    site.ask(site.sentinels[2], 'SENTINEL RESET m')
    site.world.run(2000)
    expect([2, 3].map(n => site.known(n, 'SENTINELS'))).toEqual(['1,3', '1,2'])
    expectFailover(site)
  }
})

test('sentinels with an ID fail over servers that have none yet', () => {
  const site = new Site('no', '').start()
  for (const n of [1, 2]) expect(site.ask(site.sentinels[n], 'SENTINEL SET m deployment-id one')).toBe('OK')
  site.world.run(15_000)
  site.lose(1)
  expect(site.ask(site.proxies[2], 'SET k v')).toBe('OK')
})
