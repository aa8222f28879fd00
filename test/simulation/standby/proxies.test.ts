/* The proxies of two sites. */
import { expect, test } from 'vitest'
import { VirtualClient } from '../world/client.ts'
import { ProxyMachine } from '../world/proxy-machine.ts'
import { ALL, watched } from './watched.ts'

test('connections go through switches and failovers, and each request runs once', () => {
  const { east, west, world } = watched()
  const sites = [east, west]
  const writers = sites.map(site => site.connect())
  const listeners = sites.map(site => site.connect('SUBSCRIBE c'))
  const queued = sites.map(site => site.connect('MULTI', 'INCR t'))
  const blocked = sites.map(site => site.connect())
  for (const client of blocked) client.send('BLPOP jobs 0')
  let [rounds, longestMs] = [0, 0]
  const work = (ms: number) => {
    for (let at = 0; at < ms; at += 20, rounds++) {
      for (const [i, client] of writers.entries()) client.send(`INCR n${i}`)
      publisher.send(`PUBLISH c ${rounds}`)
      if (at === 100) begin()
      world.run(20)
      longestMs = Math.max(longestMs, ...writers.map(({ replies }) => 20 * (rounds - replies.length)))
    }
  }
  const publisher = west.connect()
  let begin = () => east.order('SWITCH')
  work(600)
  begin = () => west.order('SWITCH')
  work(600)
  expect(longestMs, 'the pause, in virtual time').toBeLessThan(300)
  begin = () => east.leader.kill()
  work(300)
  world.run(1200)
  const counts = Array.from({ length: rounds }, (_, n) => n)
  for (const { replies } of writers) expect(replies).toEqual(counts.map(n => `:${n + 1}`))
  for (const { replies } of listeners)
    expect(replies.map(each => Number(each.split('\n').at(-1)))).toEqual(counts)
  expect(queued.map(client => client.ask('EXEC'))).toEqual(['*1\r\n:1', '*1\r\n:2'])
  west.connect('RPUSH jobs a b')
  world.run(50)
  expect(blocked.map(({ replies }) => replies.join().at(-1)).sort()).toEqual(['a', 'b'])
})

test('a lost reply is recovered in the other site, and a scan misses no key', { tags: 'long' }, () => {
  const { east, west, world } = watched()
  const keys = Array.from({ length: 200 }, (_, n) => `k${n}`)
  const scanner = west.connect(`MSET ${keys.map(key => `${key} 1`).join(' ')}`)
  const pages = [scanner.ask('SCAN 0 COUNT 60')]
  const writer = east.connect()
  world.network.cut(east.leader.host, east.proxies[1].host)
  writer.send('INCR n')
  world.run(30)
  east.order('SWITCH')
  world.run(1000)
  expect([writer.replies.shift(), writer.ask('INCR n')]).toEqual([':1', ':2'])
  const cursor = () => pages.at(-1).split('\r\n')[2]
  while (cursor() !== '0' && pages.length < 50) pages.push(scanner.ask(`SCAN ${cursor()} COUNT 60`))
  expect(new Set(pages.join().match(/k\d+/g))).toEqual(new Set(keys))
})

test.each(['receipt', 'optional'])(
  'a forced promotion closes whoever may have lost something (%s)',
  { tags: 'long' },
  mode => {
    const { east, west, world, sever } = watched(mode)
    sever(east.servers, west.servers)
    const clients = [east, west].flatMap(site => [
      site.connect('SUBSCRIBE c'),
      site.connect('INCR n'),
      site.connect('CLIENT QUORUM ON', 'INCR n'),
      site.connect('CLIENT QUORUM OFF', 'INCR n'),
      site.connect('INCR n', 'CLIENT QUORUM OFF'),
    ])
    east.leader.kill()
    world.run(2000)
    const doubtful = west.connect()
    expect(clients.slice(1, 5).some(({ isClosed }) => isClosed)).toBe(false)
    world.network.cut(east.leader.host, west.proxies[1].host)
    doubtful.send('INCR n')
    west.order('PROMOTE')
    world.run(1500)
    expect(
      [...clients, doubtful].findIndex(({ isClosed }) => !isClosed),
      'the first that is open',
    ).toBe(-1)
    expect([east, west].map(site => site.connect().ask('INCR n'))).toEqual([':1', ':2'])
  },
)

test('a proxy never goes back to an earlier site epoch', { tags: 'long' }, () => {
  const { east, west, world, sever } = watched()
  sever([...east.servers, ...east.sentinels].filter(Boolean), west.hosts)
  west.order('PROMOTE')
  world.run(1500)
  const { host } = west.leader
  // West's sentinels now say that they are no longer paired, and east's know of nothing.
  west.ask(west.leader, 'SITE DETACH')
  world.run(2500)
  west.lose(...ALL)
  world.run(4500)
  expect(east.proxies[1].node.backend.shard.primary.host, "the proxy's primary").toBe(host)
})

test('a proxy forgets a site epoch that all sentinels of both sites have lost', { tags: 'long' }, () => {
  const { east, west, world, sever } = watched()
  const { node } = east.proxies[1]
  sever([...east.servers, ...east.sentinels].filter(Boolean), west.hosts)
  west.order('PROMOTE')
  west.until(() => node.backend.shard.primary.host === west.leader?.host)
  west.lose(...ALL)
  world.network.heal()
  for (const n of ALL) west.install(n, ALL)
  world.run(8000)
  expect(node.backend.shard.primary.host, "the proxy's primary").toBe(east.leader.host)
})

