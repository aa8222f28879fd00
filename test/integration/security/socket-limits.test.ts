/*
 * Sockets that are not, or not yet, those of a client in good standing: each is closed in the end, and counts
 * against the limits meanwhile. For servers and sentinels.
 */
import { once } from 'node:events'
import { readdirSync, readlinkSync } from 'node:fs'
import { type AddressInfo, connect, createServer, type Socket } from 'node:net'
import { connect as connectTls } from 'node:tls'
import { afterAll, beforeAll, describe, expect, onTestFinished, test, vi } from 'vitest'
import { LOBBY_PLACES } from '../../../shared/net/lobby.ts'
import { asArguments, Certificates } from '../../support/certificates.ts'
import { freePort } from '../../support/free-port.ts'
import { ioThreads } from '../../support/programs.ts'
import { RawClient } from '../../support/raw-client.ts'
import { show } from '../../support/reply.ts'
import { type ServerProcess, startHoldfast, startSentinel } from '../../support/servers.ts'

const files = new Certificates()
afterAll(() => files.remove())

const MAX_CLIENTS = 20
const FULL = '-ERR max number of clients reached'

function socketsOf({ pid }: ServerProcess): number {
  const isSocket = (fd: string) => {
    try {
      return readlinkSync(`/proc/${pid}/fd/${fd}`).startsWith('socket:')
    } catch {
      return false
    }
  }
  return readdirSync(`/proc/${pid}/fd`).filter(isSocket).length
}

/** Ignores the socket's errors, and closes it at the end of the test. */
function kept<S extends Socket>(socket: S): S {
  onTestFinished(() => void socket.destroy())
  return socket.on('error', () => {})
}

async function plain(port: number): Promise<Socket> {
  const socket = kept(connect({ host: '127.0.0.1', port, allowHalfOpen: true }))
  await once(socket, 'connect')
  return socket
}

const secure = (port: number, shows: string | null = 'client', socket?: Socket) =>
  kept(connectTls({ host: '127.0.0.1', port, ...files.shown(shows), ...(socket && { socket }) }))
const closed = (socket: Socket) => new Promise(resolve => socket.once('close', resolve))
/** The beginning of a record with a ClientHello. */
const HALF_HELLO = Buffer.from([0x16, 3, 1, 2, 0, 1, 0])

