/*
 * Hellos by a user who may only publish, with real processes. A listener on loopback is the stranger whose
 * address they name. Sentinels of all makers must still find each other, with passwords everywhere.
 */
import { once } from 'node:events'
import { type AddressInfo, createServer } from 'node:net'
import { afterAll, beforeAll, describe, expect, test, vi } from 'vitest'
import { type Answer, Conversation } from '../../../shared/io/net/conversation.ts'
import { hasOracles } from '../../support/oracles.ts'
import { type ServerProcess, startSentinel, startServer } from '../../support/servers.ts'

const host = '127.0.0.1'
const CHANNEL = '__sentinel__:hello'
const FAKE = 'f'.repeat(40)
const ADMIN = ['', 'secret'] as const
const APP = ['app', 'app'] as const
const patience = { timeout: 60_000, interval: 50 }
/** The rights that a sentinel needs on a server. */
const WATCHER = `&${CHANNEL} +multi +slaveof +ping +exec +subscribe +config|rewrite +role +publish +info +client`
const serverConfig = `requirepass secret
masterauth secret
repl-diskless-sync-delay 0
user app on >app ~* &* +@all -@dangerous
user watcher on >watching ${WATCHER}
`

let visits = 0
const stranger = createServer(socket => {
  visits++
  socket.destroy()
})
let strange = ''

beforeAll(async () => {
  await once(stranger.listen(0, host), 'listening')
  strange = `${host},${(stranger.address() as AddressInfo).port}`
})

afterAll(() => void stranger.close())

async function ask(to: ServerProcess, login: readonly [string, string], ...words: string[]): Promise<Answer> {
  const conversation = await Conversation.open({ host, port: to.port }, 20_000, login)
  const answer = await conversation.ask(...words).finally(() => conversation.close())
  return answer instanceof Error ? answer.message : answer
}

async function field(sentinel: ServerProcess, name: string): Promise<string> {
  const fields = (await ask(sentinel, ADMIN, 'SENTINEL', 'MASTER', 'm')) as string[]
  return fields[fields.indexOf(name) + 1]!
}

function sentinelConfig(primary: ServerProcess): string {
  return `requirepass secret
sentinel monitor m ${host} ${primary.port} 2
sentinel auth-user m watcher
sentinel auth-pass m watching
`
}

async function startPair(primaryMaker: 'redis' | 'holdfast', more = '') {
  const primary = await startServer(primaryMaker, { config: serverConfig + more })
  const replica = await startServer('holdfast', {
    config: `${serverConfig}replicaof ${host} ${primary.port}\n`,
  })
  await vi.waitUntil(async () => /state=online/.test(String(await ask(primary, ADMIN, 'INFO'))), patience)
  return [primary, replica] as const
}

describe('on a redis-server, which lets applications publish hellos', () => {
  let primary: ServerProcess
  let replica: ServerProcess
  let ours: ServerProcess[]
  const views = (name: string, all = ours) => Promise.all(all.map(sentinel => field(sentinel, name)))

  beforeAll(async () => {
    ;[primary, replica] = await startPair('redis')
    const config = `${sentinelConfig(primary)}user app on >app &* +publish\n`
    ours = await Promise.all([startSentinel({ config }), startSentinel({ config })])
    await vi.waitUntil(async () => (await views('num-other-sentinels')).join() === '1,1', patience)
  })

  test('forged ones change nothing in a sentinel, and do not reach the clients of a replica', async () => {
    const real = `${host},${ours[0]!.port}`
    const id = await ask(ours[0]!, ADMIN, 'SENTINEL', 'MYID')
    const same = `${host},${primary.port}`
    const listener = await replica.connect()
    await listener.send('AUTH', 'secret')
    await listener.send('SUBSCRIBE', CHANNEL, 'end')
    for (const hello of [
      `${strange},${FAKE},9,m,${strange},9`,
      `${real},${id},9,m,${strange},9`,
      `${real},${id},9,m,${host},${replica.port},9`,
      `${strange},${id},0,m,${same},0`,
      `${real},${FAKE},0,m,${same},0`,
      `${real},${id},${Number.MAX_SAFE_INTEGER},m,${same},${Number.MAX_SAFE_INTEGER}`,
      'the last one',
    ]) {
      expect(await ask(primary, APP, 'PUBLISH', CHANNEL, hello)).toBeGreaterThanOrEqual(2)
    }
    for (const sentinel of ours) await expect.poll(() => sentinel.output, patience).toContain('the last one')
    expect(await views('port')).toEqual([`${primary.port}`, `${primary.port}`])
    expect(await views('config-epoch')).toEqual(['0', '0'])
    for (const { output } of ours) expect(output).not.toMatch(/new-epoch|invalid-addr|address-switch|fffff/)
    expect(visits).toBe(0)

    await ask(primary, APP, 'PUBLISH', 'end', 'the end')
    for (let message = ''; !message.includes('the end');) {
      message = JSON.stringify(await listener.next())
      expect(message).not.toContain(strange)
    }
    listener.close()
  })

  test("a sentinel's own port refuses them", async () => {
    const reply = await ask(ours[0]!, APP, 'PUBLISH', CHANNEL, `${strange},${FAKE},9,m,${strange},9`)
    expect(reply).toMatch(/^NOPERM .* SENTINEL IS-MASTER-DOWN-BY-ADDR$/)
    expect(await views('num-other-sentinels')).toEqual(['1', '1'])
  })

  test.skipIf(!hasOracles)('sentinels of Redis and Valkey join, and their failover is followed', async () => {
    const config = sentinelConfig(primary)
    const makers = ['redis', 'redis-8.8', 'valkey-9.1'] as const
    const theirs = await Promise.all(makers.map(maker => startSentinel({ config }, maker)))
    const all = [...ours, ...theirs]
    await expect.poll(() => views('num-other-sentinels', all), patience).toEqual(all.map(() => '4'))
    await expect.poll(() => ask(theirs[1]!, ADMIN, 'SENTINEL', 'FAILOVER', 'm'), patience).toBe('OK')
    await expect.poll(() => views('port'), patience).toEqual([`${replica.port}`, `${replica.port}`])
    await Promise.all([...all, primary, replica].map(each => each.stop()))
  })
})

test('our servers refuse them in every form, and a handover asks no stranger', async () => {
  const [primary, replica] = await startPair('holdfast', 'shutdown-on-sigterm failover\n')
  const hello = `${strange},${FAKE},9,m,${strange},9`
  const script = "return redis.call('publish', ARGV[1], ARGV[2])"
  for (const server of [primary, replica]) {
    expect(await ask(server, APP, 'PUBLISH', CHANNEL, hello)).toMatch(/^NOPERM .* may run SLAVEOF$/)
    expect(await ask(server, APP, 'EVAL', script, '0', CHANNEL, hello)).toContain('NOPERM')
    expect(String(await ask(server, ADMIN, 'ACL', 'LOG'))).toContain(`object,${CHANNEL},username,app`)
    expect(await ask(server, APP, 'PUBLISH', 'news', hello)).toBe(0)
    expect(await ask(server, ['watcher', 'watching'], 'PUBLISH', CHANNEL, 'text')).toBe(0)
  }
  const client = await primary.connect()
  for (const words of [['AUTH', ...APP], ['MULTI'], ['PUBLISH', CHANNEL, hello]]) await client.send(...words)
  expect(JSON.stringify(await client.send('EXEC'))).toContain('NOPERM')
  client.close()
  process.kill(primary.pid, 'SIGTERM')
  await primary.exited()
  expect(primary.output).toContain(`Handed over to ${host}:${replica.port}`)
  expect(visits).toBe(0)
})
