// An iteration that changes its server. Only processes differ in their hash seeds.
import { execFile } from 'node:child_process'
import { promisify } from 'node:util'
import { beforeAll, describe, expect, test } from 'vitest'
import { ClusterServer, formCluster } from '../../support/cluster.ts'
import type { RawClient } from '../../support/raw-client.ts'
import { plain, show } from '../../support/reply.ts'
import { startHoldfast, startRedis } from '../../support/servers.ts'

const names = Array.from({ length: 4000 }, (_, i) => (i % 6 === 0 ? `n${i}` : `n{tag}${i}`))
const COLLECTIONS = ['SSCAN set', 'HSCAN hash', 'ZSCAN zset']
const CALLS_MAX = 1000

async function filled(args = '', start = startHoldfast): Promise<RawClient> {
  const client = await (await start({ args: args.match(/\S+/g) ?? [] })).connect()
  await client.pipeline([
    ...names.map(name => ['SET', name, '']),
    ['SADD', 'set', ...names],
    ['HSET', 'hash', ...names.flatMap(name => [name, ''])],
    ['ZADD', 'zset', ...names.flatMap(name => [0, name])],
  ])
  return client
}

/** Iterates to the end, expects that nothing was missed, and returns the number of calls. */
async function iterate(
  words: string | string[],
  serverOf: (call: number) => RawClient | Promise<RawClient>,
  kept = (cursor: string): number => Number(cursor),
): Promise<number> {
  const head = typeof words === 'string' ? words.split(' ') : words
  const missing = new Set(names)
  let [cursor, calls] = [0, 0]
  do {
    const reply = await (await serverOf(calls++)).send(...head, cursor, 'COUNT', 100)
    const [next, found] = plain(reply) as [string, string[]]
    for (const name of found) missing.delete(name)
    cursor = kept(next)
  } while (cursor !== 0 && calls < CALLS_MAX)
  expect({ cursor, missed: missing.size }).toEqual({ cursor: 0, missed: 0 })
  return calls
}

/** Ten calls to each, and the rest to the last. */
function inTurn(...clients: RawClient[]): (call: number) => RawClient {
  return call => clients[Math.floor(call / 10)] ?? clients.at(-1)!
}

let [a, b, c, redis]: RawClient[] = []
beforeAll(async () => {
  ;[a, b, c, redis] = await Promise.all([filled(), filled(), filled(), filled('', startRedis)])
})

describe.each(['SCAN', ...COLLECTIONS])('%s misses nothing and ends', words => {
  test('on a second server, which begins at once', async () => {
    expect(await iterate(words, inTurn(a, b))).toBe(10 + (await iterate(words, () => b)))
  })
  test('on a third server', () => iterate(words, inTurn(a, b, c)))
  test('when its calls are spread over three', () => iterate(words, call => [a, b, c][call % 3]))
  test('with a cursor of Redis', () => iterate(words, inTurn(redis, a)))
  test('when the client keeps 32 bits', () => iterate(words, inTurn(a, b, c), cursor => Number(cursor) | 0))
  test('in scripts that turn the cursor into a number and back', () => {
    const script = 'ARGV[#ARGV - 2] = tostring(tonumber(ARGV[#ARGV - 2])) return redis.call(unpack(ARGV))'
    return iterate(['EVAL', script, '0', ...words.split(' ')], inTurn(a, b, c))
  })
})

test('a server that keeps the collection packed returns all of it', async () => {
  const packed = await filled(
    ['set', 'hash', 'zset'].map(type => `--${type}-max-listpack-entries 5000`).join(' '),
  )
  for (const words of COLLECTIONS) expect(await iterate(words, inTurn(a, packed))).toBe(11)
})

test('a cluster misses nothing in an import, a move of slots and a failover', { tags: 'long' }, async () => {
  const nodes = await Promise.all([1, 2, 3].map(() => ClusterServer.start('holdfast')))
  const [first, second, replica] = nodes
  await formCluster(nodes, 2)
  const clients = await Promise.all(nodes.map(({ process }) => process.connect()))
  const holds = (client: RawClient, ...words: string[]) =>
    expect.poll(async () => plain(await client.send(...words)))
  // redis-cli keeps the cursor in an int.
  const words = `--cluster import 127.0.0.1:${first.port} --cluster-from 127.0.0.1:${a.socket.remotePort}`
  await promisify(execFile)('redis-cli', [...words.split(' '), '--cluster-copy'])
  await iterate('SSCAN set', async call => {
    if (call === 10) {
      await first.demand('CLUSTER', 'MIGRATESLOTS', 'SLOTSRANGE', 0, 8191, 'NODE', second.id)
      await holds(clients[1], 'SCARD', 'set').toBe(names.length)
    }
    return clients[call < 10 ? 0 : 1]
  })
  await holds(clients[2], 'DBSIZE').toBe(names.length + 3)
  // With the slots and the epoch of before the move, it would get no vote.
  const claim = async (by: ClusterServer) => (await by.lineOf(second)).split(' ').slice(6).join()
  await expect.poll(() => claim(replica)).toBe(await claim(second))
  await iterate('SCAN', async call => {
    if (call === 10) {
      await replica.demand('CLUSTER', 'FAILOVER')
      await holds(clients[2], 'SCARD', 'set').toBe(names.length)
    }
    return clients[call < 10 ? 1 : 2]
  })
})

test("MEMORY SCAN refuses another server's cursor", async () => {
  const [cursor] = plain(await a.send('MEMORY', 'SCAN', 0, 0)) as [string]
  expect(show(await b.send('MEMORY', 'SCAN', 0, cursor))).toContain('invalid cursor')
})