describe.for([
  ['server', startHoldfast],
  ['sentinel', startSentinel],
] as const)('%s', ([, start]) => {
  let server: ServerProcess
  let admin: RawClient
  let port: number
  /** The sockets of the process while only `admin` is connected. */
  let usual: number
  const info = async () => show(await admin.send('INFO'))
  /** Whether I/O threads, if there are any, have so many sockets, as far as the main thread has heard. */
  async function threadsHave(count: number): Promise<boolean> {
    const rows = [...show(await admin.send('INFO', 'threads')).matchAll(/io_thread_[1-9]\d*:clients=(\d+)/g)]
    return rows.length === 0 || rows.reduce((sum, row) => sum + Number(row[1]), 0) === count
  }
  const settles = (more = 0) =>
    expect
      .poll(async () => (await threadsHave(1 + more)) && socketsOf(server), { interval: 10 })
      .toBe(usual + more)

  beforeAll(async () => {
    port = await freePort()
    const own = { 'tls-port': port, maxclients: MAX_CLIENTS, requirepass: 'secret' }
    server = await start({ args: asArguments({ ...own, ...files.directives }) })
    admin = await server.connect({ patienceMs: 30_000 })
    await admin.send('AUTH', 'secret')
    await vi.waitUntil(async () => (await info()).includes('connected_clients:1\\r'), 30_000)
    await vi.waitUntil(() => threadsHave(1), 30_000)
    usual = socketsOf(server)
  })

  test.for<[string, (socket: Socket) => unknown]>([
    ['closes at once', socket => socket.end()],
    ['is reset', socket => socket.resetAndDestroy()],
    ['closes in the middle of its hello', socket => socket.end(HALF_HELLO)],
    ['speaks plain text', socket => socket.write('PING\r\n')],
    ['has no certificate', socket => secure(port, null, socket)],
    ['has the certificate of another CA', socket => secure(port, 'stranger', socket)],
    ['closes its side after the handshake', socket => secure(port, 'client', socket).end('PING\r\n')],
    ['quits and does not close', socket => secure(port, 'client', socket).write('QUIT\r\n')],
    [
      'sends a damaged record after the handshake',
      async socket => {
        // Through a relay, because a socket that TLS has taken over cannot be written to.
        const relay = createServer(inner =>
          kept(inner).pipe(socket, { end: false }).pipe(inner, { end: false }),
        )
        await once(relay.listen(0, '127.0.0.1'), 'listening')
        await new RawClient(secure((relay.address() as AddressInfo).port), 30_000).send('PING')
        relay.close()
        socket.write(Buffer.concat([Buffer.from([0x17, 3, 3, 0, 32]), Buffer.alloc(32)]))
      },
    ],
  ])('a connection to the TLS port that %s leaves no descriptor', async ([, act]) => {
    await settles()
    const socket = await plain(port)
    await settles(1)
    await act(socket)
    await settles()
  })

  test('the checks of a load balancer cause no warning', async () => {
    server.takeNews()
    for (const bytes of ['', '', 'PING\r\n']) await closed((await plain(port)).resume().end(bytes))
    let news = ''
    await expect.poll(() => (news += server.takeNews())).toContain('wrong version number')
    expect(news).not.toContain('closed during the TLS handshake')
  })

  test('handshakes take places of maxclients, and then those of the lobby', async () => {
    await settles()
    const first = await plain(port)
    for (let n = 2; n < MAX_CLIENTS; n++) await plain(port)
    await settles(MAX_CLIENTS - 1)
    for (const socket of [await plain(server.port), secure(port)]) {
      expect(show(await new RawClient(socket, 30_000).next())).toBe(FULL)
    }
    await settles(MAX_CLIENTS - 1)
    for (let n = 0; n < LOBBY_PLACES + 22; n++) await plain(port)
    await expect.poll(info).toContain('rejected_connections:24\\r')
    await settles(MAX_CLIENTS - 1 + LOBBY_PLACES)
    expect(show(await new RawClient(secure(port), 30_000).send('aUTH', 'secret'))).toBe('+OK')
    expect(show(await new RawClient(secure(port, 'client', first), 30_000).send('AUTH', 'secret'))).toBe(
      '+OK',
    )
  })

  describe.for(['plain', 'TLS'])('without the password, over %s', kind => {
    const open = async () => {
      await settles()
      return new RawClient(kind === 'TLS' ? secure(port) : await plain(server.port), 30_000)
    }
    /** Each gets an error of about 150 bytes. */
    const UNKNOWN = `${'x'.repeat(100)}\r\n`

    test('a client that never reads is closed (CVE-2025-21605)', async () => {
      const client = await open()
      client.stopReading()
      server.takeNews()
      client.write(UNKNOWN.repeat(200_000))
      await closed(client.socket)
      let news = ''
      await expect.poll(() => (news += server.takeNews())).toContain('overcoming of output buffer limits')
      expect(Number(/omem=(\d+)/.exec(news)![1])).toBeLessThan(ioThreads.length > 0 ? 600_000 : 200_000)
    })

    test('a client may pipeline as much before AUTH as with Redis', async () => {
      const requests = [...Array.from({ length: 480 }, () => ['PING']), ['HELLO', '3'], ['AUTH', 'secret']]
      const client = await open()
      await client.pipeline(requests.slice(0, -2))
      expect(show((await client.pipeline(requests)).at(-1)!)).toBe('+OK')
    })

    // A sentinel has no RESET.
    if (start === startSentinel) return
    test('a client that has logged in before RESET is not limited', async () => {
      const client = await open()
      await client.pipeline([['HELLO', '2', 'AUTH', 'default', 'secret'], ['RESET']])
      client.stopReading()
      const sent = 100_000
      client.write(UNKNOWN.repeat(sent))
      await expect.poll(async () => show(await admin.send('CLIENT', 'LIST'))).toMatch(/omem=\d{7}/)
      client.socket.resume()
      for (let n = 0; n < sent; n++) await client.next()
      expect(show(await client.send('PING'))).toMatch(/^-NOAUTH/)
    })
  })

  test('a handshake has a deadline, which a trickle of bytes does not extend', async () => {
    const port = await freePort()
    const hasty = await start({ args: asArguments({ 'tls-port': port, timeout: 1, ...files.directives }) })
    const [silent, slow] = [await plain(port), await plain(port)]
    slow.write(HALF_HELLO)
    const trickle = setInterval(() => slow.write('\0'), 200)
    onTestFinished(() => clearInterval(trickle))
    await Promise.all([once(silent.resume(), 'end'), closed(slow)])
    await expect.poll(() => hasty.output).toContain('no TLS handshake within 1 seconds (addr=127.0.0.1:')
    await hasty.stop()
  })
})

