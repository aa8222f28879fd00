/*
 * `io-uring`: what only happens with it. All other tests use it too where the system allows it; the project
 * `epoll` repeats those of sockets without it.
 */
import { createHash, randomBytes } from 'node:crypto'
import { once } from 'node:events'
import { readdirSync, readFileSync, readlinkSync } from 'node:fs'
import { type AddressInfo, connect, createServer, type Socket } from 'node:net'
import { join } from 'node:path'
import { afterEach, beforeAll, describe, expect, test } from 'vitest'
import { Receiver } from '../../../shared/io/net/uring/receiver.ts'
import { Ring } from '../../../shared/io/net/uring/ring.ts'
import { Sender } from '../../../shared/io/net/uring/sender.ts'
import { SystemCalls } from '../../../shared/io/net/uring/system-calls.ts'
import { UringConnection } from '../../../shared/io/net/uring/uring-connection.ts'
import { SendBatch } from '../../../shared/net/send-batch.ts'
import { type Arg, encodeRequest, type RawClient } from '../../support/raw-client.ts'
import { plain } from '../../support/reply.ts'
import { type ServerProcess, startHoldfast } from '../../support/servers.ts'

const MB = 1024 * 1024
const PATIENCE_MS = 60_000

/** Why this machine has no io_uring; null if it has. */
function absence(): string | null {
  try {
    new Ring(new SystemCalls(), 1, 1)
    return null
  } catch (error) {
    return (error as Error).message
  }
}

const ask = async (client: RawClient, ...argv: Arg[]) => plain(await client.send(...argv))
const digest = (bytes: Uint8Array | string) =>
  createHash('sha1')
    .update(bytes as string, 'latin1')
    .digest('hex')
const info = async (client: RawClient, name: string) =>
  new RegExp(`^${name}:(.*)\r`, 'm').exec((await ask(client, 'INFO')) as string)?.[1]

