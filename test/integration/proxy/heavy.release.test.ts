/* Requests and replies that are hard on a failover, with processes and a client library's defaults. */
import { once } from 'node:events'
import { Redis } from 'ioredis'
import { expect, onTestFinished, test } from 'vitest'
import { agreedPrimary, replaceSilent, startAppliance } from '../../support/appliance.ts'
import { startProxy } from '../../support/servers.ts'
import { withRepeats } from '../../support/suite.ts'

async function start(config = '') {
  const appliance = await startAppliance(`quorum-writes receipt\nappendonly yes\n${config}`)
  const primary = await agreedPrimary(appliance)
  const ports = appliance.sentinels.map(({ port }) => port)
  const proxy = await startProxy(ports, { args: ['--hold-timeout', '300000'] })
  const clients: Redis[] = []
  let closed = 0
  const connect = ({ port } = proxy): Redis => {
    const client = new Redis(port, '127.0.0.1').on('error', () => {})
    clients.push(client)
    return client.on('close', () => (closed += Number(port === proxy.port)))
  }
  onTestFinished(async () => {
    for (const client of clients) client.disconnect()
    await Promise.all([proxy, ...appliance.servers, ...appliance.sentinels].map(each => each.kill9()))
  })
  const direct = connect(primary)
  return { appliance, primary, proxy, direct, connect, closed: () => closed }
}

test('a job of 16 MiB whose pop is committed reaches its worker after kill -9', async () => {
  const it = await start()
  const job = Buffer.alloc(16 << 20, 'a job ')
  const popped = it.connect().brpopBuffer('jobs', 0)
  await expect.poll(() => it.direct.info('clients')).toContain('blocked_clients:1')
  it.proxy.pause()
  await it.direct.lpush('jobs', job)
  await it.direct.incr('committed')
  await it.primary.kill9()
  it.proxy.resume()
  expect([(await popped)![1].equals(job), it.closed()]).toEqual([true, 0])
})

test('handlers that read a large value and then count are exact through kill -9', {
  tags: 'release',
}, async () => {
  const it = await start()
  const client = it.connect()
  const sizes = [20_000, 100_000, 1 << 20]
  for (const size of sizes) await client.set(`${size}`, Buffer.alloc(size, 'v'))
  const handle = async (_: unknown, i: number): Promise<void> => {
    for (let n = 0; n < 30; n++) {
      const size = sizes[(i + n) % sizes.length]
      expect((await client.getBuffer(`${size}`))!.length).toBe(size)
      if ((await client.incr('n')) === 300) await it.primary.kill9()
    }
  }
  await Promise.all(Array.from({ length: 20 }, handle))
  const logged = Number(/master_repl_offset:(\d+)/.exec(await client.info('replication'))![1])
  expect([await client.get('n'), it.closed(), logged < 2 << 20]).toEqual(['600', 0, true])
})

withRepeats(
  test,
  [100],
  [0],
)('a script without end costs one server (busy-reply-threshold %i)', async threshold => {
  const it = await start(`busy-limit 3000\nbusy-reply-threshold ${threshold}`)
  // The request is named only for a second, which one sentinel may miss.
  const listeners = it.appliance.sentinels.map(sentinel => it.connect(sentinel))
  await Promise.all(listeners.map(each => each.subscribe('+stuck-request')))
  const named = Promise.any(listeners.map(each => once(each, 'message')))
  const client = it.connect()
  const refused = client.eval("redis.call('INCR',KEYS[1]) while true do end", 1, 'n').catch(String)
  await named
  await replaceSilent(it.appliance, it.primary)
  expect(await refused).toContain('may have hung or ended a server')
  expect([await client.incr('n'), it.closed()]).toEqual([1, 0])
})
