/*
 * `io-threads`: what only happens with I/O threads. The other tests of sockets run with them too (the project
 * `threaded`), and with IO_THREADS=3 all tests do.
 */
import { createHash, randomBytes } from 'node:crypto'
import { once } from 'node:events'
import { readdirSync, readFileSync, readlinkSync } from 'node:fs'
import { connect, type Socket } from 'node:net'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { connect as connectTls, type TLSSocket } from 'node:tls'
import { afterAll, afterEach, beforeAll, describe, expect, test, vi } from 'vitest'
import { asArguments, Certificates } from '../../support/certificates.ts'
import { freePort } from '../../support/free-port.ts'
import { type Arg, encodeRequest, RawClient } from '../../support/raw-client.ts'
import { plain } from '../../support/reply.ts'
import { type ServerProcess, startHoldfast } from '../../support/servers.ts'

const MB = 1024 * 1024
const PATIENCE_MS = 60_000
const WAYS = ['tcp', 'tls', 'unix'] as const
type Way = (typeof WAYS)[number]

const files = new Certificates()
const opened: RawClient[] = []
let server: ServerProcess
let tlsPort: number
/** It is connected before the server has threads, so the main thread serves it whatever happens to them. */
let admin: RawClient

beforeAll(async () => {
  tlsPort = await freePort()
  const own = {
    'io-threads': 1,
    'tls-port': tlsPort,
    'tls-auth-clients-user': 'CN',
    unixsocket: files.path('s.sock'),
    'repl-diskless-sync-delay': 0,
  }
  server = await startHoldfast({
    args: asArguments({ ...own, ...files.directives }),
    env: { NODE_OPTIONS: `--import ${join(import.meta.dirname, '../../support/end-thread.ts')}` },
  })
  admin = await server.connect()
  expect(await info('io_threads_active')).toBe('0')
  await ask(admin, 'CONFIG', 'SET', 'io-threads', 3)
  await vi.waitUntil(async () => (await clientsOfThreads()).length === 2, PATIENCE_MS)
})

afterEach(async () => {
  for (const client of opened.splice(0)) client.close()
  if (!server.isRunning) return
  await ask(admin, 'FLUSHALL')
  await vi.waitUntil(async () => (await clientsOfThreads()).every(count => count === 0), PATIENCE_MS)
})

afterAll(() => files.remove())

const ask = async (client: RawClient, ...argv: Arg[]) => plain(await client.send(...argv))
const digest = (bytes: Uint8Array | string) =>
  createHash('sha1')
    .update(bytes as string, 'latin1')
    .digest('hex')

async function info(name: string): Promise<string | undefined> {
  return new RegExp(`^${name}:(.*)\r`, 'm').exec((await ask(admin, 'INFO', 'everything')) as string)?.[1]
}

async function clientsOfThreads(): Promise<number[]> {
  const text = (await ask(admin, 'INFO', 'threads')) as string
  return [...text.matchAll(/^io_thread_[1-9]\d*:clients=(\d+)/gm)].map(match => Number(match[1]))
}

async function open(way: Way = 'tcp', more = {}): Promise<RawClient> {
  const to = way === 'unix' ? { path: files.path('s.sock') } : { host: '127.0.0.1', port: server.port }
  const socket: Socket =
    way === 'tls' ? connectTls({ ...to, port: tlsPort, ...files.shown('client'), ...more }) : connect(to)
  await once(socket, way === 'tls' ? 'secureConnect' : 'connect')
  const client = new RawClient(socket, PATIENCE_MS)
  opened.push(client)
  await client.send('PING')
  return client
}

const openMany = (count: number) => Promise.all(Array.from({ length: count }, (_, i) => open(WAYS[i % 3])))

async function configured(directives: Record<string, Arg>, body: () => Promise<void>): Promise<void> {
  const before = (await ask(admin, 'CONFIG', 'GET', ...Object.keys(directives))) as string[]
  expect(await ask(admin, 'CONFIG', 'SET', ...Object.entries(directives).flat())).toBe('OK')
  await body().finally(() => ask(admin, 'CONFIG', 'SET', ...before))
}

