/* The proxy as a process, before real servers. test/simulation/proxy has the cases that need exact moments. */
import { spawnSync } from 'node:child_process'
import { once } from 'node:events'
import { readdirSync } from 'node:fs'
import { connect, type Socket } from 'node:net'
import { text } from 'node:stream/consumers'
import { setTimeout as sleep } from 'node:timers/promises'
import { connect as connectTls } from 'node:tls'
import { afterAll, beforeAll, describe, expect, onTestFinished, test } from 'vitest'
import { handOver, replaceSilent, startAppliance, untilWhole } from '../../support/appliance.ts'
import { asArguments, Certificates } from '../../support/certificates.ts'
import { fixedSentinel } from '../../support/fixed-sentinel.ts'
import { freePort } from '../../support/free-port.ts'
import { node, program } from '../../support/programs.ts'
import { RawClient } from '../../support/raw-client.ts'
import { plain } from '../../support/reply.ts'
import {
  type ServerProcess,
  startHoldfast,
  startProxy,
  startRedis,
  startSentinel,
  startServer,
} from '../../support/servers.ts'

const host = '127.0.0.1'

async function ask(to: ServerProcess | Socket, ...words: string[]): Promise<string> {
  const client = 'maker' in to ? await to.connect() : new RawClient(to, 60_000)
  const reply = await client.send(...words)
  client.close()
  return reply.kind === 'error' ? reply.text : String(plain(reply))
}

test('each write counts once through a handover, a frozen primary and a killed one', async () => {
  const appliance = await startAppliance('quorum-writes receipt\nappendonly yes\nbusy-reply-threshold 1')
  const proxy = await startProxy(
    appliance.sentinels.map(({ port }) => port),
    { args: ['--hold-timeout', '300000'] },
  )
  const [writer, waiter] = await Promise.all([1, 2].map(() => proxy.connect({ patienceMs: 300_000 })))
  // A script that is suspended, in the middle of a batch.
  const slow = ['EVAL', "redis.call('INCR', 'm') for i = 1, 2e7 do end return redis.call('INCR', 'm')", 0]
  expect((await writer.pipeline([['INCR', 'm'], slow, ['INCR', 'm']])).map(plain)).toEqual([1, 3, 4])
  const popped = waiter.send('BLPOP', 'queue', 0)
  let isOver = false
  const write = async (): Promise<void> => {
    for (let n = 0; !isOver; n += 2) {
      const replies = await writer.pipeline([['INCR', 'n'], ['GET', 'n'], ['MULTI'], ['INCR', 'n'], ['EXEC']])
      expect(replies.map(plain)).toEqual([n + 1, `${n + 1}`, 'OK', 'QUEUED', [n + 2]])
      await sleep(5)
    }
  }
  const strike = async (): Promise<void> => {
    await handOver(appliance)
    const frozen = await untilWhole(appliance)
    frozen.pause()
    await replaceSilent(appliance, frozen)
    expect(await ask(proxy, 'INCR', 'm')).toBe('5')
    frozen.resume()
    await (await untilWhole(appliance)).kill9()
    expect(await ask(proxy, 'RPUSH', 'queue', 'job')).toBe('1')
  }
  await Promise.all([write(), strike().finally(() => (isOver = true))])
  expect(plain(await popped)).toEqual(['queue', 'job'])
  await Promise.all([proxy, ...appliance.servers, ...appliance.sentinels].map(each => each.kill9()))
})

