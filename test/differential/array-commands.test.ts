/* Arrays beside Redis 8.8: random commands, and the ways by which they travel to it and back. */
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { beforeAll, describe, expect, test } from 'vitest'
import { info } from '../integration/persistence/saving-fixture.ts'
import { hasOracles } from '../support/oracles.ts'
import { show } from '../support/reply.ts'
import { direct, type ServerProcess, startHoldfast, startServer } from '../support/servers.ts'
import { send } from './peer-data.ts'
import { EventListener } from './streams/events.ts'
import { makeStream, type Request } from './streams/generate.ts'
import { exchange } from './streams/pair.ts'
import { arraySyntaxes, arrayWords } from './syntax/array.ts'

const SEED = Number(process.env.DIFFERENTIAL_SEED ?? 1)
const LENGTH = Number(process.env.DIFFERENTIAL_LENGTH ?? 2000)
// The two compress differently.
const args = ['--repl-diskless-sync-delay', '0', '--rdbcompression', 'no', '--notify-keyspace-events', 'KEga']
const patient = { timeout: 30_000 }
const KEYS = [0, 1, 2, 3, 4, 5].map(n => `array:${n}`)
const DUMPS = KEYS.map(key => ['DUMP', key])

const stream = (seed: number, length: number) =>
  makeStream({ seed: 10 * SEED + seed, length, syntaxes: arraySyntaxes, words: arrayWords })

async function replies(server: ServerProcess, requests: readonly Request[], resp3 = false) {
  const client = await server.connect({ resp3 })
  const all = await exchange(client, requests)
  client.close()
  return all.map(show)
}

describe.skipIf(!hasOracles)('arrays', () => {
  let ours: ServerProcess
  let redis: ServerProcess
  beforeAll(async () => {
    ;[ours, redis] = await Promise.all([startHoldfast({ args }), startServer('redis-8.8', { args })])
  })

  test.each([2, 3])('random commands have the same replies and events in RESP%i', async protocol => {
    const requests = [['FLUSHALL'], ...stream(protocol, LENGTH), ...DUMPS]
    const listeners = await Promise.all([EventListener.on(redis), EventListener.on(ours)])
    const [theirs, own] = await Promise.all(
      [redis, ours].map(each => replies(each, requests, protocol === 3)),
    )
    const differences = requests.flatMap((request, i) =>
      own[i] === theirs[i]
        ? []
        : [[request.join(' '), theirs[i], own[i]].map(text => JSON.stringify(text).slice(0, 150))],
    )
    expect(differences.slice(0, 5)).toEqual([])
    const [theirEvents, ownEvents] = await Promise.all(listeners.map(listener => listener.heard()))
    expect(ownEvents).toEqual(theirEvents)
    for (const listener of listeners) listener.close()
  })

  test('the digest and the first figures of ARINFO are the same', async () => {
    const requests = ['FLUSHALL', 'ARSET a 3 x 12 1.5', 'ARSET a 9000 y', 'ARINSERT a z', 'DEBUG DIGEST']
    expect(await send(ours, ...requests)).toBe(await send(redis, ...requests))
    expect((await send(ours, 'ARINFO a')).slice(0, 8)).toEqual((await send(redis, 'ARINFO a')).slice(0, 8))
  })

  direct.each(['from', 'to'])('they travel %s Redis by full sync, stream and RESTORE', async direction => {
    const [primary, replica] = direction === 'from' ? [redis, ours] : [ours, redis]
    await replies(primary, [['FLUSHALL'], ...stream(4, 400), ['ARSET', KEYS[0], '77', 'long'.repeat(50_000)]])
    const payload = Buffer.from(await send(primary, `DUMP ${KEYS[0]}`), 'latin1')
    await send(replica, ['RESTORE', 'copy', 0, payload, 'REPLACE'])
    expect(await send(replica, 'DUMP copy')).toBe(payload.toString('latin1'))
    await send(replica, `REPLICAOF 127.0.0.1 ${primary.port}`)
    await expect.poll(() => info(replica, 'master_link_status'), patient).toBe('up')
    await replies(primary, stream(5, 400))
    await send(primary, ['RESTORE', KEYS[1], 0, payload, 'REPLACE'], 'SET last 1')
    await expect.poll(() => send(replica, 'GET last'), patient).toBe('1')
    expect(await replies(replica, DUMPS)).toEqual(await replies(primary, DUMPS))
    expect(await info(replica, 'unexpected_error_replies')).toBe('0')
    await send(replica, 'REPLICAOF NO ONE')
  })

  direct(
    'a file for a target without arrays is written for Redis 8.8, and its replica is refused',
    async () => {
      await send(ours, 'ARSET a 0 x', 'CONFIG SET rdb-dialect valkey-9', 'SAVE')
      expect(readFileSync(join(ours.directory, 'dump.rdb'), 'latin1').slice(0, 9)).toBe('REDIS0014')
      const valkey = await startServer('valkey-9.1')
      await send(valkey, 'SET mine 1', `REPLICAOF 127.0.0.1 ${ours.port}`)
      await expect.poll(() => valkey.output, patient).toContain('-ERR Valkey 9 cannot load arrays')
      expect(await send(valkey, 'GET mine')).toBe('1')
      expect(ours.output).toContain('Valkey 9 has no arrays. The file is written for Redis 8.8')
    },
  )
})
