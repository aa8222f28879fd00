/* `anonymous-discovery` on a real sentinel, with client libraries that have only the servers' password. */
import { execFile } from 'node:child_process'
import { once } from 'node:events'
import { promisify } from 'node:util'
import { Redis } from 'ioredis'
import { createSentinel } from 'redis'
import { beforeAll, expect, onTestFinished, test, vi } from 'vitest'
import { freePort } from '../../support/free-port.ts'
import { type ServerProcess, startSentinel, startServer } from '../../support/servers.ts'
import { ask, at, holdfast, launch } from '../cli/tool.ts'

const LOGIN = 'AUTH secret'
const REDIS_PY = `
import sys
from redis.sentinel import Sentinel
print(Sentinel([("127.0.0.1", int(sys.argv[1]))]).master_for("shop", password="secret").incr("python"))
`

let servers: ServerProcess[]
let sentinel: ServerProcess
let control: number

async function watching(name: string, ...lines: string[]): Promise<ServerProcess> {
  const monitor = `sentinel monitor ${name} 127.0.0.1 ${servers[0]!.port} 1`
  const config = [monitor, `sentinel auth-pass ${name} secret`, 'requirepass secret', ...lines].join('\n')
  return startSentinel({ config, port: await freePort() }, 'holdfast')
}

beforeAll(async () => {
  const args = ['--requirepass', 'secret', '--masterauth', 'secret', '--repl-diskless-sync-delay', '0']
  servers = [await startServer('holdfast', { config: '', args })]
  for (const _ of [1, 2]) {
    const following = [...args, '--replicaof', '127.0.0.1', `${servers[0]!.port}`]
    servers.push(await startServer('holdfast', { config: '', args: following }))
  }
  await untilReply(servers[0]!, 'INFO', /state=online.*state=online/s)
  control = await freePort()
  sentinel = await watching('shop', 'anonymous-discovery yes', `control-port ${control}`)
  await untilReply(sentinel, 'SENTINEL REPLICAS shop', /,ok,.*,ok,/)
})

function untilReply(node: ServerProcess, request: string, wanted: RegExp): Promise<void> {
  return vi.waitFor(async () => expect(String(await ask(node, LOGIN, request))).toMatch(wanted), 60_000)
}

function options() {
  return { name: 'shop', sentinels: [{ host: '127.0.0.1', port: sentinel.port }], password: 'secret' }
}

async function incrementWithIoredis(key: string, password = 'secret'): Promise<number> {
  const redis = new Redis({ ...options(), password, sentinelRetryStrategy: () => null })
  return redis.incr(key).finally(() => redis.disconnect())
}

test('it is off by default', async () => {
  // Under the same name, the other sentinel would discover this one and keep it as a peer.
  const closed = await watching('own')
  for (const request of ['SENTINEL GET-MASTER-ADDR-BY-NAME own', 'HELLO 3', 'SUBSCRIBE +switch-master'])
    await expect(ask(closed, request)).rejects.toThrow('NOAUTH')
  await ask(closed, LOGIN, 'SENTINEL REMOVE own')
})

test('ioredis, node-redis and redis-py find the primary', async () => {
  expect(await incrementWithIoredis('ioredis')).toBe(1)
  const { name, sentinels: sentinelRootNodes, password } = options()
  const client = await createSentinel({ name, sentinelRootNodes, nodeClientOptions: { password } }).connect()
  expect(await client.incr('node-redis').finally(() => client.destroy())).toBe(1)
  const { stdout } = await promisify(execFile)('/usr/bin/python3', ['-c', REDIS_PY, `${sentinel.port}`])
  expect(stdout).toBe('1\n')
})

test('the requests of go-redis and of redigo are answered, without a secret', async () => {
  const questions = ['get-master-addr-by-name shop', 'sentinels shop', 'replicas shop', 'masters']
  for (const question of questions) {
    expect(
      String(await ask(sentinel, 'HELLO 3', 'CLIENT SETINFO LIB-NAME go', `sentinel ${question}`)),
    ).not.toContain('secret')
    expect(await ask(sentinel, `SENTINEL ${question}`, 'PING')).toBe('PONG')
  }
})

test.each([
  ...['FAILOVER shop', 'SET shop quorum 2', 'MONITOR b 127.0.0.1 1 1', 'REMOVE shop', 'RESET *'].map(
    each => `SENTINEL ${each}`,
  ),
  ...['CONFIG GET *', 'IS-MASTER-DOWN-BY-ADDR 127.0.0.1 1 9 a', 'INFO-CACHE shop'].map(
    each => `SENTINEL ${each}`,
  ),
  ...['PUBLISH __sentinel__:hello x', 'SUBSCRIBE +switch-master +set', 'PSUBSCRIBE *', 'INFO', 'ACL LIST'],
  ...['CLIENT LIST', 'SHUTDOWN'],
])('%s needs the login', async request => {
  await expect(ask(sentinel, 'HELLO 2', 'SENTINEL MASTERS', request)).rejects.toThrow(`${request}: NOAUTH`)
})

test('a tool still logs in, and a subscriber hears of its handover, which is counted as planned', async () => {
  const listener = new Redis({ port: sentinel.port, enableReadyCheck: false })
  onTestFinished(() => listener.disconnect())
  await listener.subscribe('+switch-master', '+replica-reconf-done')
  const message = once(listener, 'message')
  expect(await holdfast('failover', at(sentinel), '-a', 'secret')).toMatchObject({ code: 0 })
  expect(await message).toEqual([
    '+switch-master',
    expect.stringMatching(`^shop 127.0.0.1 ${servers[0]!.port} `),
  ])
  const metrics = await (await fetch(`http://127.0.0.1:${control}/metrics`)).text()
  expect(metrics).toContain('holdfast_sentinel_handovers_total{master_name="shop"} 1')
})

test('it outlasts a rotation of the password, and a user default that is off', async () => {
  const env = { HOLDFAST_PASSWORD: 'secret', HOLDFAST_NEW_PASSWORD: 'fresh' }
  for (const more of [[], ['--finish']]) {
    const { code, err } = await launch(['rotate-password', at(sentinel), ...more], { env }).ended
    expect(code, err).toBe(0)
  }
  expect(await incrementWithIoredis('rotated', 'fresh')).toBe(1)
  await ask(sentinel, 'AUTH fresh', 'ACL SETUSER default off -@all resetchannels')
  expect(await incrementWithIoredis('rotated', 'fresh')).toBe(2)
})