test('a proxy finds the other site when its own is dead, also at its start', { tags: 'long' }, () => {
  const { east, west, world } = watched()
  const both = [...east.sentinels, ...west.sentinels].filter(Boolean)
  const [early, late] = ['', 'deployment-id east'].map(
    (config, n) => new ProxyMachine(world, `10.2.3.${n + 1}`, both, config),
  )
  early.boot()
  east.until(() => early.node.backend.shard.primary !== null)
  const [, running, restarted] = east.proxies
  for (const host of east.hosts) if (host !== running) host.losePower()
  west.order('PROMOTE')
  restarted.neighbour = east.sentinels[2]
  for (const proxy of [restarted, late]) proxy.boot()
  world.run(1500)
  expect([running, restarted, early, late].map(proxy => east.ask(proxy, 'INCR n'))).toEqual([1, 2, 3, 4])
})

test("a proxy that cannot reach the active site's sentinels goes by its own", { tags: 'long' }, () => {
  const { east, west, sever } = watched()
  const client = west.connect('INCR n')
  sever(west.proxies, east.sentinels)
  east.leader.kill()
  expect(client.ask('INCR n')).toBe(':2')
})

test('a proxy follows only a site that is paired with its own', { tags: 'long' }, () => {
  const { east, west, world } = watched()
  for (const sentinel of east.sentinels.flat()) sentinel.kill()
  east.ask(east.leader, 'SITE DETACH')
  west.until(() => west.master(1)['site-role'] === 'detached')
  expect(west.named).toBe('none')
  west.order('PROMOTE')
  world.run(1500)
  expect(east.proxies[1].node.backend.shard.primary.host, "the proxy's primary").toBe('10.0.1.1')
  expect([east, west].map(site => site.connect().ask('INCR n'))).toEqual([':1', ':1'])
})

test('clients wait while a site is sealed for longer than quorum-timeout', { tags: 'long' }, () => {
  const { east, west, world } = watched()
  east.ask(east.leader, 'CONFIG SET quorum-timeout 600')
  const [writer, listener] = [east.connect(), east.connect('SUBSCRIBE c')]
  for (const server of west.servers.flat()) server.pause(1500)
  east.order('SWITCH')
  expect(writer.ask('PUBLISH c hello')).toBe(':1')
  world.run(100)
  expect(listener.replies.join()).toMatch(/hello$/)
})

test('a proxy of a detached site turns clients away', { tags: 'long' }, () => {
  const { east, west, world } = watched()
  const { host, node } = west.proxies[1]
  for (const server of west.servers.flat()) server.kill()
  east.ask(east.leader, 'SITE DETACH')
  world.run(2500)
  expect(`${node.unreadiness}`, 'the readiness').toContain('was detached')
  expect(new VirtualClient(world, host).ask('PING')).toMatch(/^-MASTERDOWN .*was detached/)
  east.ask(east.leader, `SITE JOIN ${JSON.stringify(west.servers[1].node.deployment.record)}`)
  west.until(() => node.unreadiness === null)
  expect(west.connect().ask('INCR n')).toBe(':1')
})

test("a standby's proxy is not ready while the active site has no primary for long", { tags: 'long' }, () => {
  const { east, west, world } = watched()
  const proxy = new ProxyMachine(world, '10.2.3.1', west.sentinels.flat(), 'hold-timeout 1000')
  proxy.boot()
  west.until(() => proxy.node.unreadiness === null)
  east.lose(...ALL)
  world.run(7000)
  expect(`${proxy.node.unreadiness}`, 'the readiness').toContain('out of reach')
  west.order('PROMOTE')
  west.until(() => proxy.node.unreadiness === null)
})

test("lost writes of different clients are apart in the file, and each client's transaction is whole", {
  tags: 'release',
}, () => {
  const { east, sever, west, world } = watched()
  const { leader } = east
  const clients = [1, 2, 3, 4].map(() => east.connect('SET k 1'))
  world.run(100)
  sever(east.hosts, west.hosts)
  const script = `EVAL redis.call('INCR','a')redis.call('INCR','b') 0`
  for (const line of ['MULTI', 'INCR e', 'INCR f']) clients[3].ask(line)
  for (const [at, line] of [script, 'INCR c', 'INCR d', 'EXEC'].entries()) clients[at].send(line)
  world.run(100)
  west.order('PROMOTE')
  west.until(() => west.leader !== undefined)
  world.network.heal()
  const path = () => /site_lost_writes:\/(\S+)/.exec(east.ask(leader, 'INFO replication'))?.[1]
  east.until(() => path() !== undefined)
  const text = leader.disk
    .text(path())
    .replace(/[$*]\d+\r\n|INCR\r\n|\r/g, '')
    .replaceAll('\n', ' ')
  expect(text).toContain('MULTI a b EXEC')
  expect(text.replace(/MULTI (a b|e f) EXEC/g, '')).not.toMatch(/MULTI| e f/)
})
