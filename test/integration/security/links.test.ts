/* `encrypt-links`: what a listener between the nodes sees, and whom a node takes for its peer. */
import { once } from 'node:events'
import { readFileSync } from 'node:fs'
import { type AddressInfo, connect, createServer, type Server } from 'node:net'
import { join } from 'node:path'
import { createServer as createTlsServer } from 'node:tls'
import { beforeAll, expect, onTestFinished, test } from 'vitest'
import { encrypts } from '../../../cli/core/io/socket.ts'
import { Conversation } from '../../../shared/io/net/conversation.ts'
import { keyedBy } from '../../../shared/io/tls/link-key.ts'
import { freePort } from '../../support/free-port.ts'
import { type ServerProcess, startHoldfast, startProxy, startSentinel } from '../../support/servers.ts'
import { ask, launch } from '../cli/tool.ts'

const [PASSWORD, SECRET, VALUE] = ['of-applications', 'of-the-nodes', 'a-value-to-hide']
const AUTH = `AUTH ${PASSWORD}`
const LINKS = ['--encrypt-links', 'yes']
const NODE = [...LINKS, '--requirepass', PASSWORD, '--masteruser', 'holdfast-node', '--masterauth', SECRET]
const SHARING = ['--shared-config', 'yes', '--repl-diskless-sync-delay', '0']

let primary: ServerProcess
let seen = ''

const portOf = (server: Server): number => (server.address() as AddressInfo).port

async function listening<T extends Server>(server: T): Promise<T> {
  await once(server.listen(0, '127.0.0.1'), 'listening')
  return server
}

function pingBy(port: number, user: string, password: string): Promise<string> {
  return Conversation.open({ host: '127.0.0.1', port }, 60_000, [user, password], keyedBy([user, password]))
    .then(talk => talk.ask('PING').finally(() => talk.close()))
    .then(String, String)
}

/** Returns a port that leads to that one, and adds all that passes to `seen`. */
async function tapOf(port: number): Promise<string> {
  const tap = createServer(near => {
    const far = connect(port, '127.0.0.1')
    for (const end of [near, far])
      end.on('data', bytes => (seen += bytes.toString('latin1'))).on('error', () => {})
    near.pipe(far).pipe(near)
  })
  onTestFinished(() => void tap.close())
  return String(portOf(await listening(tap)))
}

function expectHidden(...texts: string[]): void {
  expect(seen).not.toBe('')
  for (const text of [PASSWORD, SECRET, VALUE, 'AUTH', ...texts]) expect(seen).not.toContain(text)
  seen = ''
}

beforeAll(async () => {
  primary = await startHoldfast({ args: [...NODE, ...SHARING, '--io-threads', '2'] })
})

test('replicas, sentinels, proxies and tools show neither secrets nor values, and clients stay plain', async () => {
  const tap = await tapOf(primary.port)
  await ask(primary, AUTH, `SET before ${VALUE}`)
  const config = [
    'encrypt-links yes',
    `sentinel monitor shop 127.0.0.1 ${tap} 1`,
    'sentinel auth-user shop holdfast-node',
    `sentinel auth-pass shop ${SECRET}`,
  ]
  const sentinel = await startSentinel({ config: config.join('\n') })
  const env = { HOLDFAST_USER: 'holdfast-node', HOLDFAST_PASSWORD: SECRET }
  const proxy = await startProxy([sentinel.port], { args: LINKS, env })
  const following = ['--replicaof', '127.0.0.1', tap]
  const replica = await startHoldfast({ args: [...NODE, ...SHARING, ...following] })

  await ask(proxy, AUTH, `SET after ${VALUE}`)
  await expect.poll(() => ask(replica, AUTH, 'MGET before after').catch(String)).toEqual([VALUE, VALUE])
  const get = (password: string) =>
    launch(['cli', '-p', tap, 'get', 'after'], {
      env: { HOLDFAST_PASSWORD: password, HOLDFAST_ENCRYPT_LINKS: 'yes' },
    }).ended
  expect(await get(PASSWORD)).toMatchObject({ code: 0, out: `${VALUE}\n` })
  expect(await get('wrong')).toMatchObject({ code: 1, err: expect.stringContaining('refused the password') })

  expectHidden('wrong', 'PING')
})

test('nor do the bus, MIGRATE and the move of a slot', async () => {
  const [port, bus, ownBus] = [await freePort(), await freePort(), await freePort()]
  const [tap, busTap] = [await tapOf(port), await tapOf(bus)]
  const common = [...NODE, ...SHARING, '--cluster-enabled', 'yes', '--cluster-port']
  const announced = ['--cluster-announce-port', tap, '--cluster-announce-bus-port', busTap]
  const source = await startHoldfast({ args: [...common, `${ownBus}`] })
  const target = await startHoldfast({ port, args: [...common, `${bus}`, ...announced] })
  const [from, to] = [await ask(source, AUTH, 'CLUSTER MYID'), await ask(target, AUTH, 'CLUSTER MYID')]
  await ask(source, AUTH, 'CLUSTER ADDSLOTSRANGE 0 16383', `CLUSTER MEET 127.0.0.1 ${tap} ${busTap}`)
  for (const node of [source, target])
    await expect.poll(() => ask(node, AUTH, 'CLUSTER INFO')).toMatch(/state:ok.*known_nodes:2/s)

  // The key a is in slot 15495, and b in 3300.
  await ask(source, AUTH, `SET a ${VALUE}`, `SET b ${VALUE}`)
  await ask(source, AUTH, `CLUSTER MIGRATESLOTS SLOTSRANGE 3300 3300 NODE ${to}`)
  await expect.poll(() => ask(target, AUTH, 'GET b').catch(String)).toBe(VALUE)
  await ask(target, AUTH, `CLUSTER SETSLOT 15495 IMPORTING ${from}`)
  await ask(
    source,
    AUTH,
    `CLUSTER SETSLOT 15495 MIGRATING ${to}`,
    `MIGRATE 127.0.0.1 ${tap} a 0 60000 ${AUTH}`,
  )
  expect(await ask(target, AUTH, 'ASKING', 'GET a')).toBe(VALUE)
  expectHidden(String(from))
})