describe('with io_uring', () => {
  const absent = absence()
  if (absent !== null) console.warn(`This machine has no io_uring (${absent}): only the fallback is tested.`)
  const inRing = (connections: number) => (absent === null ? connections : 0)
  const opened: RawClient[] = []
  let server: ServerProcess
  let admin: RawClient

  beforeAll(async () => {
    server = await startHoldfast({ args: ['--io-uring', 'yes', '--io-threads', '1'] })
    admin = await server.connect()
  })

  afterEach(async () => {
    for (const client of opened.splice(0)) client.close()
    await ask(admin, 'FLUSHALL')
    await expect.poll(() => info(admin, 'connected_clients')).toBe('1')
  })

  /** A connection that the server has accepted. */
  async function open(): Promise<RawClient> {
    const client = await server.connect({ patienceMs: PATIENCE_MS })
    opened.push(client)
    await client.send('PING')
    return client
  }

  /** How many sockets the kernel reads for the ring. */
  function receives(): number {
    const directory = `/proc/${server.pid}`
    return readdirSync(`${directory}/fd`)
      .filter(fd => {
        try {
          return readlinkSync(`${directory}/fd/${fd}`).includes('io_uring')
        } catch {
          return false
        }
      })
      .map(fd => readFileSync(`${directory}/fdinfo/${fd}`, 'latin1').match(/^ +op=(27|RECV),/gm)?.length ?? 0)
      .reduce((sum, count) => sum + count, 0)
  }

  test('INFO says what is in use, and CONFIG SET applies to new connections', async () => {
    expect(await info(admin, 'multiplexing_api')).toBe(absent === null ? 'io_uring' : 'epoll')
    await open()
    await expect.poll(receives).toBe(inRing(2))
    await ask(admin, 'CONFIG', 'SET', 'io-uring', 'no')
    const later = await open()
    expect(await info(later, 'multiplexing_api')).toBe('epoll')
    await expect.poll(receives).toBe(inRing(2))
    await ask(admin, 'CONFIG', 'SET', 'io-uring', 'yes')
  })

  test('a connection leaves the ring while it sends in bulk, and returns', async () => {
    const client = await open()
    await ask(client, 'SET', 'k', 'x'.repeat(100_000))
    await expect.poll(receives).toBe(inRing(1))
    for (let i = 0; i < 64; i++) await client.send('PING')
    await expect.poll(receives).toBe(inRing(2))
  })

  test('a connection that gets no reply leaves the ring, where older kernels would miss its reset', async () => {
    const [waiting, resetting] = [await open(), await open()]
    const popped = ask(waiting, 'BLPOP', 'jobs', 0)
    await expect.poll(receives).toBe(inRing(2))
    server.pause()
    resetting.write('BLPOP jobs 0\r\n')
    await resetting.flushed()
    await once(resetting.socket.resetAndDestroy(), 'close')
    server.resume()
    await expect.poll(() => info(admin, 'connected_clients')).toBe('2')
    await ask(admin, 'RPUSH', 'jobs', 'a', 'b')
    expect(await popped).toEqual(['jobs', 'a'])
    expect(await ask(admin, 'LRANGE', 'jobs', 0, -1)).toEqual(['b'])
  })

  test('bytes keep their order while the ring and the socket take turns in reading', async () => {
    const clients = await Promise.all(Array.from({ length: 4 }, open))
    const written = clients.map(async (client, key) => {
      const parts: Buffer[] = []
      for (const size of [4096, 5000, 2 * MB, 4000, 70_000, 8192, 300_000]) {
        // The long request is sent just as the connection returns to the ring, or a little before or after.
        for (let i = 0; i < 61 + key; i++) {
          parts.push(randomBytes(3))
          await client.send('APPEND', key, parts.at(-1)!)
        }
        const burst = [5, 7, size, 9].map(n => randomBytes(n))
        parts.push(...burst)
        for (const part of burst) client.write(encodeRequest(['APPEND', key, part]))
        for (const _ of burst) await client.next()
      }
      expect(digest((await ask(client, 'GET', key)) as string)).toBe(digest(Buffer.concat(parts)))
    })
    await Promise.all(written)
  })

  test('more clients than buffers and completions are served at once, and noticed when they leave', async () => {
    const clients: RawClient[] = []
    while (clients.length < 1200) clients.push(...(await Promise.all(Array.from({ length: 100 }, open))))
    const [staying, leaving] = [clients.slice(0, 600), clients.slice(600)]
    server.pause()
    const replies = clients.map((client, i) => ask(client, 'ECHO', i))
    await Promise.all(clients.map(client => client.flushed()))
    for (const client of leaving) client.socket.end()
    server.resume()
    expect(await Promise.all(replies)).toEqual(clients.map((_, i) => String(i)))
    await Promise.all(leaving.map(client => client.untilClosed()))
    expect(await Promise.all(staying.map(client => ask(client, 'PING')))).toEqual(staying.map(() => 'PONG'))
  })

  test('short messages that a client does not read keep their order, and count for its limit', async () => {
    const [slow, stuck] = [await open(), await open()]
    await slow.send('SUBSCRIBE', 'slow')
    await stuck.send('SUBSCRIBE', 'stuck')
    slow.stopReading()
    stuck.stopReading()
    const message = (i: number) => String(i).padEnd(7001, '.')
    const unsent = async () =>
      Math.max(
        ...[...((await ask(admin, 'CLIENT', 'LIST')) as string).matchAll(/omem=(\d+)/g)].map(m => +m[1]!),
      )
    let count = 0
    while (count < 10_000 && (count % 50 > 0 || (await unsent()) < 100_000))
      await admin.send('PUBLISH', 'slow', message(count++))
    slow.socket.resume()
    for (let i = 0; i < count; i++) expect(plain(await slow.next())).toEqual(['message', 'slow', message(i)])
    await ask(admin, 'CONFIG', 'SET', 'client-output-buffer-limit', 'pubsub 100kb 0 0')
    for (count = 0; count < 10_000 && (await ask(admin, 'PUBLISH', 'stuck', message(0))) === 1; ) count++
    expect(await info(admin, 'client_output_buffer_limit_disconnections')).toBe('1')
  })

  test('replies that wait for the disk reach clients that have closed their side', async () => {
    await ask(admin, 'CONFIG', 'SET', 'appendonly', 'yes', 'appendfsync', 'always')
    await expect.poll(() => info(admin, 'aof_rewrite_in_progress')).toBe('0')
    const clients = await Promise.all(Array.from({ length: 8 }, open))
    server.pause()
    await Promise.all(clients.map(({ socket }, i) => once(socket.end(`INCRBY n${i} ${i}\r\n`), 'finish')))
    server.resume()
    for (const [i, client] of clients.entries()) expect(plain(await client.next())).toBe(i)
    await ask(admin, 'CONFIG', 'SET', 'appendonly', 'no')
  })

  test('a client hears at once that it was killed, that it has quit, and nothing it sent later runs', async () => {
    const [killed, quitting] = [await open(), await open()]
    await ask(admin, 'CLIENT', 'KILL', 'ID', (await ask(killed, 'CLIENT', 'ID')) as number)
    await killed.untilClosed()
    quitting.write('QUIT\r\nSET k v\r\n')
    expect(plain(await quitting.next())).toBe('OK')
    await quitting.untilClosed()
    expect(await ask(admin, 'EXISTS', 'k')).toBe(0)
  })
})