const lineOf = async (id: unknown) => (await ask(admin, 'CLIENT', 'LIST', 'ID', id as number)) as string
const unsentBytes = async (id: unknown) => Number(/ omem=(\d+)/.exec(await lineOf(id))![1])

function sockets(): number {
  const isSocket = (fd: string) => {
    try {
      return readlinkSync(`/proc/${server.pid}/fd/${fd}`).startsWith('socket:')
    } catch {
      return false
    }
  }
  return readdirSync(`/proc/${server.pid}/fd`).filter(isSocket).length
}

test('clients are spread over the threads, and each gets its own replies in order', async () => {
  const clients = await openMany(12)
  expect(await clientsOfThreads()).toEqual([6, 6])
  await ask(admin, 'CONFIG', 'RESETSTAT')
  const counted = clients.map(async (client, i) => {
    const replies = []
    for (let round = 0; round < 20; round++) replies.push(await ask(client, 'INCR', `n${i}`))
    const rest = await client.pipeline(Array.from({ length: 980 }, () => ['INCR', `n${i}`]))
    return [...replies, ...rest.map(plain)]
  })
  const wanted = Array.from({ length: 1000 }, (_, i) => i + 1)
  for (const replies of await Promise.all(counted)) expect(replies).toEqual(wanted)
  expect(await info('io_threads_active')).toBe('1')
  const rows = [await info('io_thread_1'), await info('io_thread_2')]
  for (const name of ['reads', 'writes']) {
    const counts = rows.map(row => Number(new RegExp(`${name}=(\\d+)`).exec(row!)![1]))
    expect(Math.min(...counts)).toBeGreaterThanOrEqual(6 * 21)
    expect(Number(await info(`io_threaded_${name}_processed`))).toBe(counts[0]! + counts[1]!)
  }
  expect(Number(await info('used_active_time_io_thread_2'))).toBeGreaterThan(0)
})

test('the keys of several clients are looked at together', async () => {
  await ask(admin, 'DEBUG', 'POPULATE', 100_000, 'key', 100)
  const clients = await openMany(18)
  const round = async () => {
    // The threads read on while the main thread sleeps.
    const slept = admin.send('DEBUG', 'SLEEP', 0.02)
    const values = await Promise.all(clients.map((client, i) => ask(client, 'GETRANGE', `key:${i}`, 0, 5)))
    expect(new Set(values)).toEqual(new Set(['value:']))
    await slept
    return Number(await info('io_threaded_total_prefetch_entries'))
  }
  await expect.poll(round).toBeGreaterThanOrEqual(4)
})

describe.each(WAYS)('over %s', way => {
  test('a value many times the size of a ring goes in and out, in pieces and at once', async () => {
    const value = randomBytes(12 * MB)
    const client = await open(way)
    expect(await ask(client, 'SET', 'big', value)).toBe('OK')
    const [direct, , , all] = await client.pipeline([['GET', 'big'], ['MULTI'], ['GET', 'big'], ['EXEC']])
    const found = [plain(direct!), ...(plain(all!) as unknown[])] as string[]
    expect(found.map(digest)).toEqual([digest(value), digest(value)])
  })

  test('a client that closes its side gets its replies, also those that wait for the disk', async () => {
    await configured({ appendonly: 'yes', appendfsync: 'always' }, async () => {
      await expect.poll(() => info('aof_rewrite_in_progress')).toBe('0')
      const client = await open(way)
      client.socket.end('INCR n\r\nINCR n\r\nBLPOP list 0\r\n')
      expect([plain(await client.next()), plain(await client.next())]).toEqual([1, 2])
      await client.untilClosed()
      expect(await ask(admin, 'RPUSH', 'list', 'x')).toBe(1)
      expect(await ask(admin, 'LLEN', 'list')).toBe(1)
    })
  })

  test('what a client does not read counts, until it reads', async () => {
    const client = await open(way)
    const id = await ask(client, 'CLIENT', 'ID')
    await ask(admin, 'SET', 'k', 'x'.repeat(100_000))
    client.stopReading()
    client.write('GET k\r\n'.repeat(200))
    await expect.poll(() => unsentBytes(id)).toBeGreaterThan(5 * MB)
    client.socket.resume()
    for (let i = 0; i < 200; i++) expect(plain(await client.next())).toHaveLength(100_000)
    await expect.poll(() => unsentBytes(id)).toBe(0)
  })
})