describe('before one server', () => {
  let server: ServerProcess
  let proxy: ServerProcess
  let control: string
  beforeAll(async () => {
    const port = await freePort()
    control = `http://${host}:${port}`
    server = await startHoldfast({ args: ['--enable-debug-command', 'local'] })
    proxy = await startProxy([await fixedSentinel(server.port)], { args: ['--control-port', `${port}`] })
  })
  const metric = async (name: string): Promise<number> =>
    Number(
      (await (await fetch(`${control}/metrics`)).text()).split(`\nholdfast_proxy_${name} `)[1].split('\n')[0],
    )

  test('every address of loopback is local', async () => {
    for (const { port } of [server, proxy])
      expect(await ask(connect({ host, port, localAddress: '127.0.0.7' }), 'DEBUG', 'SLEEP', '0')).toBe('OK')
  })

  test('a client that has closed its side gets its replies', async () => {
    expect(await text(connect({ host, port: proxy.port }).end('SET a 1\r\nINCR a\r\n'))).toBe('+OK\r\n:2\r\n')
  })

  test('short connections end in every way, and leave no descriptor', async () => {
    const descriptors = () => readdirSync(`/proc/${proxy.pid}/fd`).length
    const open = () => connect({ host, port: proxy.port })
    const before = descriptors()
    await ask(server, 'SETRANGE', 'long', '20000000', 'x')
    const lives = [
      async () => expect(await text(open().end('PING\r\n'))).toBe('+PONG\r\n'),
      async () => expect(await text(open().end())).toBe(''),
      async (n: number) => {
        const socket = open()
        await once(socket, 'connect')
        const ends = `addr=${host}:${socket.localPort} laddr=${host}:${proxy.port} `
        expect(await ask(socket, 'CLIENT', 'INFO')).toContain(ends)
        if (n % 10 === 0) expect(await ask(open(), 'GET', 'long')).toHaveLength(20_000_001)
      },
      async () => {
        const socket = open()
        socket.write('PING\r\nBLPOP never 0\r\n')
        await once(socket, 'data')
        socket.resetAndDestroy()
      },
    ]
    for (let n = 0; n < 30; n++) await Promise.all(lives.map(life => life(n)))
    await expect.poll(descriptors).toBeLessThanOrEqual(before)
    await expect.poll(() => ask(server, 'INFO', 'clients')).toContain('blocked_clients:0')
  })

  test('a pipeline that is written before anything is read neither hangs nor fills the proxy', async () => {
    const socket = connect({ host, port: proxy.port })
    const bulk = `$1000000\r\n${'x'.repeat(1e6)}\r\n`
    for (let i = 0; i < 150; i++)
      if (!socket.write(`*2\r\n$4\r\nECHO\r\n${bulk}`)) await once(socket, 'drain')
    socket.write('SET all sent\r\n')
    await expect.poll(() => ask(server, 'GET', 'all')).toBe('sent')
    expect(await metric('buffered_bytes')).toBeLessThan(72e6)
    socket.write('QUIT\r\n')
    expect((await text(socket)) === `${bulk.repeat(150)}+OK\r\n+OK\r\n`).toBe(true)
  })

  test('silent connections to the control port do not fail a probe', async () => {
    const open = (): Socket => connect({ host, port: Number(new URL(control).port) }).on('error', () => {})
    const silent = Array.from({ length: 100 }, open)
    await Promise.all(silent.map(socket => once(socket, 'connect')))
    const probe = open()
    probe.write('GET /healthz HTTP/1.0\r\n\r\n')
    expect(await text(probe)).toContain('200 OK')
    for (const socket of silent) socket.destroy()
  })

  test('at SIGTERM it is not ready, answers what is in flight, and ends', async () => {
    const [idle, blocked, writer] = await Promise.all([1, 2, 3].map(() => proxy.connect()))
    blocked.write('BLPOP none 0\r\n')
    await expect.poll(() => ask(server, 'INFO', 'clients')).toContain('blocked_clients:1')
    await ask(server, 'CLIENT', 'PAUSE', '600000', 'WRITE')
    const written = writer.send('INCR', 'late')
    await expect.poll(() => ask(server, 'INFO', 'clients')).toContain('blocked_clients:2')
    expect((await fetch(`${control}/readyz`)).status).toBe(200)
    process.kill(proxy.pid, 'SIGTERM')
    await expect.poll(async () => (await fetch(`${control}/readyz`)).status).toBe(503)
    await ask(server, 'CLIENT', 'UNPAUSE')
    expect(plain(await written)).toBe(1)
    await Promise.all([idle.untilClosed(), blocked.untilClosed()])
    await proxy.exited()
    expect(proxy.exitCode).toBe(0)
  })
})

test('it is ready only when it has logged in to the primary, and stays so without one', {
  tags: 'release',
}, async () => {
  const server = await startHoldfast({ args: ['--requirepass', 'old'] })
  const watched = async (primaryPort: number, password: string) => {
    const port = await freePort()
    const args = ['--control-port', `${port}`, '--masterauth', password, '--sentinel-pass', '']
    const proxy = await startProxy([await fixedSentinel(primaryPort)], { args })
    onTestFinished(() => proxy.kill9())
    return async () => (await fetch(`http://${host}:${port}/readyz`)).text()
  }
  const [early, anonymous, astray] = await Promise.all([
    watched(server.port, 'new'),
    watched(server.port, ''),
    watched(await freePort(), 'old'),
  ])
  await expect.poll(early).toMatch(/cannot log in to the primary .*WRONGPASS/)
  await expect.poll(astray).toMatch(/cannot log in to the primary .*refused/)
  await expect.poll(anonymous).toBe('ready\n')
  await (await server.connect()).pipeline([
    ['AUTH', 'old'],
    ['CONFIG', 'SET', 'requirepass', 'new'],
  ])
  await expect.poll(early).toBe('ready\n')
  await server.kill9()
  expect(await early()).toBe('ready\n')
})

test('before Redis it sets idle connections up again, and closes those in doubt', async () => {
  const redis = await startRedis({ args: ['--requirepass', 'secret'] })
  const proxy = await startProxy([await fixedSentinel(redis.port)])
  const [idle, blocked, killed] = await Promise.all([1, 2, 3].map(() => proxy.connect()))
  for (const each of [idle, blocked, killed])
    await each.pipeline([
      ['AUTH', 'secret'],
      ['SELECT', 3],
    ])
  await idle.send('CLIENT', 'KILL', 'ID', plain(await killed.send('CLIENT', 'ID')))
  await killed.untilClosed()
  blocked.write('BLPOP none 0\r\n')
  await expect.poll(async () => plain(await idle.send('INFO', 'clients'))).toContain('blocked_clients:1')
  await redis.kill9()
  await redis.start()
  await blocked.untilClosed()
  expect(plain(await idle.send('CLIENT', 'INFO'))).toContain(' db=3 ')
})

