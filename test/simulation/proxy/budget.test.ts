/* Load on a full cache, with a budget of 1 MiB: it costs no key, and closes only who cannot wait. */
import { expect, test } from 'vitest'
import { request, VirtualClient } from '../world/client.ts'
import { start } from './start.ts'

const MIB = 2 ** 20
const bulk = (text: string) => `$${text.length}\r\n${text}`
const hot = (bytes: number) => `${'\0'.repeat(bytes - 1)}x`

function startCache(way: string, hotBytes: number, budget = '1mb', config = '', mode = 'receipt') {
  const it = start(mode, ['maxmemory-policy allkeys-lru', `client-buffer-budget ${budget}`], config)
  const { world, servers } = it
  const { node } = servers[0]
  const { server } = node
  const admin = new VirtualClient(world, servers[0].host)
  world.network.splitsPackets = false
  admin.ask('CONFIG SET repl-backlog-size 16384')
  admin.ask(`SETRANGE hot ${hotBytes - 1} x`)
  admin.ask('SET short 1')
  admin.ask(`CONFIG SET maxmemory ${server.countedMemory() + 200_000} force yes`)
  const scene = {
    ...it,
    admin,
    server,
    peak: 0,
    crowd: (length: number, ...lines: string[]) =>
      Array.from({ length }, () => {
        const client = new VirtualClient(world, way === 'at the primary' ? servers[0].host : it.proxy.host)
        for (const line of ['PING', ...lines]) client.ask(line)
        return client
      }),
    until(isDone: () => boolean) {
      world.runUntil(() => {
        server.buffers.refresh()
        scene.peak = Math.max(scene.peak, server.buffers.input + server.buffers.output)
        return isDone()
      })
    },
    /** The different lists of replies, when each client has so many. */
    repliesOf(clients: VirtualClient[], count: number) {
      scene.until(() => clients.every(({ isClosed, replies }) => isClosed || replies.length >= count))
      return [...new Set(clients.map(({ replies }) => replies.splice(0).join()))]
    },
    losses: () => ({ keys: server.keyspace.state.evicted, clients: server.stats.evictedClients }),
    named: () =>
      node.health.checkup(null, 0, []).findings.find(({ code }) => code === 'slow-clients')?.detail,
  }
  return scene
}

function expectOnly(lists: string[], replies: string[]): void {
  expect(lists.map(list => list === replies.join() || list.slice(0, 80))).toEqual([true])
}