test('a limit smaller than the way through a thread applies to a subscriber that does not read', async () => {
  await configured({ 'client-output-buffer-limit': 'pubsub 32kb 0 0' }, async () => {
    const [slow, quick] = [await open('unix'), await open('unix')]
    const id = await ask(slow, 'CLIENT', 'ID')
    for (const client of [slow, quick]) await client.send('SUBSCRIBE', 'news')
    slow.stopReading()
    let sent = 0
    for (; sent < 1000 && (await ask(admin, 'PUBLISH', 'news', 'x'.repeat(8000))) === 2; sent++)
      await quick.next()
    expect([await lineOf(id), quick.closed]).toEqual(['', false])
    await expect
      .poll(() => server.output)
      .toMatch(new RegExp(`id=${id} .* overcoming of output buffer limits`))
  })
})

test('while the main thread is busy, a thread takes only so much from a client', async () => {
  const client = await open()
  const value = Buffer.alloc(64 * MB)
  const before = Number(await info('used_memory_rss'))
  const stored = client.pipeline([
    ['DEBUG', 'SLEEP', 0.5],
    ['INFO', 'memory'],
    ['SET', 'big', value],
  ])
  const [, memory, reply] = (await stored).map(plain)
  expect(reply).toBe('OK')
  expect(Number(/used_memory_rss:(\d+)/.exec(memory as string)![1]) - before).toBeLessThan(32 * MB)
})

test('a client that was killed is missing in the next list, and waiting ones are served across threads', async () => {
  const [killer, victim, ...waiters] = await openMany(6)
  const id = await ask(victim!, 'CLIENT', 'ID')
  expect(await ask(killer!, 'CLIENT', 'KILL', 'ID', id as number)).toBe(1)
  expect(await ask(killer!, 'CLIENT', 'LIST', 'ID', id as number)).toBe('')
  await victim!.untilClosed()
  const popped = waiters.map(client => ask(client, 'BLPOP', 'jobs', 0))
  await expect.poll(() => info('blocked_clients')).toBe('4')
  await killer!.send('RPUSH', 'jobs', 'a', 'b', 'c', 'd')
  expect((await Promise.all(popped)).map(reply => (reply as string[])[1]).sort()).toEqual([...'abcd'])
})

test('a busy script can be killed', async () => {
  await configured({ 'busy-reply-threshold': 10 }, async () => {
    const [runner, other] = await openMany(2)
    const ended = ask(runner!, 'EVAL', 'while true do end', 0)
    await expect.poll(async () => String(await ask(other!, 'PING'))).toMatch(/BUSY/)
    expect(await ask(other!, 'SCRIPT', 'KILL')).toBe('OK')
    expect(String(await ended)).toMatch(/Script killed/)
  })
})

test('a certificate names a user, a session is resumed on another thread, and new certificates apply', async () => {
  await ask(admin, 'ACL', 'SETUSER', 'client', 'on', '+@all')
  const first = await open('tls')
  expect(await ask(first, 'ACL', 'WHOAMI')).toBe('client')
  const second = await open('tls', { session: (first.socket as TLSSocket).getSession() })
  expect(await clientsOfThreads()).toEqual([1, 1])
  expect((second.socket as TLSSocket).isSessionReused()).toBe(true)
  expect(await ask(second, 'ACL', 'WHOAMI')).toBe('client')
  await ask(admin, 'ACL', 'DELUSER', 'client')
  files.make('renewed', 'ca')
  const renewed = { 'tls-cert-file': files.path('renewed.crt'), 'tls-key-file': files.path('renewed.key') }
  await configured(renewed, async () => {
    for (const { socket } of [await open('tls'), await open('tls')])
      expect((socket as TLSSocket).getPeerCertificate().subject.CN).toBe('renewed')
  })
  await expect(open('tls', files.shown('stranger'))).rejects.toThrow()
  await expect.poll(() => server.output).toMatch(/Error accepting a client connection: certificate verify/)
})

