// The advisories about connections, before and after authentication; docs/security.md lists them.
import { once } from 'node:events'
import { readFileSync } from 'node:fs'
import { connect } from 'node:net'
import { join } from 'node:path'
import { connect as connectTls } from 'node:tls'
import { beforeAll, expect, test } from 'vitest'
import { freePort } from '../../support/free-port.ts'
import { encodeRequest, RawClient } from '../../support/raw-client.ts'
import { plain, show } from '../../support/reply.ts'
import { type ServerProcess, startHoldfast, startSentinel } from '../../support/servers.ts'

const directory = join(import.meta.dirname, '../../support/kubernetes')
const [cert, key] = [join(directory, 'api-cert.pem'), join(directory, 'api-key.pem')]
const MIB = 1024 * 1024

let server: ServerProcess
let admin: RawClient
let tlsPort: number

async function known(client: RawClient | Promise<RawClient> = server.connect()): Promise<RawClient> {
  expect(show(await (await client).send('AUTH', 'secret'))).toBe('+OK')
  return client
}

beforeAll(async () => {
  tlsPort = await freePort()
  const tls = [
    '--tls-port',
    String(tlsPort),
    '--tls-cert-file',
    cert,
    '--tls-key-file',
    key,
    '--tls-auth-clients',
    'no',
  ]
  server = await startHoldfast({ args: ['--requirepass', 'secret', ...tls] })
  admin = await known()
})

async function statistic(field: string): Promise<number> {
  return Number(new RegExp(`^${field}:(\\d+)`, 'm').exec(plain(await admin.send('INFO')) as string)![1])
}

test('CVE-2026-27623: empty requests of each form before a request of another', async () => {
  const client = await server.connect()
  for (const empty of ['*0\r\n', '*-1\r\n', '\r\n', '*0\r\n\n*-7\r\n']) {
    for (const request of ['PING\r\n', '*1\r\n$4\r\nPING\r\n']) {
      client.write(empty + request)
      expect(show(await client.next())).toMatch(/^-NOAUTH/)
    }
  }
  client.close()
})

test.each([
  ['*11\r\n', 'unauthenticated multibulk length'],
  ['*1\r\n$16385\r\n', 'unauthenticated bulk length'],
])('without the password, also after RESET, %j is too large', async (request, reason) => {
  const client = await known()
  await client.send('RESET')
  client.write(request)
  expect(show(await client.next())).toBe(`-ERR Protocol error: ${reason}`)
  await client.untilClosed()
})

test('CVE-2025-46686: arguments and queued commands count against client-query-buffer-limit', async () => {
  await admin.send('CONFIG', 'SET', 'client-query-buffer-limit', '1mb')
  const [wide, queuing] = [await known(), await known()]
  wide.write(`*2147483647\r\n${'$0\r\n\r\n'.repeat(MIB / 4)}`)
  await wide.untilClosed()
  const transaction = (count: number) => [
    ['MULTI'],
    ...Array(count).fill(['SET', 'k', 'x'.repeat(MIB / 4)]),
    ['EXEC'],
  ]
  await queuing.pipeline([...transaction(3), ...transaction(3)])
  queuing.write(Buffer.concat(transaction(6).map(encodeRequest)))
  await queuing.untilClosed()
  await admin.send('CONFIG', 'SET', 'client-query-buffer-limit', '1gb')
})

test('CVE-2025-48367: connections that fail before they are accepted keep nobody out', async () => {
  server.pause()
  const waiting: Promise<RawClient>[] = []
  for (let i = 0; i < 50; i++) {
    const socket = connect(i % 2 === 0 ? server.port : tlsPort, '127.0.0.1')
    await once(socket, 'connect')
    await once(socket.resetAndDestroy(), 'close')
    if (i % 10 === 0) waiting.push(server.connect())
  }
  server.resume()
  for (const client of waiting) (await known(client)).close()
})

test('CVE-2026-56684, CVE-2026-81934: TLS clients with unread requests kill each other', async () => {
  const secure = async () => {
    const ca = readFileSync(cert)
    const socket = connectTls({ port: tlsPort, host: '127.0.0.1', ca, checkServerIdentity: () => undefined })
    await once(socket, 'secureConnect')
    return known(new RawClient(socket, 10_000))
  }
  const clients = await Promise.all([secure(), secure(), secure(), secure()])
  const requests = [
    ['CLIENT', 'KILL', 'LADDR', `127.0.0.1:${tlsPort}`, 'SKIPME', 'no'],
    ['SET', 'killed', 'x'.repeat(50_000)],
  ]
  server.pause()
  for (const client of clients) client.write(Buffer.concat(requests.map(encodeRequest)))
  server.resume()
  await Promise.all(clients.map(client => client.untilClosed()))
  expect(show(await admin.send('EXISTS', 'killed'))).toBe(':0')
})

test('CVE-2026-23479, CVE-2026-82631, CVE-2026-130822: clients are evicted while waiting ones are served', async () => {
  await admin.pipeline([
    ['CLIENT', 'NO-EVICT', 'on'],
    ['CONFIG', 'SET', 'maxmemory-clients', '20mb'],
  ])
  const [writer, ...waiting] = await Promise.all([known(), known(), known(), known(), known()])
  for (const client of waiting) {
    client.write(encodeRequest(['BLMOVE', 'ring', 'ring', 'LEFT', 'LEFT', 0]))
    client.stopReading()
  }
  await expect.poll(() => statistic('blocked_clients')).toBe(4)
  writer.write(encodeRequest(['RPUSH', 'ring', Buffer.alloc(12 * MIB)]))
  await expect.poll(() => statistic('blocked_clients')).toBe(0)
  expect(await statistic('evicted_clients')).toBeGreaterThan(0)
  expect(show(await admin.send('LLEN', 'ring'))).toBe(':1')
  for (const client of [writer, ...waiting]) client.close()
})

test('a line end in a value of SENTINEL SET adds no line to the file', async () => {
  const sentinel = await startSentinel({ config: `sentinel monitor m 127.0.0.1 ${server.port} 1\n` })
  const client = await sentinel.connect()
  const text = 'a\r\nrequirepass other\n'
  const replies = await client.pipeline([
    ['SENTINEL', 'SET', 'm', 'auth-pass', text, 'auth-user', text, 'rename-command', text, text],
    ['SENTINEL', 'CONFIG', 'SET', 'sentinel-pass', text],
    ['SENTINEL', 'MONITOR', text, '127.0.0.1', server.port, 1],
    ['SENTINEL', 'FLUSHCONFIG'],
  ])
  expect(replies.map(show)).toEqual(['+OK', '+OK', '+OK', '+OK'])
  await sentinel.kill9()
  const restarted = await (await sentinel.start()).connect()
  expect(show(await restarted.send('SENTINEL', 'GET-MASTER-ADDR-BY-NAME', text))).toBe(
    `*2\n$127.0.0.1\n$${server.port}`,
  )
})
