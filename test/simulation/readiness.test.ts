/* A server that has loaded its data is ready only when it can serve, and elections prefer one that is. */
import { describe, expect, test } from 'vitest'
import { Subject } from '../../server/info/subject.ts'
import { readinessOf, servingOf } from '../../shared/health/checkup.ts'
import { parseInfo } from '../../shared/health/fields.ts'
import { ofProcess } from '../../shared/health/process.ts'
import { Args } from '../../shared/resp/args.ts'
import { formed } from './cluster/formed.ts'
import { Trio } from './quorum/trio.ts'
import { Appliance } from './scenarios/appliance.ts'
import { VirtualClient } from './world/client.ts'
import { PROCESS } from './world/host.ts'
import type { Machine } from './world/machine.ts'
import type { World } from './world/world.ts'

function seen({ node }: Machine) {
  const { checkup } = new Subject(node.engine.ctx)
  const codes = checkup.findings.map(({ code }) => code).join()
  return { codes, ready: readinessOf(checkup).ready, serving: servingOf(checkup).ready }
}

const WELL = { codes: '', ready: true, serving: true }

/** Indexing takes no virtual time, so it is denied its slices. */
function starveIndexes({ search }: Machine['node']): void {
  search.indexes.slice = () => false
}

function restartIndexing(world: World, server: Machine): void {
  server.kill()
  server.onCreate = starveIndexes
  server.boot()
  world.runUntil(() => server.isReady && seen(server).codes === 'indexing')
  world.run(1200)
}

describe.each(['no', 'receipt'])('with quorum-writes %s', mode => {
  const directives = ['appendonly yes', `quorum-writes ${mode}`]
  const newcomer = mode === 'no' ? '' : ',not-admitted'

  test('a replica is not ready before it has what it had missed', () => {
    const it = new Trio(`quorum-writes ${mode}`)
    const [a, b] = it.servers
    b.signal('SIGTERM')
    it.world.runUntil(() => b.exitCode !== null)
    for (let n = 0; n < 50; n++) it.ask(a, `SET ${n} ${'x'.repeat(4000)}`)
    it.world.network.slowLinks.set(a.host, { bytesPerMs: 500, busyUntil: 0 })
    b.boot()
    it.world.runUntil(() => b.node.replication.linkUp())
    expect(seen(b)).toEqual({ codes: 'catching-up', ready: false, serving: false })
    it.world.runUntil(() => seen(b).ready || seen(b).serving)
    expect([seen(b), b.node.server.keyspace.keys()]).toEqual([WELL, 50])
  })

  test.each([0, 50])('nor after a long full sync, during which %i keys were written', count => {
    const it = new Trio(`quorum-writes ${mode}`)
    const [a] = it.servers
    for (let n = 0; n < 20; n++) it.ask(a, `SET old${n} x`)
    it.ask(a, 'CONFIG SET rdb-key-save-delay 100000')
    const d = it.add('appendonly no')
    it.world.run(500)
    for (let n = 0; n < count; n++) it.ask(a, `SET ${n} x`)
    // It catches up within a round trip.
    for (let n = 0; n < 250_000 && !d.node.replication.linkUp(); n++) it.world.run(0.02)
    expect(seen(d)).toEqual({ codes: `catching-up${newcomer}`, ready: false, serving: false })
    it.world.runUntil(() => seen(d).ready || seen(d).serving, 1500)
    expect([seen(d), d.node.server.keyspace.keys()]).toEqual([WELL, 20 + count])
  })

  test('nor before the data of a full sync is on its disk', () => {
    const it = new Trio(`quorum-writes ${mode}`)
    it.ask(it.servers[0], 'SET k v')
    const d = it.add()
    d.disk.syncMs = 200
    it.world.runUntil(() => d.node.replication.linkUp())
    expect(seen(d)).toEqual({ codes: `aof-incomplete${newcomer}`, ready: false, serving: false })
    it.world.runUntil(() => seen(d).ready || seen(d).serving)
    expect(seen(d)).toEqual(WELL)
    it.isolate(d)
    d.kill()
    d.boot()
    it.world.runUntil(() => d.isReady)
    expect(d.node.server.keyspace.keys()).toBe(1)
  })

  test('an index is waited for after a load, and not after FT.CREATE or SWAPDB', () => {
    const it = new Trio(`quorum-writes ${mode}`)
    const [a, b] = it.servers
    for (const { node } of it.servers) starveIndexes(node)
    for (const line of ['HSET k t x', 'FT.CREATE i SCHEMA t TAG', 'SWAPDB 0 1']) {
      it.ask(a, line)
      it.world.run(200)
      expect(it.servers.map(seen)).toEqual([WELL, WELL, WELL])
    }
    restartIndexing(it.world, b)
    expect(seen(b)).toEqual({ codes: 'indexing', ready: false, serving: false })
    expect(it.ask(b, 'INFO')).toMatch(/health_ready:0\r\nhealth_ready_to_lead:0/)
    it.ask(b, 'FT.SEARCH i *')
    expect(seen(b)).toEqual(WELL)
  })

  function withSentinels() {
    const setup = { servers: 3, sentinels: 3, downAfterMs: 1000, directives, lastNeverPromoted: false }
    const appliance = new Appliance(1, setup)
    for (const host of appliance.hosts) appliance.bootIn(host, 0)
    return { world: appliance.world, servers: appliance.servers, key: 'k' }
  }

  function inCluster() {
    const { world, a, ofA, secondOfA, key } = formed({ servers: 9, directives })
    return { world, servers: [a, ofA, secondOfA], key }
  }

  describe.each([
    ['sentinels', withSentinels],
    ['a cluster', inCluster],
  ])('%s', (_, stage) => {
    /** Returns the number of the server that takes over from server 0. */
    function elected(indexing: number[], lagging: number | null = null): number {
      const { world, servers, key } = stage()
      const [primary] = servers
      world.run(3000)
      const client = new VirtualClient(world, primary.host)
      expect(client.ask('FT.CREATE i SCHEMA t TAG')).toBe('+OK')
      for (const n of indexing) restartIndexing(world, servers[n])
      if (lagging !== null) servers[lagging].node.server.store.put('masterauth', ['wrong'])
      if (lagging !== null) new VirtualClient(world, servers[lagging].host).ask('CLIENT KILL TYPE master')
      expect(client.ask(`SET ${key} last`)).toBe('+OK')
      world.run(20)
      primary.kill()
      if (lagging !== null) servers[lagging].node.server.store.put('masterauth', [''])
      const leads = (server: Machine) => server !== primary && !server.node.replication.isReplica()
      world.runUntil(() => servers.some(leads), 500)
      world.run(500)
      expect(new VirtualClient(world, servers.find(leads)!.host).ask(`GET ${key}`)).toBe('$4\r\nlast')
      return servers.findIndex(leads)
    }

    test('the replica that is ready is elected', { tags: 'release' }, () => {
      expect([elected([1]), elected([2])]).toEqual([2, 1])
    })

    test.each([1, 2])('replica %i is passed over if its data differs', odd => {
      const { world, servers, key } = stage()
      world.run(3000)
      const { engine, replication } = servers[odd].node
      engine.execute(replication.link.client, Args.ofList(['SET', key, 'wrong']))
      servers[0].node.verifier.checks.ask()
      world.run(1200)
      expect(seen(servers[odd])).toEqual({ ...WELL, codes: 'data-differs' })
      servers[0].kill()
      const leader = () => [1, 2].find(n => !servers[n].node.replication.isReplica())
      world.runUntil(() => leader() !== undefined)
      expect(leader()).toBe(3 - odd)
    })

    test('if none is ready, one is elected as soon', { tags: 'release' }, () => {
      expect(elected([1, 2])).toBeGreaterThan(0)
    })

    test('one with less data is preferred only if it can fetch the rest', { tags: 'release' }, () => {
      expect(elected([1], 2)).toBe(mode === 'no' ? 1 : 2)
    })
  })
})