for (const way of ['through the proxy', 'at the primary']) {
  test.each([
    ['pipelines', 30_000, Array(8).fill('GET hot')],
    ['GET', 200_000, ['GET hot']],
    ['GETEX', 200_000, ['GETEX hot EX 999']],
    ['scripts', 200_000, ["EVAL return(redis.call('GET','hot')) 0"]],
  ])(`a stampede of %s ${way} stays within the budget`, (_, bytes, lines) => {
    const it = startCache(way, bytes)
    const clients = it.crowd(40)
    for (const client of clients) for (const line of lines) client.send(line)
    expectOnly(it.repliesOf(clients, lines.length), Array(lines.length).fill(bulk(hot(bytes))))
    expect(it.losses()).toEqual({ keys: 0, clients: 0 })
    expect(it.peak).toBeLessThan(1.5 * MIB)
  })

  test(`readers of one value ${way} share it, each as it was at its request`, () => {
    const it = startCache(way, 1_000_000, '8mb')
    const [early, late] = [it.crowd(12), it.crowd(3)]
    for (const clients of [early, late]) {
      for (const client of clients) {
        client.socket.pause(true)
        client.send('GET hot')
      }
      it.world.run(300)
      it.admin.ask('SETRANGE hot 0 y')
    }
    for (const { socket } of [...early, ...late]) socket.pause(false)
    expectOnly(it.repliesOf(early, 1), [bulk(hot(1_000_000))])
    expectOnly(it.repliesOf(late, 1), [bulk(`y${hot(999_999)}`)])
    expect(it.server.clients.shares.bytes).toBe(0)
  })

  test.each([
    [3, 100_000],
    [100, 2000],
  ])(`a publisher ${way} waits for the subscribers of %i messages of %i bytes`, (length, bytes) => {
    const it = startCache(way, 1)
    const [subscribers, [publisher]] = [it.crowd(40, 'SUBSCRIBE news'), it.crowd(1)]
    const texts = Array.from({ length }, (_, i) => String(i).padEnd(bytes, '.'))
    publisher.write(texts.map(text => request(['PUBLISH', 'news', text])).join(''))
    const messages = texts.map(text => request(['message', 'news', text]).slice(0, -2))
    expectOnly(it.repliesOf(subscribers, length), messages)
    expect(it.peak).toBeLessThan(MIB)
  })

  test(`readers that are blocked on a stream ${way} get its entry in turns`, () => {
    const it = startCache(way, 1)
    const readers = it.crowd(60)
    for (const reader of readers) reader.send('XREAD BLOCK 0 STREAMS s $')
    it.world.run(10)
    it.admin.send(`XADD s 1 f ${'v'.repeat(50_000)}`)
    expectOnly(it.repliesOf(readers, 1), [it.ask('XREAD STREAMS s 0')!])
    expect(it.peak).toBeLessThan(MIB)
  })

  test(`a monitor ${way} that does not read is closed and named`, () => {
    const it = startCache(way, 1)
    const [monitor] = it.crowd(1, 'CLIENT SETNAME forgotten', 'MONITOR')
    monitor.socket.pause(true)
    for (let n = 0; n < 60; n++) it.admin.ask(`EXISTS ${'k'.repeat(40_000)}`)
    it.world.run(1500)
    expect(it.losses()).toEqual({ keys: 0, clients: 1 })
    expect(it.named()).toMatch(/forgotten in monitor.* was closed/)
  })

  test(`subscribers ${way} that do not read are closed before a flood exceeds the budget`, () => {
    const it = startCache(way, 1)
    const [[publisher], subscribers] = [it.crowd(1), it.crowd(3, 'SUBSCRIBE news')]
    for (const { socket } of subscribers) socket.pause(true)
    const flood = (length: number) => {
      publisher.write(request(['PUBLISH', 'news', 'm'.repeat(1000)]).repeat(length))
      it.repliesOf([publisher], length)
    }
    for (let n = 0; n < 200 && it.server.buffers.output < MIB / 4; n++) flood(20)
    it.world.run(300)
    for (let n = 0; n < 100; n++) flood(20)
    expect(it.losses()).toEqual({ keys: 0, clients: 3 })
    expect(it.peak / MIB).toBeLessThan(1.35)
  })

  test(`slow readers ${way} wait and are named, and others are served`, () => {
    const it = startCache(way, 20_000)
    const [other, ...slow] = it.crowd(6, 'CLIENT SETNAME app')
    for (const client of slow) {
      client.socket.pause(true)
      client.write('GET hot\r\n'.repeat(80))
    }
    it.world.run(7000)
    expect(other.ask('GET hot')).toBe(bulk(hot(20_000)))
    expect(it.named()).toMatch(/app in get.*2 more do not read/)
    for (const { socket } of slow) socket.pause(false)
    expectOnly(it.repliesOf(slow, 80), Array(80).fill(bulk(hot(20_000))))
    expect([it.losses(), it.named()]).toEqual([{ keys: 0, clients: 0 }, undefined])
  })

  test(`readers ${way} that have stopped make room for others, and never delay a short reply`, () => {
    const it = startCache(way, 1_000_000, '2mb')
    const [other, ...stopped] = it.crowd(5)
    for (const [i, client] of stopped.entries()) {
      client.socket.pause(true)
      client.write(`GETRANGE hot 0 -${i + 2}\r\n`.repeat(2))
    }
    it.world.run(500)
    expect([other.ask('GETRANGE short 0 -1'), it.losses().clients]).toEqual([bulk('1'), 0])
    expect(other.ask('GETRANGE hot 0 -1')).toHaveLength(1_000_010)
    expect(it.losses().clients).toBeGreaterThan(0)
  })

  test(`a client ${way} may write its whole pipeline before it reads`, () => {
    const it = startCache(way, 10_000, '8mb')
    const [client] = it.crowd(1)
    client.socket.pause(true)
    client.write(request(['MGET', 'hot', 'k'.repeat(1000)]).repeat(1200))
    it.until(() => client.socket.pending() === 0)
    client.socket.pause(false)
    expectOnly(it.repliesOf([client], 1200), Array(1200).fill(`*2\r\n${bulk(hot(10_000))}\r\n$-1`))
    expect(it.peak).toBeLessThan(5 * MIB)
  })

  test(`large requests ${way} are read a few at a time, past senders that have stopped`, () => {
    const it = startCache(way, 1, '16mb')
    const text = request(['EXISTS', 'k'.repeat(1_000_000)])
    for (const stopped of it.crowd(10)) stopped.write(text.slice(0, 100_000))
    const clients = it.crowd(30)
    for (const client of clients) client.write(text)
    expectOnly(it.repliesOf(clients, 1), [':0'])
    expect(it.peak).toBeLessThan(16 * MIB)
  })
}

