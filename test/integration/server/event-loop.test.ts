/*
 * Our own event loop. All other tests with processes use it too; the project `node-loop` repeats those of
 * sockets without it.
 */
import { spawnSync } from 'node:child_process'
import { createHash, randomBytes } from 'node:crypto'
import { once } from 'node:events'
import { readdirSync, readFileSync } from 'node:fs'
import { afterEach, beforeAll, describe, expect, test } from 'vitest'
import { node } from '../../support/programs.ts'
import { type Arg, encodeRequest, type RawClient } from '../../support/raw-client.ts'
import { plain } from '../../support/reply.ts'
import { type ServerProcess, startHoldfast } from '../../support/servers.ts'

const MB = 1024 * 1024
const PATIENCE_MS = 60_000

const ask = async (client: RawClient, ...argv: Arg[]) => plain(await client.send(...argv))
const digest = (bytes: Uint8Array | string) =>
  createHash('sha1')
    .update(bytes as string, 'latin1')
    .digest('hex')
const info = async (client: RawClient, name: string) =>
  new RegExp(`^${name}:(.*)\r`, 'm').exec((await ask(client, 'INFO')) as string)?.[1]

describe('in our event loop', () => {
  const opened: RawClient[] = []
  let server: ServerProcess
  let admin: RawClient

  beforeAll(async () => {
    server = await startHoldfast({ args: ['--io-threads', '1'] })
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

  /** How many descriptors our epoll set has: it is the one that has libuv's, and was made after it. */
  function watched(): number {
    const directory = `/proc/${server.pid}/fdinfo`
    const members = (fd: string) => {
      try {
        return [...readFileSync(`${directory}/${fd}`, 'latin1').matchAll(/^tfd: +(\d+)/gm)].map(m => m[1]!)
      } catch {
        // It has just been closed.
        return []
      }
    }
    const sets = readdirSync(directory).filter(fd => members(fd).length > 0)
    return members(sets.find(fd => members(fd).some(member => sets.includes(member)))!).length - 1
  }

  // A Node that no longer shows its functions fails here: see shared/io/loop/bare-calls.ts.
  test('it reads the sockets, with bare calls', async () => {
    await expect.poll(watched).toBe(1)
    const client = await open()
    expect(watched()).toBe(2)
    client.close()
    await expect.poll(watched).toBe(1)
    expect(server.output).not.toContain('event loop')
  })

  test('a reset that arrives with a blocking request takes no element', async () => {
    const [waiting, resetting] = [await open(), await open()]
    const popped = ask(waiting, 'BLPOP', 'jobs', 0)
    await expect.poll(() => info(admin, 'blocked_clients')).toBe('1')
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

  test('short and long requests keep their order', async () => {
    const clients = await Promise.all(Array.from({ length: 4 }, open))
    const written = clients.map(async (client, key) => {
      const parts: Buffer[] = []
      for (const size of [4096, 5000, 2 * MB, 4000, 70_000, 8192, 300_000]) {
        const burst = [5, 7, size, 9].map(n => randomBytes(n))
        parts.push(...burst)
        for (const part of burst) client.write(encodeRequest(['APPEND', key, part]))
        for (const _ of burst) await client.next()
      }
      expect(digest((await ask(client, 'GET', key)) as string)).toBe(digest(Buffer.concat(parts)))
    })
    await Promise.all(written)
  })

  test('more clients than one round takes are served at once, and noticed when they leave', async () => {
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
    for (count = 0; count < 10_000 && (await ask(admin, 'PUBLISH', 'stuck', message(0))) === 1;) count++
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

test("without it, the log says so and Node's serves", async () => {
  const server = await startHoldfast({ env: { HOLDFAST_EVENT_LOOP: '0' } })
  expect(await info(await server.connect(), 'multiplexing_api')).toBe('epoll')
  expect(server.output).toContain("Node's event loop serves the connections (HOLDFAST_EVENT_LOOP is 0)")
})

/** Runs code in a process with the loop, where `connection` is accepted, open, and not yet read. */
function withConnection(code: string) {
  const io = new URL('../../../shared/io/', import.meta.url)
  const program = `
    import { once } from 'node:events'
    import { connect, createServer } from 'node:net'
    import { duplicate } from '${io}libc.ts'
    import { own } from '${io}loop/own-loop.ts'
    import { startLoop } from '${io}loop/start-loop.ts'
    import { Dialled } from '${io}net/dialled.ts'
    import { Connection } from '${io}net/connection.ts'
    startLoop({ notice: console.log })
    const listener = createServer({ pauseOnConnect: true, allowHalfOpen: true }).listen(0, '127.0.0.1')
    await once(listener, 'listening')
    const peer = connect(listener.address().port, '127.0.0.1').on('error', () => {})
    const connection = new Connection((await once(listener, 'connection'))[0])
    const say = console.log
    const rounds = async () => { for (let i = 0; i < 20; i++) await new Promise(setImmediate) }
    ${code}`
  const options = { encoding: 'latin1', timeout: PATIENCE_MS } as const
  const { status, stderr, stdout } = spawnSync(node, ['--input-type=module', '-e', program], options)
  return { status, stderr, said: stdout.trim().split('\n') }
}

describe('a connection', () => {
  test('while it is paused, it does not hear that the peer has closed its side', () => {
    const { said } = withConnection(`
      await once(peer.end('request'), 'finish')
      connection.open({
        async data(chunk, n) {
          say(chunk.latin1Slice(0, n))
          connection.pause(true)
          await rounds()
          say('resumed')
          connection.pause(false)
        },
        closed() { say('closed'); process.exit() },
      })`)
    expect(said).toEqual(['request', 'resumed', 'closed'])
  })

  test('what it queues for the end of the round runs, and what that queues runs last', () => {
    const { said } = withConnection(`
      connection.open({
        data() {
          own.loop.soon(() => own.loop.soon(() => { say('nested'); process.exit() }))
          own.loop.soon(() => say('soon'))
          Promise.resolve().then(() => say('promise'))
          process.nextTick(say, 'tick')
        },
      })
      peer.write('request')`)
    expect(said.toSorted()).toEqual(['nested', 'promise', 'soon', 'tick'])
    expect(said.at(-1)).toBe('nested')
  })

  test('one that is resumed while it connects obeys a later pause', () => {
    const { said } = withConnection(`
      const events = { data() { say('read'); process.exit() } }
      const opened = new Promise(resolve => (events.opened = resolve))
      const dialled = new Dialled({ host: '127.0.0.1', port: listener.address().port }, null, events)
      dialled.pause(true)
      dialled.pause(false)
      const [[other]] = await Promise.all([once(listener, 'connection'), opened])
      await rounds()
      dialled.pause(true)
      await new Promise(written => other.write('request', written))
      await rounds()
      say('resumed')
      dialled.pause(false)`)
    expect(said).toEqual(['resumed', 'read'])
  })

  test('a promise that it resolves needs no other event', () => {
    const { said } = withConnection(`
      await rounds()
      await new Promise(data => { connection.open({ data }); peer.write('request') })
      say('resolved')
      process.exit()`)
    expect(said).toEqual(['resolved'])
  })

  test('once it is closed, a duplicate of its descriptor causes no events', () => {
    const { said } = withConnection(`
      const { readdirSync, readFileSync } = await import('node:fs')
      const info = fd => { try { return readFileSync('/proc/self/fdinfo/' + fd, 'latin1') } catch { return '' } }
      const isInSet = () => readdirSync('/proc/self/fdinfo').some(fd => RegExp('tfd: +' + connection.fd + ' ').test(info(fd)))
      connection.open({ closed() {} })
      duplicate(connection.fd)
      say(isInSet())
      connection.socket.destroy()
      say(isInSet())
      process.exit()`)
    expect(said).toEqual(['true', 'false'])
  })

  test('its exception ends the process', () => {
    const { status, stderr } = withConnection(`
      connection.open({ data() { throw new Error('a fault') } })
      peer.write('request')`)
    expect([status, stderr.includes('Error: a fault')]).toEqual([1, true])
  })
})