test('a replica gets a full sync and the writes of all threads', async () => {
  await ask(admin, 'DEBUG', 'POPULATE', 20_000, 'key', 500)
  const replica = await startHoldfast({ args: ['--replicaof', '127.0.0.1', String(server.port)] })
  const writing = (await openMany(6)).map(async (client, i) => {
    for (let round = 0; round < 30; round++) await client.send('APPEND', `k${i}`, 'x'.repeat(round * 1000))
    return ask(client, 'WAIT', 1, 0)
  })
  expect(await Promise.all(writing)).toEqual([1, 1, 1, 1, 1, 1])
  const client = await open()
  await client.send('SET', 'big', randomBytes(8 * MB))
  expect(await ask(client, 'WAIT', 1, 0)).toBe(1)
  const copy = await replica.connect()
  expect(await ask(copy, 'DEBUG', 'DIGEST')).toBe(await ask(admin, 'DEBUG', 'DIGEST'))
  expect(await info('sync_full')).toBe('1')
  await replica.stop()
})

test('a thread that ends takes only its own clients with it, and is replaced', async () => {
  const before = sockets()
  const clients = await openMany(6)
  for (const client of clients) await client.send('SUBSCRIBE', 'news')
  process.kill(server.pid, 'SIGUSR2')
  await expect
    .poll(() => server.output)
    .toMatch(/I\/O thread 1 has ended \(.*\); its 3 connections are closed/)
  await expect.poll(() => clients.filter(({ closed }) => closed)).toHaveLength(3)
  expect(await ask(admin, 'PUBLISH', 'news', 'x')).toBe(3)
  for (const client of clients.filter(({ closed }) => !closed))
    expect(plain(await client.next())).toEqual(['message', 'news', 'x'])
  await openMany(3)
  expect(await clientsOfThreads()).toEqual([3, 3])
  expect(sockets()).toBe(before + 6)
})

test('after CONFIG SET, a thread that is not wanted ends with its last client', async () => {
  const clients = await openMany(2)
  await configured({ 'io-threads': 1 }, async () => {
    await open()
    expect(await clientsOfThreads()).toEqual([1, 1])
    for (const client of clients) expect(await ask(client, 'QUIT')).toBe('OK')
    await expect.poll(clientsOfThreads).toEqual([])
    expect(await info('io_threads_active')).toBe('0')
  })
  await openMany(2)
  expect(await clientsOfThreads()).toEqual([1, 1])
  expect(server.output).not.toMatch(/I\/O thread 2/)
})

test('idle threads sleep', async () => {
  await openMany(4)
  const ticks = () =>
    readFileSync(`/proc/${server.pid}/stat`, 'latin1').split(') ')[1]!.split(' ').slice(11, 13)
  const rests = async () => {
    const before = String(ticks())
    await sleep(200)
    return String(ticks()) === before
  }
  await expect.poll(rests).toBe(true)
})

/** Each client waits for an element, which it gets in the turn that also runs `last`. */
async function expectLastReplies(last: Arg[]): Promise<void> {
  const [ender, ...clients] = await openMany(7)
  const popped = clients.map(client => ask(client, 'BLPOP', 'jobs', 0))
  await expect.poll(() => info('blocked_clients')).toBe('6')
  const job = 'x'.repeat(30_000)
  ender!.write(Buffer.concat([['RPUSH', 'jobs', ...clients.map(() => job)], last].map(encodeRequest)))
  expect(plain(await ender!.next())).toBe(6)
  expect(await Promise.all(popped)).toEqual(clients.map(() => ['jobs', job]))
  for (const client of clients) await client.untilClosed()
}

test('a restart delivers the last replies, and leaves no connection open', async () => {
  await expectLastReplies(['DEBUG', 'CRASH-AND-RECOVER'])
  await expect
    .poll(async () => ask((admin = await server.connect()), 'CONFIG', 'SET', 'io-threads', 3))
    .toBe('OK')
  await expect.poll(clientsOfThreads).toEqual([0, 0])
})

test('so does a shutdown', async () => {
  await expectLastReplies(['SHUTDOWN', 'NOSAVE', 'NOW'])
  await server.exited()
  expect(server.exitCode).toBe(0)
})