test.each([
  ['auto', 'through the proxy', false],
  ['auto', 'at the primary', true],
  ['0', 'through the proxy', true],
])(
  'with the budget %s and clients that come %s, buffers evict keys: %s',
  { tags: 'release' },
  (budget, way, evicts) => {
    // A server with a `deployment-id`, which quorum writes need, has the budget from its start.
    const it = startCache(way, 200_000, budget, '', 'no')
    const [client] = it.crowd(1)
    client.write('GET hot\r\n'.repeat(10))
    it.repliesOf([client], 10)
    expect(it.losses().keys > 0).toBe(evicts)
  },
)

test('the requests that wait for room run although their client has left', () => {
  const it = startCache('through the proxy', 200_000)
  const [client] = it.crowd(1)
  client.write(`${'GET hot\r\n'.repeat(10)}INCR n\r\n`)
  client.socket.end(true)
  it.world.run(1000)
  expect([it.server.stats.throttledRequests > 0, it.admin.ask('GET n')]).toEqual([true, bulk('1')])
})

test.each([
  ['a crash', 5],
  ['a crash', 30],
  ['a handover', 10],
])('each write of a throttled crowd counts once through %s after %i ms', { tags: 'release' }, (fault, ms) => {
  const it = startCache('through the proxy', 80_000)
  it.admin.ask('CONFIG SET maxmemory 0')
  const clients = it.crowd(20)
  for (const [i, client] of clients.entries())
    client.write(`GET hot\r\nINCR n${i}\r\nGETEX hot EX 99\r\nGETRANGE hot -9000 -1\r\n`.repeat(4))
  it.world.run(ms)
  expect(it.server.stats.throttledRequests).toBeGreaterThan(0)
  if (fault === 'a crash') it.failOver()
  else it.admin.send('FAILOVER')
  const [whole, part] = [bulk(hot(80_000)), bulk(hot(9000))]
  expectOnly(
    it.repliesOf(clients, 16),
    [1, 2, 3, 4].flatMap(n => [whole, `:${n}`, whole, part]),
  )
  expect(it.proxy.node.stats.resumptions).toBeGreaterThanOrEqual(20)
})

test('a proxy over its budget closes clients that do not read', { tags: 'release' }, () => {
  const it = startCache('through the proxy', 500_000, 'auto', 'client-buffer-budget 1mb')
  const [other, ...stopped] = it.crowd(9)
  for (const client of stopped) {
    client.socket.pause(true)
    client.send('GET hot')
  }
  it.world.run(3500)
  expect([new Set(it.reasons()), other.ask('PING')]).toEqual([new Set(['slow-client']), '+PONG'])
  expect(it.proxy.node.budget.bytes).toBeLessThanOrEqual(MIB)
})

test('all servers free the replies of a proxy that has died', () => {
  const it = start()
  const kept = () => it.servers.map(({ node }) => node.server.sessionTable.parts.sessions.size)
  it.unheard(it.connect('SETRANGE k 50000 x'), 'GETDEL k')
  it.proxy.kill()
  it.world.network.heal()
  it.world.run(25_000)
  expect(kept()).toEqual([1, 1, 1])
  it.world.run(20_000)
  expect([kept(), it.servers[0].node.server.buffers.spooled]).toEqual([[0, 0, 0], 0])
})
