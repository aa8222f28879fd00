/*
 * TLS: clients, replicas and sentinels, of Holdfast and of Redis, on ports that accept only TLS. The test
 * certificate is its own authority.
 */
import { spawnSync } from 'node:child_process'
import { randomBytes } from 'node:crypto'
import { once } from 'node:events'
import { readFileSync } from 'node:fs'
import { request } from 'node:https'
import type { AddressInfo } from 'node:net'
import { join } from 'node:path'
import { connect, createServer } from 'node:tls'
import { afterAll, expect, test } from 'vitest'
import { readInto } from '../../../shared/io/net/read-into.ts'
import { freePort } from '../../support/free-port.ts'
import { node } from '../../support/programs.ts'
import {
  type Maker,
  type ServerProcess,
  startHoldfast,
  startRedis,
  startSentinel,
  stopAll,
} from '../../support/server-process.ts'

const directory = join(import.meta.dirname, '../../support/kubernetes')
const [cert, key] = [join(directory, 'api-cert.pem'), join(directory, 'api-key.pem')]
const own = ['--tls-cert-file', cert, '--tls-key-file', key, '--tls-ca-cert-file', cert]
const shown = ['--cert', cert, '--key', key]

afterAll(stopAll)

interface Secure {
  readonly server: ServerProcess
  /** The TLS port. */
  readonly port: number
}

async function start(maker: Maker, ...args: string[]): Promise<Secure> {
  const port = await freePort()
  const launch = maker === 'redis' ? startRedis : startHoldfast
  const server = await launch({ args: ['--tls-port', String(port), ...own, ...args] })
  return { server, port }
}

function cli(port: number, args: string[], ...words: string[]): string {
  const tls = ['--tls', '--cacert', cert, ...args]
  const { stdout, stderr } = spawnSync(
    'redis-cli',
    ['-h', '127.0.0.1', '-p', String(port), ...tls, ...words],
    {
      encoding: 'utf8',
      timeout: 60_000,
    },
  )
  return (stdout + stderr).trim()
}

/** Calls `read` until the reply is the expected one. */
const until = (read: () => string, wanted: RegExp) => expect.poll(read, { interval: 50 }).toMatch(wanted)

test('a client needs a certificate, unless tls-auth-clients says otherwise', async () => {
  const { server, port } = await start('holdfast')
  expect(cli(port, shown, 'PING')).toBe('PONG')
  expect(cli(port, [], 'PING')).toMatch(/^Error: /)
  await until(() => server.output, /Error accepting a client connection: .*certificate/)
  const plain = await server.connect()
  await plain.send('SET', 'large', 'x'.repeat(1_000_000))
  expect(cli(port, shown, 'GET', 'large')).toHaveLength(1_000_000)
  for (const words of ['optional', 'no']) {
    expect(await plain.send('CONFIG', 'SET', 'tls-auth-clients', words)).toMatchObject({ text: 'OK' })
    expect(cli(port, [], 'PING')).toBe('PONG')
    expect(cli(port, shown, 'PING')).toBe('PONG')
  }
  const other = await freePort()
  await plain.send('CONFIG', 'SET', 'tls-port', other)
  expect(cli(other, [], 'PING')).toBe('PONG')
  const refused = await plain.send('CONFIG', 'SET', 'tls-cert-file', '/nowhere')
  expect(refused).toMatchObject({ text: expect.stringContaining('Unable to update TLS configuration') })
  await until(() => server.output, /Failed to load certificate: \/nowhere: No such file or directory/)
  expect(cli(other, [], 'PING')).toBe('PONG')
  plain.close()
})

test.each([
  [['--tls-cert-file', ''], 'No tls-cert-file configured!'],
  [['--tls-ca-cert-file', ''], 'Either tls-ca-cert-file or tls-ca-cert-dir must be specified'],
  [['--tls-protocols', 'TLSv9'], 'Invalid tls-protocols specified'],
  [['--tls-key-file', cert], 'Failed to load private key: '],
])('what is wrong stops the start and is named: %j', async (args, reason) => {
  for (const launch of [startHoldfast, startSentinel]) {
    const started = launch({ args: ['--tls-port', String(await freePort()), ...own, ...args] })
    await expect(started).rejects.toThrow(reason)
  }
})

