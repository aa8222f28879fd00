/*
 * The `tls-` directives, here and in Redis 8.8: by CONFIG SET and at start, for clients and for the
 * connections that a replica, MIGRATE and a sentinel open. Both meet the same expectations.
 */
import { once } from 'node:events'
import { copyFileSync } from 'node:fs'
import type { AddressInfo } from 'node:net'
import { connect, createServer, type TLSSocket } from 'node:tls'
import { afterAll, beforeAll, describe, expect, onTestFinished, test } from 'vitest'
import { asArguments, Certificates } from '../support/certificates.ts'
import { freePort } from '../support/free-port.ts'
import { hasOracles } from '../support/oracles.ts'
import { RawClient } from '../support/raw-client.ts'
import { show } from '../support/reply.ts'
import { type ServerProcess, startSentinel, startServer } from '../support/servers.ts'
import { makeFiles, PASSPHRASE, type TlsCase, tlsCases, type Visitor } from './tls-cases.ts'

const files = new Certificates()
beforeAll(() => makeFiles(files))
afterAll(() => files.remove())

const located = (text: string) => text.replaceAll('@/', `${files.directory}/`)
const inDirectory = (set: Record<string, string>) =>
  Object.fromEntries(Object.entries(set).map(([name, value]) => [name, located(value)]))
const titled = (cases: TlsCase[]) => cases.map(each => [JSON.stringify(each.set), each] as const)

function open(port: number, { shows = 'client', ...options }: Visitor): TLSSocket {
  const trust = { ca: files.read('ca.crt'), checkServerIdentity: () => undefined }
  // Without its CA a client could not complete its own chain, which the server must be left to do or not.
  const verifying = options.rejectUnauthorized ? trust : {}
  return connect({ host: '127.0.0.1', port, ...files.shown(shows), ...verifying, ...options })
}

/** What a client sees that sends PING. */
async function visit(port: number, visitor: Visitor): Promise<string> {
  let session: Buffer | undefined
  const attempt = async () => {
    const socket = open(port, { ...visitor, ...(session === undefined ? {} : { session }) })
    socket.on('session', given => {
      session = given
    })
    let seen = ''
    socket.once('secureConnect', () => {
      const key = socket.getEphemeralKeyInfo() as { type?: string; size?: number }
      const dh = key.type === 'DH' ? ` dh${key.size}` : ''
      const name = socket.getPeerCertificate().subject?.CN
      seen = `${name} ${socket.getProtocol()} ${socket.getCipher().name}${dh}`
      if (socket.isSessionReused()) seen += ' resumed'
    })
    const client = new RawClient(socket, 30_000)
    const reply = await client.send('PING').catch(error => (client.closed ? null : Promise.reject(error)))
    client.close()
    return reply === null ? 'refused' : seen
  }
  if (visitor.resumes) await attempt()
  return attempt()
}

async function expectVisits(server: ServerProcess, port: number, { visits = [], refused, warns }: TlsCase) {
  for (const [visitor, seen] of visits)
    expect(await visit(port, visitor), JSON.stringify(visitor)).toMatch(seen)
  if (server.maker !== 'holdfast') return
  let news = ''
  await expect.poll(() => (news += server.takeNews())).toContain(located(refused ?? warns ?? ''))
}

/** A TLS port that notes who connects, as `<server name> <certificate>`, and hangs up. */
async function peer(shows: string) {
  const visitors: string[] = []
  const options = { ...files.shown(shows), requestCert: true, ca: files.read('ca.crt') }
  const server = createServer(options, socket => {
    const seen = `${socket.servername || 'unnamed'} ${socket.getPeerCertificate().subject?.CN}`
    let spoke = false
    socket.on('error', () => {}).on('close', () => visitors.push(spoke ? seen : 'distrusted'))
    socket.once('data', () => {
      spoke = true
      socket.destroy()
    })
  })
  server.on('tlsClientError', () => visitors.push('distrusted'))
  await once(server.listen(0, '127.0.0.1'), 'listening')
  onTestFinished(() => void server.close())
  const first = async () => {
    await expect.poll(() => visitors.length, { interval: 10 }).toBeGreaterThan(0)
    return visitors[0]
  }
  return { port: (server.address() as AddressInfo).port, first }
}

