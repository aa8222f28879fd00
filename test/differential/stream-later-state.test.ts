// Idempotent XADD and XNACK: as in Redis 8.8, and on the way to and from it, older servers and our own files.
import { describe, expect, test } from 'vitest'
import { until } from '../support/appliance.ts'
import { hasOracles } from '../support/oracles.ts'
import type { RawClient } from '../support/raw-client.ts'
import { plain, show } from '../support/reply.ts'
import { direct, type ServerProcess, startHoldfast, startServer } from '../support/servers.ts'
import {
  claimReleased,
  laterRequests,
  laterState,
  OWN_TIMES,
  START,
  timeless,
  withoutNow,
} from './streams/later-state.ts'
import { Random } from './streams/random.ts'

const SEED = Number(process.env.DIFFERENTIAL_SEED ?? 1)
const LENGTH = Number(process.env.DIFFERENTIAL_LENGTH ?? 1500)
const args = ['--repl-diskless-sync-delay', '0']

const servers = new Map<string, Promise<ServerProcess>>()

/** A connection to an empty primary, which the tests share. */
async function empty(maker: Parameters<typeof startServer>[0], resp3 = false) {
  if (!servers.has(maker)) servers.set(maker, startServer(maker, { args }))
  const server = await servers.get(maker)!
  const client = await server.connect({ resp3 })
  await client.pipeline([['REPLICAOF', 'NO', 'ONE'], ['FLUSHALL']])
  return { server, client }
}

async function caughtUp(primary: RawClient): Promise<void> {
  await primary.send('INCR', 'writes')
  await until('the replica follows', async () => plain(await primary.send('WAIT', 1, 100)) === 1, Boolean)
}

async function moveKey(key: string, from: RawClient, to: RawClient): Promise<void> {
  const payload = String(plain(await from.send('DUMP', key)))
  expect(plain(await to.send('RESTORE', key, 0, payload, 'REPLACE'))).toBe('OK')
}

/** Every third request is in a transaction with a write that an aborted transaction would lose. */
function withTransactions(requests: string[][]): string[][] {
  return requests.flatMap((request, n) =>
    n % 3 === 0 ? [['MULTI'], request, ['INCR', 'n'], ['EXEC']] : [request],
  )
}

describe.skipIf(!hasOracles)('with Redis 8.8', () => {
  test.each([false, true])('the replies are the same, RESP3: %s', async resp3 => {
    const [ours, theirs] = [(await empty('holdfast', resp3)).client, (await empty('redis-8.8', resp3)).client]
    for (const request of [...START, ...laterRequests(SEED + Number(resp3), LENGTH, 0.2)]) {
      const [reply, expected] = await Promise.all([ours.send(...request), theirs.send(...request)])
      expect(timeless(request, reply), request.join(' ')).toBe(timeless(request, expected))
    }
    expect(withoutNow(await laterState(ours))).toBe(withoutNow(await laterState(theirs)))
  })

  test('payloads carry everything in both directions, and have the same bytes', async () => {
    const [ours, theirs] = [(await empty('holdfast')).client, (await empty('redis-8.8')).client]
    await theirs.pipeline([
      ...START,
      ...laterRequests(SEED, 400),
      ['XNACK', 's', 'g', 'FAIL', 'IDS', 1, '9000000000000-30', 'FORCE'],
    ])
    const state = await laterState(theirs)
    for (const key of ['s', 't']) await moveKey(key, theirs, ours)
    expect(await laterState(ours)).toBe(state)
    await Promise.all([ours, theirs].map(client => client.send('CONFIG', 'SET', 'rdbcompression', 'no')))
    expect(show(await ours.send('DUMP', 's'))).toBe(show(await theirs.send('DUMP', 's')))
    await Promise.all([ours, theirs].map(client => client.send('CONFIG', 'SET', 'rdbcompression', 'yes')))
    for (const key of ['s', 't']) await moveKey(key, ours, theirs)
    expect(await laterState(theirs)).toBe(state)
    expect(await claimReleased(ours)).toEqual(await claimReleased(theirs))
  })

  test('IDMPAUTO recognises what the other has added, at every length', async () => {
    const [ours, theirs] = [(await empty('holdfast')).client, (await empty('redis-8.8')).client]
    const random = new Random(SEED)
    const lengths = [...Array.from({ length: 300 }, (_, n) => n), 1015, 1016, 1017, 2500, 5000]
    const adds = lengths.map(length => {
      const field = random.integer(0, length)
      const more = length % 3 === 1 ? ['other', random.text(20)] : []
      return [
        'XADD',
        's',
        'IDMPAUTO',
        `p${length}`,
        '*',
        random.text(field),
        random.text(length - field),
        ...more,
      ]
    })
    const ids = (await theirs.pipeline(adds)).map(plain)
    await moveKey('s', theirs, ours)
    expect((await ours.pipeline(adds)).map(plain)).toEqual(ids)
  })

  direct.each([
    ['redis-8.8', 'holdfast', []],
    ['holdfast', 'redis-8.8', ['iids-duplicates']],
  ] as const)('%s is followed by %s, which then takes over', async (first, second, lacking) => {
    const [primary, replica] = [await empty(first), await empty(second)]
    // Redis does not log the deliveries of a consumer's history, a new consumer that gets nothing, or an
    // XDELEX that only removes references.
    const requests = laterRequests(SEED + 2, 800).filter(
      request =>
        !/^X(GROUP|DELEX)$/.test(request[0]!) && (request[0] !== 'XREADGROUP' || request.at(-1) === '>'),
    )
    await primary.client.pipeline([...START, ...requests.slice(0, 300)])
    await replica.client.send('REPLICAOF', '127.0.0.1', primary.server.port)
    await caughtUp(primary.client)
    expect(await laterState(replica.client)).toBe(await laterState(primary.client))
    await primary.client.pipeline(withTransactions(requests.slice(300)))
    const add = ['XADD', 's', 'IDMP', 'last', 'one', 'MAXLEN', '5', '*', 'f', 'v']
    const trimmed = ['XADD', 'u', 'IDMPAUTO', 'last', 'MAXLEN', '0', '*', 'f', 'v']
    const ids = (await primary.client.pipeline([add, trimmed])).map(plain)
    await caughtUp(primary.client)
    const without = [...OWN_TIMES, ...lacking]
    expect(await laterState(replica.client, without)).toBe(await laterState(primary.client, without))
    await replica.client.send('REPLICAOF', 'NO', 'ONE')
    expect((await replica.client.pipeline([add, trimmed])).map(plain)).toEqual(ids)
    expect(await claimReleased(replica.client)).toEqual(await claimReleased(primary.client))
    expect(replica.server.output).not.toContain('CRITICAL')
  })
})