test.each<[Maker, Maker]>([
  ['holdfast', 'redis'],
  ['redis', 'holdfast'],
  ['holdfast', 'holdfast'],
])('%s has a replica of %s, with sentinels', async (maker, replicaMaker) => {
  const secure = ['--tls-replication', 'yes', '--repl-diskless-sync-delay', '0']
  const primary = await start(maker, ...secure)
  cli(primary.port, shown, 'SET', 'k', 'v')
  const replica = await start(replicaMaker, ...secure, '--replicaof', `127.0.0.1 ${primary.port}`)
  await until(() => cli(replica.port, shown, 'GET', 'k'), /^v$/)
  const online = new RegExp(`port=${replica.port},state=online`)
  await until(() => cli(primary.port, shown, 'INFO', 'replication'), online)
  const port = await freePort()
  const args = ['--tls-port', String(port), ...own, '--tls-replication', 'yes']
  const config = `sentinel monitor m 127.0.0.1 ${primary.port} 1\nsentinel down-after-milliseconds m 2000\n`
  await startSentinel({ args, config }, 'holdfast')
  await until(() => cli(port, shown, 'SENTINEL', 'REPLICAS', 'm'), new RegExp(`\n${replica.port}\n`))
  await until(() => cli(port, shown, 'SENTINEL', 'FAILOVER', 'm'), /^OK$/)
  await until(
    () => cli(port, shown, 'SENTINEL', 'GET-MASTER-ADDR-BY-NAME', 'm'),
    new RegExp(`${replica.port}$`),
  )
  await until(() => cli(primary.port, shown, 'INFO', 'replication'), /master_link_status:up/)
})

test('the health check of containers takes a port that speaks TLS for alive', async () => {
  const { server, port } = await start('holdfast')
  const check = () => {
    const env = { ...process.env, HOLDFAST_PORT: String(port) }
    return spawnSync(node, [join(import.meta.dirname, '../../../dist/health-check/main.js')], { env }).status
  }
  expect(check()).toBe(0)
  await server.stop()
  expect(check()).toBe(1)
})

/** The status of a GET over HTTPS, which trusts the tests' authority and sends no certificate. */
function statusOf(port: number, path: string): Promise<number | undefined> {
  const { promise, resolve, reject } = Promise.withResolvers<number | undefined>()
  const options = {
    host: '127.0.0.1',
    port,
    path,
    ca: readFileSync(cert),
    checkServerIdentity: () => undefined,
  }
  request(options, answer => {
    answer.resume()
    answer.on('end', () => resolve(answer.statusCode))
  })
    .on('error', reject)
    .end()
  return promise
}

test.each([
  ['server', startHoldfast, '/api/v1/replication'],
  ['sentinel', startSentinel, '/ui/'],
])(
  'control-tls: the control port of a %s speaks HTTPS and nothing else',
  { tags: 'release' },
  async (_, launch, path) => {
    const [secure, port] = [await freePort(), await freePort()]
    const control = ['--control-port', String(port), '--control-tls', 'yes']
    // Also if nothing else uses TLS, and without an authority for clients.
    const alone = ['--tls-cert-file', cert, '--tls-key-file', key]
    const first = await launch({ args: [...control, ...alone] })
    for (const each of ['/healthz', '/metrics', path])
      expect([each, await statusOf(port, each)]).toEqual([each, 200])
    await expect(fetch(`http://127.0.0.1:${port}/healthz`)).rejects.toThrow()
    await first.stop()
    // Clients need a certificate; clients of the control port do not.
    await launch({ args: [...control, '--tls-port', String(secure), ...own] })
    expect(cli(secure, [], 'PING')).toMatch(/^Error: /)
    expect(await statusOf(port, '/healthz')).toBe(200)
    await expect(launch({ args: [...control, '--tls-cert-file', ''] })).rejects.toThrow(
      'No tls-cert-file configured!',
    )
  },
)

test('an accepted socket reads into the given buffer, in order, and nothing while it is paused', async () => {
  const sent = randomBytes(1 << 20)
  const buffer = Buffer.alloc(65536)
  const pieces: Buffer[] = []
  const seen = { inBuffer: 0, whilePaused: 0 }
  const listener = createServer({ cert: readFileSync(cert), key: readFileSync(key) }).listen(0, '127.0.0.1')
  await once(listener, 'listening')
  const { port } = listener.address() as AddressInfo
  connect({ port, host: '127.0.0.1', rejectUnauthorized: false }).end(sent).resume()
  const [accepted] = await once(listener, 'secureConnection')
  const socket = readInto(accepted.pause(), buffer, (bytes, n) => {
    if (bytes === buffer) seen.inBuffer++
    if (socket.isPaused()) seen.whilePaused++
    if (pieces.push(Buffer.from(bytes.subarray(0, n))) % 5 > 0) return
    socket.pause()
    setImmediate(() => socket.resume())
  })
  await once(socket.resume(), 'end')
  listener.close()
  expect(Buffer.concat(pieces).equals(sent)).toBe(true)
  expect(seen.whilePaused).toBe(0)
  expect(seen.inBuffer).toBeGreaterThan(0)
})