test('each valid password is a key, so both are during a rotation', async () => {
  const pings = () => Promise.all(['old', 'new'].map(password => pingBy(primary.port, 'shop', password)))
  const refused = expect.stringContaining('alert')
  await ask(primary, AUTH, 'ACL SETUSER shop on >old +ping')
  expect(await pings()).toEqual(['PONG', refused])
  await primary.says(/key of an encrypted link fits no password/)
  await ask(primary, AUTH, 'ACL SETUSER shop >new')
  expect(await pings()).toEqual(['PONG', 'PONG'])
  await ask(primary, AUTH, 'ACL SETUSER shop <old')
  expect(await pings()).toEqual([refused, 'PONG'])
})

test('a certificate is no substitute for the key, even a trusted one', async () => {
  const pem = (name: string) =>
    readFileSync(join(import.meta.dirname, `../../support/kubernetes/api-${name}.pem`))
  const impostor = await listening(createTlsServer({ cert: pem('cert'), key: pem('key') }))
  onTestFinished(() => void impostor.close())
  const { secureContext: _, ...keyed } = keyedBy(['', SECRET])
  const peer = { host: '127.0.0.1', port: portOf(impostor) }
  await expect(Conversation.open(peer, 60_000, ['', SECRET], { ...keyed, ca: pem('cert') })).rejects.toThrow(
    'does not know the key',
  )
  const replica = await startHoldfast({ args: NODE })
  let secured = 0
  impostor.on('secureConnection', () => secured++)
  await ask(replica, AUTH, `REPLICAOF 127.0.0.1 ${peer.port}`)
  await replica.says(/certificate verify failed; the peer lacks encrypt-links/)
  expect(secured).toBe(0)
})

test.each(['1', '0'])(
  'large values pass to a replica with HOLDFAST_EVENT_LOOP=%s, and from it',
  async loop => {
    const fill = (key: string) => `EVAL redis.call('SET',KEYS[1],string.rep('0123456789a',6e5)) 1 ${key}`
    const args = [...NODE, ...SHARING]
    const first = await startHoldfast({ args })
    const second = await startHoldfast({ args, env: { HOLDFAST_EVENT_LOOP: loop } })
    const third = await startHoldfast({ args })
    await ask(first, AUTH, fill('synced'))
    await ask(second, AUTH, `REPLICAOF 127.0.0.1 ${first.port}`)
    await ask(third, AUTH, `REPLICAOF 127.0.0.1 ${second.port}`)
    await expect.poll(() => ask(third, AUTH, 'DBSIZE')).toBe(1)
    await ask(first, AUTH, fill('streamed'))
    const sum = (of: ServerProcess) =>
      ask(
        of,
        AUTH,
        "EVAL_RO return(redis.sha1hex(table.concat(redis.call('MGET',unpack(KEYS))))) 2 synced streamed",
      )
    const wanted = await sum(first)
    expect(wanted).toMatch(/^[0-9a-f]{40}$/)
    await expect.poll(() => sum(third)).toBe(wanted)
  },
)

test('a changed byte ends the link, and is not applied', async () => {
  let isChanging = false
  const tap = createServer(near => {
    const far = connect(primary.port, '127.0.0.1')
    far.on('data', (bytes: Buffer) => {
      if (isChanging && bytes.length > 1000) {
        bytes[500] ^= 1
        isChanging = false
      }
      near.write(bytes)
    })
    for (const end of [near, far])
      end.on('error', () => {}).on('close', () => [near, far].map(s => s.destroy()))
    near.pipe(far)
  })
  onTestFinished(() => void tap.close())
  const replica = await startHoldfast({ args: [...NODE, ...SHARING] })
  await ask(replica, AUTH, `REPLICAOF 127.0.0.1 ${portOf(await listening(tap))}`)
  await expect.poll(() => ask(replica, AUTH, 'INFO replication')).toContain('master_link_status:up')
  isChanging = true
  await ask(primary, AUTH, `SET changed ${'x'.repeat(2000)}`)
  await replica.says(/Successful partial resynchronization/)
  await expect.poll(() => ask(replica, AUTH, 'GET changed')).toBe('x'.repeat(2000))
})

test('a node does not fall back to plain text, and a tool can ask who encrypts', async () => {
  const plain = await startHoldfast()
  const replica = await startHoldfast({ args: [...NODE, '--repl-timeout', '1'] })
  await ask(replica, AUTH, `REPLICAOF 127.0.0.1 ${plain.port}`)
  await replica.says(/sync started.*sync started/s)
  expect(await ask(plain, 'INFO commandstats')).not.toMatch(/auth|psync/)

  const answers = [primary, plain].map(({ port }) =>
    encrypts({ host: '127.0.0.1', port }, { tls: null, timeoutMs: 60_000 }),
  )
  expect(await Promise.all(answers)).toEqual([true, false])
  // MIGRATE may name any server.
  await ask(replica, AUTH, 'REPLICAOF NO ONE', 'SET k v', `MIGRATE 127.0.0.1 ${plain.port} k 0 60000`)
  expect(await ask(plain, 'GET k')).toBe('v')
})
