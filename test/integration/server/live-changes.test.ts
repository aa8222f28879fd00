/* CONFIG SET changes what it names and nothing else, and one that fails changes nothing at all. */
import { once } from 'node:events'
import { existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { type AddressInfo, connect, createServer } from 'node:net'
import { join } from 'node:path'
import { connect as connectTls } from 'node:tls'
import { afterAll, beforeAll, expect, onTestFinished, test } from 'vitest'
import { asArguments, Certificates } from '../../support/certificates.ts'
import { freePort } from '../../support/free-port.ts'
import { RawClient } from '../../support/raw-client.ts'
import { show } from '../../support/reply.ts'
import { type ServerProcess, startHoldfast } from '../../support/servers.ts'

const files = new Certificates()
const blocker = createServer()
let server: ServerProcess
let admin: RawClient
let tlsPort: number
/** A port that another process has on 127.0.0.1. */
let taken: number
const spares: number[] = []

const send = async (...words: (string | number)[]) => show(await admin.send(...words))
const set = (directives: Record<string, string | number>) =>
  send('CONFIG', 'SET', ...Object.entries(directives).flat())
const identity = (name: string) => ({
  'tls-cert-file': files.path(`${name}.crt`),
  'tls-key-file': files.path(`${name}.key`),
})

beforeAll(async () => {
  await once(blocker.listen(0, '127.0.0.1'), 'listening')
  taken = (blocker.address() as AddressInfo).port
  tlsPort = await freePort()
  // A name for 127.0.0.1 that only the resolver understands.
  const own = { bind: '127.1', 'tls-port': tlsPort, 'enable-protected-configs': 'yes' }
  server = await startHoldfast({ args: asArguments({ ...own, ...files.directives }) })
  admin = await server.connect({ patienceMs: 30_000 })
  mkdirSync(join(server.directory, 'bad'))
  writeFileSync(join(server.directory, 'bad/appendonlydir'), '')
})
afterAll(() => {
  blocker.close()
  files.remove()
})

/** The inodes of the server's listening sockets by `address:port`: a socket that was reopened has another. */
function listening(): Record<string, string> {
  const own = (port: number) => [server.port, tlsPort, ...spares].includes(port)
  const rows = readFileSync('/proc/net/tcp', 'latin1').split('\n')
  const found = rows.flatMap(row => {
    const [, local = '', , state, , , , , , inode] = row.trim().split(/ +/)
    const [ip = '', port = ''] = local.split(':')
    if (state !== '0A' || !own(Number.parseInt(port, 16))) return []
    return [[`${Buffer.from(ip, 'hex').reverse().join('.')}:${Number.parseInt(port, 16)}`, inode]]
  })
  return Object.fromEntries(found)
}

async function sparePort(): Promise<number> {
  spares.push(await freePort())
  return spares.at(-1)!
}

/** The reply to PING, with TLS after the name in the server's certificate. */
async function ping(port: number, secure = false, host = '127.0.0.1'): Promise<string> {
  const socket = secure ? connectTls({ host, port, ...files.shown('client') }) : connect(port, host)
  const client = new RawClient(socket, 30_000)
  const reply = await client.send('PING').then(show, error => error.code)
  const name = 'getPeerCertificate' in socket ? `${socket.getPeerCertificate()?.subject.CN} ` : ''
  client.close()
  return name + reply
}

test('a change of certificates touches no socket, also with a host name in bind', async () => {
  const before = listening()
  expect(Object.keys(before)).toHaveLength(2)
  for (const name of ['client', 'server']) {
    expect(await set({ ...identity(name), 'tls-auth-clients': name === 'server' ? 'yes' : 'no' })).toBe('+OK')
    expect([await ping(server.port), await ping(tlsPort, true)]).toEqual(['+PONG', `${name} +PONG`])
  }
  expect(listening()).toEqual(before)
})

test('a change of one port or address leaves the others alone', async () => {
  const before = listening()
  const [plain, other] = [`127.0.0.1:${server.port}`, await sparePort()]
  expect(await set({ 'tls-port': other })).toBe('+OK')
  expect(listening()).toEqual({ [plain]: before[plain], [`127.0.0.1:${other}`]: expect.any(String) })
  expect(await ping(other, true)).toBe('server +PONG')
  expect(await set({ 'tls-port': tlsPort })).toBe('+OK')
  const two = listening()
  expect(await set({ bind: '127.0.0.2 127.0.0.1' })).toBe('+OK')
  expect(listening()).toMatchObject(two)
  expect(await ping(server.port, false, '127.0.0.2')).toBe('+PONG')
  expect(await set({ bind: '127.1', port: tlsPort, 'tls-port': server.port })).toBe('+OK')
  expect([await ping(tlsPort), await ping(server.port, true)]).toEqual(['+PONG', 'server +PONG'])
  expect(await set({ port: server.port, 'tls-port': tlsPort })).toBe('+OK')
  expect(listening()).toEqual(two)
})

test('a wildcard replaces an address, which comes back if the command fails', async () => {
  await set({ requirepass: 'secret' })
  onTestFinished(async () => void (await set({ requirepass: '' })))
  expect(await set({ bind: '*', dir: 'bad', appendonly: 'yes' })).toContain('Unable to turn on AOF')
  expect(await ping(server.port)).toMatch(/^-NOAUTH/)
  expect(await ping(server.port, false, '127.0.0.2')).toBe('ECONNREFUSED')
  expect(await set({ bind: '*' })).toBe('+OK')
  expect(await ping(server.port, false, '127.0.0.2')).toMatch(/^-NOAUTH/)
  const before = listening()
  expect(await set({ bind: '127.0.0.1 192.0.2.1' })).toContain('Failed to bind')
  expect(listening()).toEqual(before)
  expect(await set({ bind: '127.0.0.1' })).toBe('+OK')
  expect(await ping(server.port, false, '127.0.0.2')).toBe('ECONNREFUSED')
})

/** Pairs that are refused, each at another stage. */
const failures = (): Record<string, string | number>[] => [
  { hz: 'x' },
  { dir: 'nowhere' },
  { port: taken },
  { port: tlsPort },
  { bind: '192.0.2.1' },
  { bind: '127.0.0.1 127.0.0.1' },
  { bind: 'name.invalid' },
  { 'tls-ciphers': 'NOSUCH' },
  { maxclients: 4_000_000_000 },
  { dir: 'bad', appendonly: 'yes' },
]

/** Tries the pairs before and after each failure that names other directives. */
async function failWith(pairs: Record<string, string | number>): Promise<void> {
  const before = [listening(), await send('CONFIG', 'GET', '*')]
  for (const failure of failures().filter(each => !Object.keys(each).some(name => name in pairs))) {
    for (const all of [
      { ...pairs, ...failure },
      { ...failure, ...pairs },
    ]) {
      expect(await set(all), JSON.stringify(all)).toMatch(/^-ERR CONFIG SET failed/)
      expect([listening(), await send('CONFIG', 'GET', '*')], JSON.stringify(all)).toEqual(before)
    }
  }
}

test('a failed command leaves sockets, certificates and the OOM score', async () => {
  const score = () => readFileSync(`/proc/${server.pid}/oom_score_adj`, 'latin1')
  const before = score()
  await failWith({ 'tls-port': await sparePort(), port: await sparePort() })
  await failWith({
    ...identity('client'),
    'oom-score-adj': 'absolute',
    'oom-score-adj-values': '990 990 990',
  })
  expect([await ping(tlsPort, true), score()]).toEqual(['server +PONG', before])
})

test('a failed command logs nobody in, and forgets no password', async () => {
  await send('ACL', 'SETUSER', 'default', 'resetpass', '>first')
  await set({ requirepass: 'first' })
  await send('ACL', 'SETUSER', 'default', '>second')
  const waiting = await server.connect()
  await waiting.send('PING')
  await failWith({ requirepass: '' })
  expect(show(await waiting.send('PING'))).toMatch(/^-NOAUTH/)
  expect(show(await waiting.send('AUTH', 'second'))).toBe('+OK')
  waiting.close()
  await set({ requirepass: '' })
})

test('a failed command trims no log and evicts no key', async () => {
  await set({ 'slowlog-log-slower-than': 0 })
  await send('SET', 'k', 'v')
  await set({ 'slowlog-log-slower-than': -1 })
  const before = await send('SLOWLOG', 'GET')
  await failWith({ 'slowlog-max-len': 0, maxmemory: 1, 'maxmemory-policy': 'allkeys-lru' })
  expect([await send('SLOWLOG', 'GET'), await send('EXISTS', 'k')]).toEqual([before, ':1'])
  expect(server.output).not.toContain('the new maxmemory value')
})

test('a failed command neither starts nor stops the append only file', async () => {
  await failWith({ appendonly: 'yes' })
  expect(existsSync(join(server.directory, 'appendonlydir'))).toBe(false)
  await set({ appendonly: 'yes' })
  await expect.poll(() => send('INFO', 'persistence')).toContain('aof_rewrite_in_progress:0')
  await failWith({ appendonly: 'no' })
  expect(await send('INFO', 'persistence')).toMatch(
    /aof_enabled:1.*aof_rewrite_in_progress:0.*aof_rewrites:1\\r/s,
  )
})