const asClient = { 'tls-client-cert-file': '@/client.crt', 'tls-client-key-file': '@/client.key' }
const locked = { 'tls-client-cert-file': '@/server.crt', 'tls-client-key-file': '@/locked.key' }
/** Directives, the host to connect to, the certificate there, and what is seen there. */
const OUTGOING: [Record<string, string>, string, string, string][] = [
  [{}, '127.0.0.1', 'rsa', 'unnamed server'],
  [asClient, 'localhost', 'rsa', 'localhost client'],
  [{ 'tls-client-cert-file': '@/client.crt' }, '127.0.0.1', 'rsa', 'unnamed server'],
  [{ ...locked, 'tls-client-key-file-pass': PASSPHRASE }, '127.0.0.1', 'chain', 'unnamed server'],
  [{}, '127.0.0.1', 'stranger', 'distrusted'],
  [{ 'tls-auth-clients': 'no' }, '127.0.0.1', 'expired', 'distrusted'],
  [{ 'tls-ca-cert-dir': '@/hashed' }, '127.0.0.1', 'stranger', 'distrusted'],
  [{ 'tls-ca-cert-dir': '@/others' }, '127.0.0.1', 'stranger', 'unnamed server'],
  [{ 'tls-protocols': 'TLSv1.2', 'tls-ciphers': 'aECDSA' }, '127.0.0.1', 'rsa', 'distrusted'],
]