test.for(['redis', 'valkey-9.1'] as const)(
  'a replica of %s has every entry, and the pending ones',
  async (maker, { skip }) => {
    skip(maker !== 'redis' && !hasOracles)
    const [primary, replica] = [await empty('holdfast'), await empty(maker)]
    const requests = laterRequests(SEED + 3, 800)
    await primary.client.pipeline([...START, ...requests.slice(0, 300)])
    await replica.client.send('REPLICAOF', '127.0.0.1', primary.server.port)
    await caughtUp(primary.client)
    await primary.client.pipeline(withTransactions(requests.slice(300)))
    const newest = String(plain(await primary.client.send('XADD', 's', '*', 'f', 'v')))
    await primary.client.send('XNACK', 's', 'g', 'FATAL', 'IDS', 1, newest, 'FORCE')
    await caughtUp(primary.client)
    const data = async (client: RawClient) => {
      const entries = plain(await client.send('XRANGE', 's', '-', '+')) as [string][]
      const pending = plain(await client.send('XPENDING', 's', 'g', '-', '+', 999)) as [
        string,
        string,
        number,
        number,
      ][]
      const existing = pending.filter(([id]) => entries.some(entry => entry[0] === id))
      return {
        entries,
        pending: existing.map(([id, consumer, idle, count]) => [
          id,
          consumer,
          idle < 0 || idle > 999_999,
          count,
        ]),
        transactions: plain(await client.send('GET', 'n')),
      }
    }
    const expected = await data(primary.client)
    expect(expected.pending.filter(([, , isReleased]) => isReleased).length).toBeGreaterThan(0)
    expect(await data(replica.client)).toEqual(expected)
    expect(replica.server.output).not.toContain('CRITICAL')
    await replica.client.send('REPLICAOF', 'NO', 'ONE')
  },
)

test('our own replica and its append only file have everything, with other directives and without EVAL', async () => {
  const primary = await empty('holdfast')
  const other = ['--stream-idmp-maxsize', '1', '--rename-command', 'EVAL', '', '--appendonly', 'yes']
  const server = await startHoldfast({
    args: [...other, '--replicaof', '127.0.0.1', String(primary.server.port)],
  })
  const replica = await server.connect()
  await caughtUp(primary.client)
  await primary.client.pipeline([...START, ...withTransactions(laterRequests(SEED + 4, 600))])
  await caughtUp(primary.client)
  const state = await laterState(primary.client, OWN_TIMES)
  expect(await laterState(replica, OWN_TIMES)).toBe(state)
  await replica.send('REPLICAOF', 'NO', 'ONE')
  const rewriting = async () =>
    /aof_rewrite_\w+:1\r/.test(String(plain(await replica.send('INFO', 'persistence'))))
  for (const preamble of [null, 'yes', 'no']) {
    if (preamble !== null)
      await replica.pipeline([['CONFIG', 'SET', 'aof-use-rdb-preamble', preamble], ['BGREWRITEAOF']])
    await until('the rewrite ends', async () => !(await rewriting()), Boolean)
    expect(plain(await replica.send('DEBUG', 'LOADAOF'))).toBe('OK')
    expect(await laterState(replica, OWN_TIMES), `preamble ${preamble}`).toBe(state)
  }
  expect(await claimReleased(replica)).toEqual(await claimReleased(primary.client))
  expect(server.output).not.toContain('CRITICAL')
})
