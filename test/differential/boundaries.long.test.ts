/*
 * Data around the boundaries of all encodings goes to each peer and comes from it: as payloads, in the log,
 * in a file and by a full sync. The receiver must read every element, because peers load what they crash at.
 */

import { copyFileSync } from 'node:fs'
import { join } from 'node:path'
import { beforeEach, describe, expect, test } from 'vitest'
import { info } from '../integration/persistence/saving-fixture.ts'
import { hasOracles, oracles } from '../support/oracles.ts'
import { plain } from '../support/reply.ts'
import { type Maker, stopAll } from '../support/server-process.ts'
import { type ServerProcess, startHoldfast, startServer } from '../support/servers.ts'
import { withRepeats } from '../support/suite.ts'
import { boundaryData } from './boundary-data.ts'
import { send } from './peer-data.ts'

const SEED = Number(process.env.DIFFERENTIAL_SEED ?? 1)
const DIALECTS = { redis: 'redis-7.0', 'redis-8.8': 'auto', 'valkey-9.1': 'valkey-9' }
const args = ['--repl-diskless-sync-delay', '0', '--repl-timeout', '600', '--lua-time-limit', '600000']
/** Requests that share one timeout. */
const BATCH = 100
const EDGE = 'e'.repeat(16_378)

/** The data is written under both, so that long elements are also in listpacks, and beside others. */
const LIMITS = {
  usual: 'hash-max-listpack-value 64 zset-max-listpack-value 64 list-max-listpack-size -2',
  roomy:
    'hash-max-listpack-value 3mb zset-max-listpack-value 3mb list-max-listpack-size -5 list-compress-depth 1',
}

const bytes = (text: unknown): Buffer => Buffer.from(String(text), 'latin1')

async function ask(server: ServerProcess, requests: unknown[][]) {
  const client = await server.connect()
  const replies: ReturnType<typeof plain>[] = []
  for (let at = 0; at < requests.length; at += BATCH) {
    const batch = requests.slice(at, at + BATCH).map(words => words.map(bytes))
    replies.push(...(await client.pipeline(batch)).map(plain))
  }
  client.close()
  expect(
    replies.filter(reply => reply instanceof Error),
    server.maker,
  ).toEqual([])
  return replies
}

/** Reads a key whole, from its end if it has an order, and gives what all makers have alike. */
const READ = `
local key = KEYS[1]
local kind = redis.call('TYPE', key).ok
local parts = {}
local function add(...) for _, part in ipairs(redis.call(...)) do parts[#parts + 1] = part end end
if kind == 'string' then add('MGET', key)
elseif kind == 'list' then
  add('LPOS', key, 'before0', 'RANK', -1, 'COUNT', 0)
  add('LRANGE', key, 0, -1)
elseif kind == 'array' then add('ARSCAN', key, 0, 99999)
elseif kind == 'zset' then
  add('ZREVRANGE', key, 0, -1, 'WITHSCORES')
  for i = 2, #parts, 2 do parts[i] = string.format('%.17g', tonumber(parts[i])) end
elseif kind == 'stream' then
  add('XREVRANGE', key, '+', '-')
  local about = redis.call('XINFO', 'STREAM', key)
  parts[#parts + 1] = { about[2], unpack(about, 7, 14) }
  if key:find('^worn') then add('XPENDING', key, 'g') end
else
  add(kind == 'set' and 'SMEMBERS' or 'HKEYS', key)
  for i, name in ipairs(parts) do
    parts[i] = redis.sha1hex(name) .. (kind == 'set' and '' or redis.sha1hex(redis.call('HGET', key, name)))
  end
  table.sort(parts)
  if key:find('^timed') then add('HPEXPIRETIME', key, 'FIELDS', 2, 'f0', 'f1') end
end
return { kind, redis.call('PEXPIRETIME', key), redis.sha1hex(cmsgpack.pack(parts)) }`

async function held(server: ServerProcess, db = 0): Promise<Record<string, string>> {
  const [sha, , keys] = await ask(server, [
    ['SCRIPT', 'LOAD', READ],
    ['SELECT', db],
    ['KEYS', '*'],
  ])
  const [, ...found] = await ask(server, [['SELECT', db], ...keys.map(key => ['EVALSHA_RO', sha, 1, key])])
  return Object.fromEntries(keys.map((key, i) => [key, found[i].join(' ')]))
}

