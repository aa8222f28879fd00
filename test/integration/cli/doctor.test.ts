/* `holdfast doctor` on real servers. */
import { beforeAll, expect, test } from 'vitest'
import { type ServerProcess, startHoldfast, startRedis, startSentinel } from '../../support/servers.ts'
import { ask, at, holdfast, mistake } from './tool.ts'

const KEY = 'cart:\x1b[2J"holdfast status"'
let server: ServerProcess

const diagnosis = async (of: ServerProcess, ...flags: string[]) =>
  JSON.parse((await holdfast('doctor', at(of), '--json', ...flags)).out)

beforeAll(async () => {
  server = await startHoldfast({ config: 'maxmemory 40mb\nenable-debug-command yes\n' })
  await ask(server, 'DEBUG POPULATE 5000 user', 'SELECT 3', ['HSET', KEY, 'field', 'x'.repeat(6e6)])
})

test('names a slow command with its client, and then a big key, as text', async () => {
  await ask(server, 'SLOWLOG RESET', 'CLIENT SETNAME shop', 'DEBUG SLEEP 1.01')
  const { code, out } = await holdfast('doctor', at(server), '--scan', '60')
  expect(out).toMatch(
    /critical: DEBUG blocked .*\(shop\) sent: DEBUG SLEEP 1.01\n {2}remedy: .*warning: The hash/s,
  )
  expect(out).toContain('"cart:\\x1b[2J"holdfast status"" in database 3')
  expect(out).toMatch(/5,000 .* user:\n/)
  expect(out).not.toContain('\x1b')
  expect(out).not.toContain('partial')
  expect(code).toBe(2)
})

test("reads an operator's measurement of hot keys, and never discards it", async () => {
  await ask(server, 'HOTKEYS START METRICS 1 NET', ...new Array(200).fill('GET user:1'))
  expect((await diagnosis(server)).hotKeys).toMatchObject([{ key: 'user:1', trafficShare: 1 }])
  await ask(server, 'HOTKEYS STOP')
  const { gaps } = await diagnosis(server, '--scan', '0.000001')
  expect(gaps).toEqual([expect.stringMatching(/until HOTKEYS RESET; only .* of 5,001 keys scanned in time/)])
  expect(String(await ask(server, 'HOTKEYS GET'))).toContain('user:1')
})

test('names the client that takes the most time, although its connections are short', async () => {
  await ask(server, 'ACL SETUSER report on >pw ~* +@all', ['RPUSH', 'list', ...Array(2000).keys()])
  const sorts = ['AUTH report pw', 'CLIENT SETNAME nightly', ...Array(200).fill('SORT list LIMIT 0 1')]
  let isOver = false
  const [{ clients, users }] = await Promise.all([
    diagnosis(server).finally(() => (isOver = true)),
    (async () => {
      for (let runs = 0; !isOver && runs < 10_000; runs++) await ask(server, ...sorts)
    })(),
  ])
  expect([clients[0].client, clients[0].user, users[0].user]).toEqual([
    '127.0.0.1 (nightly)',
    'report',
    'report',
  ])
  await ask(server, 'DEL list')
})

test("keeps the sentinels' hellos apart from the messages of users", async () => {
  const hello = 'PUBLISH __sentinel__:hello x'
  await ask(server, hello, 'CONFIG RESETSTAT', hello, hello, 'PUBLISH news x')
  expect((await diagnosis(server)).commands).toMatchObject([{ command: 'publish', calls: 1 }])
})

test('MEMORY SCAN refuses bad arguments, and a user who may not read all keys', async () => {
  for (const db of ['16', '-1', 'x'])
    await expect(ask(server, `MEMORY SCAN ${db} 0`)).rejects.toThrow('DB index')
  await expect(ask(server, 'MEMORY SCAN 0 x')).rejects.toThrow('invalid cursor')
  const asUser = ask(server, 'ACL SETUSER app on >pw ~app:* +@all', 'AUTH app pw', 'MEMORY SCAN 0 0')
  await expect(asUser).rejects.toThrow('needs read access to all keys')
})

test('says what status says, also of sentinels and when no server is left', async () => {
  const primary = await startHoldfast()
  const sentinel = await startSentinel({ config: `sentinel monitor m 127.0.0.1 ${primary.port} 2\n` })
  const codes = async () => (await diagnosis(sentinel)).findings.map(({ code }: { code: string }) => code)
  expect(await codes()).toEqual(expect.arrayContaining(['no-quorum', 'nobody-promotable']))
  await primary.kill9()
  await expect.poll(codes).toContain('primary-down')
  const { out } = await holdfast('doctor', at(sentinel))
  expect(out).toMatch(/^0 of 1 server examined/)
  expect(out).not.toContain('no figures')
  await sentinel.kill9()
})

test('says what another server cannot tell, and fails if none answers', async () => {
  const redis = await startRedis()
  await ask(redis, 'SET a b')
  const { gaps, commands } = await diagnosis(redis)
  expect(gaps).toEqual([expect.stringMatching(/no failovers: .*no big keys: Redis [\d.]+ lacks the command/)])
  expect(commands).toContainEqual(expect.objectContaining({ command: 'set', calls: 1 }))
  await redis.kill9()
  expect(await mistake('doctor', at(redis))).toContain('Cannot connect')
})