describe.for(['holdfast', 'redis-8.8'] as const)('%s', maker => {
  const it = test.skipIf(maker !== 'holdfast' && !hasOracles)
  const cases = tlsCases.filter(({ departs }) => maker === 'holdfast' || departs === undefined)
  // Node's switch for accepting any certificate must not count.
  const env = { NODE_TLS_REJECT_UNAUTHORIZED: '0' }
  let server: ServerProcess
  let admin: RawClient
  let port: number

  beforeAll(async () => {
    if (maker !== 'holdfast' && !hasOracles) return
    port = await freePort()
    server = await startServer(maker, { env, args: asArguments({ 'tls-port': port, ...files.directives }) })
    admin = await server.connect({ patienceMs: 30_000 })
  })

  const configSet = async (pairs: string[][]) =>
    show(await admin.send('CONFIG', 'SET', ...pairs.flat().map(word => Buffer.from(word))))

  /** Sets directives until the end of the test. */
  async function change(set: Record<string, string>): Promise<string> {
    const before: string[][] = []
    for (const name of Object.keys(set)) {
      const { items } = (await admin.send('CONFIG', 'GET', name)) as { items: { text: string }[] }
      before.push([name, items[1]!.text])
    }
    if (before.length === 0) return '+OK'
    onTestFinished(async () => expect(await configSet(before)).toBe('+OK'))
    server.takeNews()
    return configSet(Object.entries(inDirectory(set)))
  }

  it.for(titled(cases))('CONFIG SET %s', async ([, each]) => {
    expect(await change(each.set)).toMatch(each.refused === undefined ? /^\+OK/ : /^-ERR CONFIG SET failed/)
    await expectVisits(server, port, each)
    if (each.refused !== undefined) expect(await visit(port, {})).toMatch(/^server /)
  })

  it.for(titled(cases.filter(({ atStart }) => atStart)))('start with %s', async ([, each]) => {
    for (const sentinel of [false, true]) {
      const port = await freePort()
      const args = asArguments({ 'tls-port': port, ...files.directives, ...inDirectory(each.set) })
      const starting = sentinel ? startSentinel({ args }, maker) : startServer(maker, { args })
      if (each.refused === undefined) {
        await expectVisits(await starting, port, each)
        await (await starting).stop()
      } else
        await expect(starting).rejects.toThrow(maker === 'holdfast' ? located(each.refused) : 'ended with 1')
    }
  })

  it('CONFIG SET of the same path reads new files, and CONFIG SET of the port does not', async () => {
    const put = (name: string) => {
      for (const end of ['crt', 'key'])
        copyFileSync(files.path(`${name}.${end}`), files.path(`${maker}.${end}`))
    }
    put('server')
    await change({ 'tls-cert-file': `@/${maker}.crt`, 'tls-key-file': `@/${maker}.key` })
    for (const [name, directive, path] of [
      ['rsa', 'tls-cert-file', `${maker}.crt`],
      ['client', 'tls-key-file', `${maker}.key`],
      ['server', 'tls-ca-cert-file', 'ca.crt'],
    ] as const) {
      put(name)
      expect(await configSet([[directive, files.path(path)]])).toBe('+OK')
      expect(await visit(port, {})).toMatch(new RegExp(`^${name} `))
    }
    files.write(`${maker}.crt`, 'half of it')
    expect(await configSet([['tls-cert-file', files.path(`${maker}.crt`)]])).toMatch(/^-ERR/)
    port = await freePort()
    expect(await configSet([['tls-port', String(port)]])).toBe('+OK')
    expect(await visit(port, {})).toMatch(/^server /)
  })

  it('a CA counts as soon as its link is in the directory, whatever became of the other files', async () => {
    files.link(`later-${maker}`, {})
    files.write(`later-${maker}.crt`, files.read('server.crt'))
    await change({ 'tls-ca-cert-dir': `@/later-${maker}`, 'tls-cert-file': `@/later-${maker}.crt` })
    files.write(`later-${maker}.crt`, 'half of it')
    expect(await visit(port, { shows: 'stranger' })).toBe('refused')
    files.link(`later-${maker}`, { [`${files.hash('other-ca')}.0`]: 'other-ca.crt' })
    expect(await visit(port, { shows: 'stranger' })).toMatch(/^server /)
  })

  it('tls-auth-clients-user logs in the enabled user whom a valid certificate names', async () => {
    const whoIs = async (shows: string | null) => {
      const client = new RawClient(open(port, { shows }), 30_000)
      return show(await client.send('ACL', 'WHOAMI').finally(() => client.close()))
    }
    for (const [user, state] of Object.entries({ client: 'on', stranger: 'on', rsa: 'off' })) {
      await admin.send('ACL', 'SETUSER', user, state, '>secret', '+@all')
    }
    expect(await whoIs('client')).toContain('default')
    await change({ 'tls-auth-clients-user': 'cn', 'tls-auth-clients': 'optional' })
    expect(await whoIs('client')).toContain('client')
    for (const shows of ['server', 'rsa', null]) expect(await whoIs(shows)).toContain('default')
    expect(show(await admin.send('ACL', 'LOG'))).toMatch(/tls-cert.*rsa.*tls-cert.*server/s)
    expect(show(await admin.send('INFO', 'stats'))).toContain('acl_access_denied_tls_cert:2')
    if (maker === 'holdfast') {
      // Redis 8.8.0 ends the name at the zero byte.
      files.makeWithZero('zero', 'client\0other')
      expect(await whoIs('zero')).toBe('$default')
      expect(show(await admin.send('ACL', 'LOG', 1))).toMatch(/client\\x00other/)
      // Valkey's value.
      await admin.send('ACL', 'SETUSER', 'id://b', 'on', '+@all')
      await configSet([['tls-auth-clients-user', 'URI']])
      expect([await whoIs('workload'), await whoIs('client')]).toEqual(['$id://b', '$default'])
    }
    await configSet([
      ['tls-auth-clients', 'no'],
      ['tls-auth-clients-user', 'CN'],
    ])
    expect(await whoIs('stranger')).toContain('default')
  })

  it.for(OUTGOING)(
    'a replica and MIGRATE with %j to %s, which shows %s',
    async ([set, host, shows, seen]) => {
      expect(await change({ ...set, 'tls-replication': 'yes', 'tls-cluster': 'yes' })).toBe('+OK')
      const [target, primary] = [await peer(shows), await peer(shows)]
      await admin.send('SET', 'k', 'v')
      expect(show(await admin.send('MIGRATE', host, target.port, 'k', 0, 20_000))).toMatch(/^-IOERR/)
      // Redis names the server only as a replica.
      const named = maker === 'holdfast' ? seen : seen.replace('localhost', 'unnamed')
      expect(await target.first()).toBe(named)
      await admin.send('REPLICAOF', host, primary.port)
      const first = await primary.first()
      await admin.send('REPLICAOF', 'NO', 'ONE')
      expect(first).toBe(seen)
    },
  )

  it('a sentinel shows its client certificate, and only to a server that it trusts', async () => {
    const [good, bad] = [await peer('rsa'), await peer('stranger')]
    const config =
      'sentinel resolve-hostnames yes\n' +
      `sentinel monitor good localhost ${good.port} 2\nsentinel monitor bad 127.0.0.1 ${bad.port} 2\n`
    const own = { 'tls-port': await freePort(), 'tls-replication': 'yes' }
    const args = asArguments({ ...own, ...files.directives, ...inDirectory(asClient) })
    const sentinel = await startSentinel({ config, args, env }, maker)
    expect(await good.first()).toBe(maker === 'holdfast' ? 'localhost client' : 'unnamed client')
    expect(await bad.first()).toBe('distrusted')
    await sentinel.stop()
  })
})