describe.runIf(absence() === null)('a connection of the ring', () => {
  test('while it is paused, it does not hear that the peer has closed its side', async () => {
    const system = new SystemCalls()
    const receiver = new Receiver(system, deliver => deliver())
    const listener = createServer({ pauseOnConnect: true, allowHalfOpen: true }).listen(0, '127.0.0.1')
    await once(listener, 'listening')
    const peer = connect((listener.address() as AddressInfo).port, '127.0.0.1').end('request')
    const [[socket]] = await Promise.all([once(listener, 'connection'), once(peer, 'finish')])
    listener.close()
    const rings = { receiver, sender: new Sender(system), batch: new SendBatch() }
    const connection = new UringConnection(socket as Socket, rings)
    const heard: string[] = []
    connection.open({
      data(chunk, n) {
        heard.push(Buffer.from(chunk.subarray(0, n)).toString())
        connection.pause(true)
      },
      closed: () => heard.push('closed'),
    })
    await expect.poll(() => heard).toContain('request')
    await new Promise(setImmediate)
    expect(heard).toEqual(['request'])
    connection.pause(false)
    await once(peer.resume(), 'close')
    expect(heard).toEqual(['request', 'closed'])
  })
})

describe.runIf(process.platform === 'linux')('under a seccomp filter', () => {
  const start = (FORBID: string, mode: string) =>
    startHoldfast({
      args: ['--io-uring', mode, '--io-threads', '1'],
      env: {
        FORBID,
        NODE_OPTIONS: `--import ${join(import.meta.dirname, '../../support/forbid-io-uring.ts')}`,
      },
    })

  test('by default io_uring is not tried, since the filter may end the process', async () => {
    const server = await start('kill', 'auto')
    expect(await info(await server.connect(), 'multiplexing_api')).toBe('epoll')
    await expect.poll(() => server.output).toMatch(/io_uring is not used \(.*seccomp filter/)
  })

  test('a refusal is logged once, and the clients are served', async () => {
    const server = await start('refuse', 'yes')
    for (let i = 0; i < 3; i++) expect(await info(await server.connect(), 'multiplexing_api')).toBe('epoll')
    await server.stop()
    expect(server.output.match(/io_uring is not used .*/g)).toEqual([
      'io_uring is not used (io_uring_setup: EPERM)',
    ])
  })
})