async function fill(server: ServerProcess, like: Maker, limits: keyof typeof LIMITS): Promise<void> {
  await send(server, 'REPLICAOF NO ONE', 'FLUSHALL', `CONFIG SET ${LIMITS[limits]}`)
  await ask(server, boundaryData(like, SEED, limits === 'roomy'))
}

async function byPayloads(from: ServerProcess, to: ServerProcess): Promise<void> {
  const keys: string[] = await send(from, 'KEYS *')
  const found = await ask(
    from,
    keys.flatMap(key => [
      ['PEXPIRETIME', key],
      ['DUMP', key],
    ]),
  )
  await ask(
    to,
    keys.map((key, i) => ['RESTORE', key, Math.max(0, found[2 * i]), found[2 * i + 1], 'ABSTTL']),
  )
}

async function byFile(from: ServerProcess, to: ServerProcess): Promise<void> {
  await send(from, 'SAVE')
  copyFileSync(join(from.directory, 'dump.rdb'), join(to.directory, 'dump.rdb'))
  await send(to, 'DEBUG RELOAD NOSAVE')
}

async function bySync(from: ServerProcess, to: ServerProcess): Promise<void> {
  await send(to, `REPLICAOF 127.0.0.1 ${from.port}`)
  await expect.poll(() => info(to, 'master_link_status'), { timeout: 60_000 }).toBe('up')
}

async function expectToTravel(from: ServerProcess, to: ServerProcess): Promise<void> {
  const data = await held(from)
  for (const way of [byPayloads, byFile, bySync]) {
    await send(to, 'REPLICAOF NO ONE', 'FLUSHALL')
    await way(from, to)
    expect(await held(to), `${from.maker} to ${to.maker} ${way.name}`).toEqual(data)
  }
}

describe.skipIf(!hasOracles)('boundaries', () => {
  beforeEach(stopAll)

  withRepeats(
    test,
    ['valkey-9.1'],
    ['redis', 'redis-8.8'],
  )('every type goes to %s and comes from it', async maker => {
    const ours = await startHoldfast({ args: [...args, '--rdb-dialect', DIALECTS[maker]] })
    const peer = await startServer(maker, { args })
    for (const limits of ['usual', 'roomy'] as const) {
      await fill(ours, maker, limits)
      await expectToTravel(ours, peer)
      await fill(peer, maker, limits)
      await expectToTravel(peer, ours)
    }
  })

  test('all peers follow one primary, through a full sync and RESTORE', async () => {
    const [ours, source] = [await startHoldfast({ args }), await startServer('redis')]
    const replicas = [await startHoldfast({ args })]
    for (const maker of ['redis', ...oracles] as const) replicas.push(await startServer(maker, { args }))
    await fill(ours, 'redis', 'roomy')
    await fill(source, 'redis', 'roomy')
    await send(ours, 'SWAPDB 0 1')
    await Promise.all(replicas.map(replica => bySync(ours, replica)))
    await byPayloads(source, ours)
    await send(ours, 'SELECT 2', 'SET done 1')
    const data = await held(ours)
    for (const replica of replicas) {
      await expect.poll(() => send(replica, 'SELECT 2', 'GET done')).toBe('1')
      for (const db of [0, 1]) expect(await held(replica, db), replica.maker).toEqual(data)
    }
    await byFile(replicas[0]!, ours)
    expect(await held(ours)).toEqual(data)
  })

  test('without a dialect, a stream suits the later peers, or the one whose file was the start', async () => {
    const [ours, old] = [await startHoldfast(), await startServer('redis')]
    await send(ours, `XADD k 1 f ${EDGE}`)
    const data = await held(ours)
    for (const maker of oracles) {
      const peer = await startServer(maker)
      await byFile(ours, peer)
      expect(await held(peer)).toEqual(data)
    }
    await expect(send(old, ['RESTORE', 'k', 0, bytes(await send(ours, 'DUMP k'))])).rejects.toThrow('version')
    await send(old, 'SAVE')
    const heir = await startHoldfast({ directory: old.directory })
    await send(heir, `XADD k 1 f ${EDGE}`, 'SAVE')
    await byPayloads(await startHoldfast({ directory: old.directory }), old)
    expect(await held(old)).toEqual(data)
  })
})