describe('with few descriptors', () => {
  let server: ServerProcess
  let admin: RawClient
  let port: number
  const send = async (...words: (string | number)[]) => show(await admin.send(...words))

  beforeAll(async () => {
    port = await freePort()
    server = await startHoldfast({
      openFiles: 80,
      args: asArguments({ 'tls-port': port, ...files.directives }),
    })
    admin = await server.connect({ patienceMs: 30_000 })
    await send('SET', 'k', 'v')
  })

  /** A port that accepts connections and never replies. */
  async function mute() {
    const sockets: Socket[] = []
    const target = createServer(socket => sockets.push(kept(socket)))
    await once(target.listen(0, '127.0.0.1'), 'listening')
    onTestFinished(() => void target.close())
    return { port: (target.address() as AddressInfo).port, sockets }
  }

  test('links whose peer never answers, or that cannot even be tried, end and say why', async () => {
    const target = await mute()
    await send('CONFIG', 'SET', 'tls-cluster', 'yes', 'tls-replication', 'yes', 'repl-timeout', 1)
    expect(await send('MIGRATE', '127.0.0.1', target.port, 'k', 0, 100)).toMatch(/^-IOERR/)
    await send('REPLICAOF', '127.0.0.1', target.port)
    await expect.poll(() => server.output).toContain('Timeout connecting to the MASTER')
    await send('CONFIG', 'SET', 'bind-source-addr', 'junk')
    await expect.poll(() => server.output).toContain('is not an IP address: junk')
    await send('REPLICAOF', 'NO', 'ONE')
    expect(await send('MIGRATE', '127.0.0.1', target.port, 'k', 0, 100)).toMatch(/^-IOERR/)
    await send('CONFIG', 'SET', 'tls-cluster', 'no', 'tls-replication', 'no', 'bind-source-addr', '')
    expect(target.sockets.length).toBeGreaterThan(1)
    for (const socket of target.sockets) socket.resume()
    await expect.poll(() => target.sockets.every(socket => socket.destroyed)).toBe(true)
  })

  test('silent connections to the TLS port leave enough for a save', async () => {
    for (let n = 0; n < 100; n++) await plain(port)
    await expect.poll(() => send('INFO', 'stats')).toMatch(/rejected_connections:[1-9]/)
    expect(await send('SAVE')).toBe('+OK')
  })

  test('so do migrations whose clients have left', async () => {
    const target = await mute()
    await expect.poll(() => socketsOf(server)).toBeLessThan(10)
    for (let n = 0; n < 100; n++) {
      const client = await server.connect()
      client.write(`PING\r\nMIGRATE 127.0.0.1 ${target.port} k 0 600000 COPY\r\n`)
      await client.next().catch(() => {})
      client.close()
    }
    expect(target.sockets.length).toBeGreaterThan(10)
    expect(await send('SAVE')).toBe('+OK')
    // The files of the save are closed in the background.
    await expect.poll(() => readdirSync(`/proc/${server.pid}/fd`).length).toBeLessThan(76)
  })
})