test.each([
  ['one descriptor before Holdfast', startHoldfast, 240, 300],
  ['two descriptors before Redis', startRedis, 120, 150],
])('a client takes %s, and those beyond the limit are told', async (_, start, least, most) => {
  const server = await start()
  const proxy = await startProxy([await fixedSentinel(server.port)], { openFiles: 400 })
  // Its first client shows the proxy whether the server has trunks.
  await proxy.send('PING')
  const sockets = Array.from({ length: 330 }, () => connect({ host, port: proxy.port }).on('error', () => {}))
  const replies = await Promise.all(
    sockets.map(socket =>
      new Promise(resolve => socket.once('data', resolve).write('PING\r\n')).then(String),
    ),
  )
  const served = replies.filter(reply => reply === '+PONG\r\n').length
  expect(new Set(replies)).toEqual(new Set(['+PONG\r\n', '-ERR max number of clients reached\r\n']))
  expect(served).toBeGreaterThan(least)
  expect(served).toBeLessThan(most)
  await Promise.all([proxy.kill9(), server.kill9()])
})

test('when Redis steps down, a blocked XREAD goes on from an ID, but not from `$`', async () => {
  const redis = await startRedis()
  const proxy = await startProxy([await fixedSentinel(redis.port)])
  const [fromId, fromNow] = await Promise.all([1, 2].map(() => proxy.connect()))
  const read = fromId.send('XREAD', 'BLOCK', 0, 'STREAMS', 's', 0)
  fromNow.write('XREAD BLOCK 0 STREAMS s $\r\n')
  await expect.poll(() => ask(redis, 'INFO', 'clients')).toContain('blocked_clients:2')
  await (await redis.connect()).pipeline([
    ['REPLICAOF', host, redis.port],
    ['REPLICAOF', 'NO', 'ONE'],
    ['XADD', 's', '1-1', 'f', 'v'],
  ])
  expect(plain(await read)).toEqual([['s', [['1-1', ['f', 'v']]]]])
  await fromNow.untilClosed()
})

describe('with TLS', () => {
  const certificates = new Certificates()
  afterAll(() => certificates.remove())

  test.each(['holdfast', 'redis'] as const)(
    "no client gains from the proxy's certificate: %s",
    async maker => {
      const [serverPort, sentinelPort, port] = [await freePort(), await freePort(), await freePort()]
      const tls = (at: number): string[] =>
        asArguments({ ...certificates.directives, 'tls-port': at, 'tls-replication': 'yes' })
      const users = 'tls-auth-clients-user CN\nuser server on +@all ~* &*\nuser client on +acl|whoami\n'
      const server = await startServer(maker, {
        args: tls(serverPort),
        config: maker === 'holdfast' ? users : '',
      })
      const sentinel = await startSentinel({
        args: tls(sentinelPort),
        config: `sentinel monitor m ${host} ${serverPort} 1`,
      })
      const proxy = await startProxy([sentinelPort], {
        args: [...tls(port), '--tls-auth-clients', 'optional', '--hold-timeout', '5000'],
      })
      onTestFinished(() => Promise.all([server, sentinel, proxy].map(each => each.stop())))
      const whoIs = (name: string | null): Promise<string> =>
        ask(connectTls({ host, port, ...certificates.shown(name) }), 'ACL', 'WHOAMI')
      await expect.poll(() => whoIs('client')).toBe(maker === 'holdfast' ? 'client' : 'default')
      expect(await whoIs(null)).toMatch(/^(DENIED|MASTERDOWN)/)
      await ask(server, 'CONFIG', 'SET', 'tls-auth-clients', 'optional')
      await expect.poll(() => whoIs(null)).toBe('default')
    },
  )
})

test('it says why it cannot start', async () => {
  const cluster = await startHoldfast({
    args: ['--cluster-enabled', 'yes', '--cluster-port', `${await freePort()}`],
  })
  const port = `${await freePort()}`
  for (const [args, why] of [
    ['--loglevel notice', 'needs its sentinels'],
    [`--sentinels ${host}:x`, 'is not host:port'],
    ['--cluster-enabled yes', "with 'shards host:port"],
    [`--sentinel ${host}:1`, "use 'sentinels'"],
    ['--user default off', "does not apply 'user'"],
    ['--rename-command FLUSHALL x', "does not apply 'rename-command'"],
    [`--sentinels ${host}:${cluster.port}`, "with 'shards host:port"],
  ]) {
    const words = [program('cli'), 'proxy', '--bind', host, '--port', port, ...args.split(' ')]
    const { status, stdout, stderr } = spawnSync(node, words, { encoding: 'utf8', timeout: 120_000 })
    expect([status, stdout + stderr]).toEqual([1, expect.stringContaining(why)])
  }
})