describe('a replica that refuses reads until a leader admits it', () => {
  test('is not ready, and gets no clients while there is a leader', () => {
    const it = new Trio()
    const [a] = it.servers
    const d = it.add('replica-announce-port 6400')
    it.world.run(3000)
    expect(it.ask(d, 'GET k')).toMatch(/^-NOREPLICAS/)
    expect(seen(d)).toEqual({ codes: 'not-admitted', ready: false, serving: false })
    const answer = parseInfo(it.ask(d, 'INFO health'))
    expect([...ofProcess({ where: 'd', answer }, false)]).toMatchObject([{ code: 'not-admitted' }])
    it.ask(d, 'CONFIG SET replica-announce-port 0')
    it.ask(d, 'CLIENT KILL TYPE master')
    it.list()
    it.until(a, 'members_online', '4')
    expect([seen(d), it.ask(d, 'GET k')]).toEqual([WELL, '$-1'])
  })

  test('does not halt a rolling update while there is none', () => {
    const it = new Trio('')
    const [a, b, c] = it.servers
    it.record()
    c.kill()
    for (const server of [b, a]) {
      server.kill()
      server.disk.install(
        PROCESS.configFile,
        `${server.configText}\nquorum-writes receipt\nreplica-serve-stale-data no\n`,
      )
      server.boot()
    }
    it.world.run(3000)
    expect(it.ask(b, 'GET k')).toMatch(/^-NOREPLICAS/)
    expect(seen(b)).toEqual({ codes: 'not-admitted', ready: false, serving: true })
    c.boot()
    it.until(a, 'state', 'leader')
    it.world.run(500)
    expect(seen(b)).toEqual(WELL)
  })
})

test.each([
  ['no', 'quorum-writes receipt'],
  ['optional', 'replica-announce-port 6400'],
])('a replica that serves reads outside a sync set is ready: quorum-writes %s', (mode, own) => {
  const it = new Trio(`quorum-writes ${mode}`)
  const d = it.add(own)
  it.world.run(3000)
  expect([seen(d), it.ask(d, 'GET k')]).toEqual([{ ...WELL, codes: 'sync-set-pending' }, '$-1'])
})
