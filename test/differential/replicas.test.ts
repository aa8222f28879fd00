/*
 * A real redis-server that follows Holdfast, and the other way round: after a full sync of values of all
 * types and encodings and a stream of more writes, both have the same data.
 */
import { setTimeout as sleep } from 'node:timers/promises'
import { afterEach, expect, test } from 'vitest'
import { type Reply, show } from '../support/reply.ts'
import { type ServerProcess, startHoldfast, startRedis } from '../support/servers.ts'
import { withRepeats } from '../support/suite.ts'
import { compareData } from './streams/data.ts'
import { makeStream, type Request } from './streams/generate.ts'
import { exchange } from './streams/pair.ts'
import { small, usual } from './streams/thresholds.ts'
import { acrossTypesSyntaxes } from './syntax/across-types.ts'
import { bitmapSyntaxes } from './syntax/bitmap.ts'
import { geoSyntaxes } from './syntax/geo.ts'
import { hashSyntaxes } from './syntax/hash.ts'
import { hyperloglogSyntaxes } from './syntax/hyperloglog.ts'
import { listSyntaxes } from './syntax/list.ts'
import { setSyntaxes } from './syntax/set.ts'
import { sortSyntaxes } from './syntax/sort.ts'
import { sortedSetSyntaxes } from './syntax/sorted-set.ts'
import { streamSyntaxes } from './syntax/stream.ts'
import { stringSyntaxes } from './syntax/string.ts'

/**
 * Reading one's own pending entries again counts as a delivery, which Redis does not send to its replicas
 * (Holdfast does: stream-replicas.test.ts).
 */
const HISTORY = /XREADGROUP.* (0|<(entry|history|edge)-id>)/

const syntaxes = [
  ...listSyntaxes.filter(({ line }) => !line.startsWith('!')),
  ...hashSyntaxes,
  ...setSyntaxes,
  ...sortedSetSyntaxes.filter(({ line }) => !line.startsWith('!')),
  ...sortSyntaxes,
  ...acrossTypesSyntaxes,
  ...stringSyntaxes,
  ...bitmapSyntaxes,
  ...hyperloglogSyntaxes,
  ...geoSyntaxes,
  ...streamSyntaxes.filter(({ line }) => !HISTORY.test(line)),
].filter(({ line }) => !/FLUSH|WEIGHTS|CONFIG/.test(line))

/**
 * Without -0 as a score: a skip list keeps its sign and a listpack does not, and the encoding may change
 * during the transfer.
 */
function writes(seed: number): Request[] {
  return makeStream({ seed, length: 5000, syntaxes }).map(argv =>
    argv.map(arg => arg.replace(/^-0(\.0)?$/, '0')),
  )
}

/**
 * Commands that our primary accepts and a replica of Redis 7.0 does not know, except expiries of fields,
 * which it cannot store.
 */
const later = `
  SET later:a a
  SET later:b b
  SET later:a c IFEQ a
  BITOP DIFF later:bits later:a later:b
  BITOP ONE later:bits2 later:a later:b
  DELEX later:b IFEQ b
  MSETEX 2 later:c 1 later:d 2 EX 1000
  INCREX later:c BYINT 5 UBOUND 3 SATURATE
  GEOADD later:geo 2 2 near 80 80 far
  GEOSEARCHSTORE later:found later:geo BYPOLYGON 4 0 0 0 5 5 5 5 0 STOREDIST
  RPUSH later:list 1 2 3 4
  LMOVEM later:list later:list2 LEFT RIGHT COUNT 3 OBO
  HSETEX later:hash FIELDS 2 a 1 b 2
  HGETDEL later:hash FIELDS 1 a
  XGROUP CREATE later:s one 0 MKSTREAM
  XGROUP CREATE later:s two 0
  XADD later:s 1-0 f v
  XADD later:s 2-0 f v
  XADD later:s 3-0 f v
  XADD later:s KEEPREF MAXLEN ~ 100 4-* f v
  XREADGROUP GROUP one c COUNT 3 STREAMS later:s >
  XREADGROUP GROUP two c COUNT 1 CLAIM 0 STREAMS later:s >
  XDELEX later:s DELREF IDS 1 1-0
  XACKDEL later:s one ACKED IDS 1 2-0
  XADD later:s MAXLEN 2 DELREF 5-0 f v
  XTRIM later:s MINID ~ 5-0 ACKED
`
  .trim()
  .split('\n')
  .map(line => line.trim().split(' '))

let servers: ServerProcess[] = []
afterEach(async () => {
  await Promise.all(servers.map(server => server.stop()))
  servers = []
})

async function run(server: ServerProcess, stream: readonly Request[]): Promise<Reply[]> {
  const client = await server.connect()
  const replies: Reply[] = []
  for (let from = 0; from < stream.length; from += 250) {
    replies.push(...(await exchange(client, stream.slice(from, from + 250))))
  }
  client.close()
  return replies
}

async function follow(replica: ServerProcess, primary: ServerProcess): Promise<void> {
  const client = await replica.connect()
  await client.send('REPLICAOF', '127.0.0.1', primary.port)
  for (let tries = 0; tries < 200; tries++) {
    if (show(await client.send('INFO', 'replication')).includes('master_link_status:up')) break
    await sleep(50)
  }
  client.close()
}

/** Waits until the replica has everything that the primary has written. */
async function caughtUp(primary: ServerProcess): Promise<void> {
  const client = await primary.connect()
  await client.send('SET', 'last', 'write')
  expect(show(await client.send('WAIT', 1, 8000))).toBe(':1')
  client.close()
}

withRepeats(
  test,
  [
    { primary: 'Holdfast', seed: 1 },
    { primary: 'redis-server', seed: 3 },
  ],
  [
    { primary: 'Holdfast', seed: 2 },
    { primary: 'redis-server', seed: 4 },
  ],
)('$primary is the primary, seed $seed', async ({ primary: name, seed }) => {
  const args = ['--repl-diskless-sync-delay', '0']
  const [redis, holdfast] = await Promise.all([startRedis({ args }), startHoldfast({ args })])
  servers = [redis, holdfast]
  const thresholds = Object.entries(seed % 2 === 0 ? small : usual)
  for (const server of servers)
    await run(
      server,
      thresholds.map(pair => ['CONFIG', 'SET', ...pair]),
    )
  const [primary, replica] = name === 'Holdfast' ? [holdfast, redis] : [redis, holdfast]
  await run(primary, writes(seed * 100))
  await follow(replica, primary)
  await caughtUp(primary)
  expect(await compareData(redis, holdfast, false)).toBeUndefined()
  await run(primary, writes(seed * 100 + 1))
  if (name === 'Holdfast')
    expect((await run(primary, later)).filter(({ kind }) => kind === 'error')).toEqual([])
  await caughtUp(primary)
  expect(await compareData(redis, holdfast, false)).toBeUndefined()
  // A replica reports a command that it does not know to its primary, and continues.
  expect(redis.output).not.toContain('CRITICAL')
})
