/*
 * The commands and options of Redis 8.8 and Valkey 9.1: each is here or is listed with its reason, and the
 * latest of them reply as their oracle does, and reach a replica of Redis 7.0 in a form that it knows.
 */
import { readFileSync } from 'node:fs'
import { beforeAll, describe, expect, test } from 'vitest'
import { until } from '../support/appliance.ts'
import { splitWords } from '../support/conversation.ts'
import { hasOracles, type Oracle, oracles } from '../support/oracles.ts'
import type { RawClient } from '../support/raw-client.ts'
import { plain, show } from '../support/reply.ts'
import {
  type ServerProcess,
  startHoldfast,
  startRedis,
  startSentinel,
  startServer,
} from '../support/servers.ts'
import { MISSING_COMMANDS, NARROWER_COMMANDS } from './missing-commands.ts'

type Docs = Map<string, Map<string, unknown>>
type Argument = Map<string, unknown>

function tokensOf(list: unknown): string[] {
  return ((list ?? []) as Argument[]).flatMap(argument => [
    ...(argument.has('token') ? [String(argument.get('token')).toUpperCase()] : []),
    ...tokensOf(argument.get('arguments')),
  ])
}

/** A line for each command and subcommand, and one for each of their options. */
function linesOf(docs: Docs): string[] {
  return [...docs].flatMap(([said, doc]) => {
    const name = said.toLowerCase()
    const options = tokensOf(doc.get('arguments')).map(token => `${name} ${token}`)
    return [name, ...options, ...linesOf((doc.get('subcommands') ?? new Map()) as Docs)]
  })
}

function aritiesOf(infos: unknown[][]): [string, number][] {
  return infos.flatMap(info => [[info[0], info[1]] as [string, number], ...aritiesOf(info[9] as unknown[][])])
}

async function survey(server: ServerProcess) {
  const client = await server.connect({ resp3: true })
  const lines = new Set(linesOf(plain(await client.send('COMMAND', 'DOCS')) as Docs))
  const arities = new Map(aritiesOf(plain(await client.send('COMMAND')) as unknown[][]))
  client.close()
  return { lines, arities }
}

/** What `peers` have and `own` lacks; the options of a missing command are left out. */
async function lacks(own: ServerProcess, peers: ServerProcess[]) {
  const ours = await survey(own)
  const missing = new Set<string>()
  const narrower = new Set<string>()
  for (const { lines, arities } of await Promise.all(peers.map(survey))) {
    for (const line of lines) {
      const [name] = line.split(' ')
      if (!ours.lines.has(line)) missing.add(ours.lines.has(name!) ? line : name!)
    }
    for (const [name, arity] of arities) {
      const here = ours.arities.get(name) ?? arity
      if (here !== arity && (here > 0 || -here > Math.abs(arity))) narrower.add(name)
    }
  }
  return { missing: [...missing].sort(), narrower: [...narrower].sort() }
}

const LISTED = Object.values(MISSING_COMMANDS).flat()

test('docs/compatibility.md names what is missing', () => {
  const page = readFileSync(new URL('../../docs/compatibility.md', import.meta.url), 'utf8')
  const names = [...LISTED, ...Object.keys(NARROWER_COMMANDS)].map(line => line.split(' ')[0]!)
  const section = /^## Missing commands$[\s\S]*?^## /m.exec(page)![0]
  const named = [...section.matchAll(/`([A-Z][A-Z -]*)`/g)].map(([, name]) =>
    name!.toLowerCase().replace(' ', '|'),
  )
  expect(named.sort()).toEqual([...new Set(names)].sort())
})

describe.skipIf(!hasOracles)('against the oracles', () => {
  let holdfast: ServerProcess
  let old: ServerProcess
  const peers = {} as Record<Oracle, ServerProcess>
  beforeAll(async () => {
    holdfast = await startHoldfast()
    old = await startRedis({ args: ['--replicaof', '127.0.0.1', String(holdfast.port)] })
    for (const oracle of oracles) peers[oracle] = await startServer(oracle)
  })

  test('a server has every command and option, or it is listed', async () => {
    expect(await lacks(holdfast, Object.values(peers))).toEqual({
      missing: LISTED.toSorted(),
      narrower: Object.keys(NARROWER_COMMANDS).sort(),
    })
  })

  test('a sentinel has all of them', async () => {
    const [own, ...others] = await Promise.all([
      startSentinel(),
      ...oracles.map(oracle => startSentinel({}, oracle)),
    ])
    expect(await lacks(own, others)).toEqual({ missing: [], narrower: [] })
    const [client, valkey] = await Promise.all([own.connect(), others[1]!.connect()])
    for (const request of [
      ['SHUTDOWN', 'FAILOVER'],
      ['SHUTDOWN', 'SAFE', 'ABORT'],
    ]) {
      expect(await client.send(...request)).toEqual(await valkey.send(...request))
    }
    await client.send('SHUTDOWN', 'SAFE').catch(() => {})
    await own.exited()
    expect(own.exitCode).toBe(0)
  })

  /** The replies to requests, one a line; those that begin with `other` come from a second client. */
  async function transcript(server: ServerProcess, script: string): Promise<string[]> {
    const [first, second] = await Promise.all([server.connect(), server.connect()])
    const said: string[] = []
    for (const line of ['FLUSHALL', ...script.trim().split(/\s*[\n;]\s*/)]) {
      const client: RawClient = line.startsWith('other ') ? second : first
      said.push(`${line} -> ${show(await client.send(...splitWords(line.replace(/^other /, ''))))}`)
    }
    first.close()
    second.close()
    return said
  }

  const combinations = (...lists: string[][]): string[] =>
    lists.reduce((heads, list) => heads.flatMap(head => list.map(word => `${head} ${word}`)))

  const SCRIPTS: [string, Oracle, string][] = [
    [
      'HSETEX NX and XX',
      'valkey-9.1',
      combinations(
        [
          'DEL h; HSETEX h',
          'DEL h; HSET h a 0; HSETEX h',
          'DEL h; HSET h b 0; HSETEX h',
          'SET h s; HSETEX h',
        ],
        ['NX', 'xx', 'NX NX', 'NX XX', 'XX NX', 'NX FXX', 'FNX NX', 'XX FXX', 'XX FNX KEEPTTL'],
        ['FIELDS 1 a 1; EXISTS h; HMGET h a b; COPY h kept REPLACE'],
      ).join('\n'),
    ],
    [
      'AGGREGATE COUNT',
      'redis-8.8',
      `ZADD a 5 x inf y -3 w; ZADD b 7 x 0 z -inf y; SADD s x z q; SET text v
      ${combinations(
        ['ZUNION', 'ZINTER', 'ZDIFF'],
        ['2 a b', '3 a b s', '2 a none', '2 a a', '2 a text'],
        ['', 'WEIGHTS 0.1 -3', 'WEIGHTS inf -inf', 'WEIGHTS 0 1e300 2'],
        ['AGGREGATE COUNT WITHSCORES', 'AGGREGATE count AGGREGATE MAX WITHSCORES', 'AGGREGATE COUNTS'],
      ).join('\n')}
      ZUNIONSTORE u 3 a b s WEIGHTS 0.1 inf 1e-7 AGGREGATE COUNT; ZRANGE u 0 -1 WITHSCORES
      ZINTERSTORE text 2 a b AGGREGATE COUNT; ZRANGE text 0 -1 WITHSCORES
      ZINTERSTORE b 2 b none AGGREGATE COUNT; EXISTS b
      PEXPIREAT a 4102444800000; ZUNIONSTORE a 2 a s AGGREGATE COUNT; PTTL a; ZINTERCARD 1 a AGGREGATE COUNT`,
    ],
    [
      'BITCOUNT with a start alone',
      'valkey-9.1',
      `SET s foobar; SET e ""; RPUSH l x; BITCOUNT none 1; BITCOUNT l 1; BITCOUNT s 1 BIT
      ${combinations(['BITCOUNT s', 'BITCOUNT e'], ['0', '1', '5', '6', '-1', '-6', '-100', 'x', '""']).join('\n')}`,
    ],
    [
      'BGSAVE CANCEL',
      'valkey-9.1',
      `BGSAVE CANCEL; BGSAVE CANCEL SCHEDULE; MULTI; BGSAVE; BGSAVE cancel; BGSAVE CANCEL; EXEC
      DEBUG POPULATE 5; CONFIG SET rdb-key-save-delay 1000000; BGSAVE; BGSAVE CANCEL
      CONFIG SET rdb-key-save-delay 0; FLUSHALL; SHUTDOWN SAFE ABORT; SHUTDOWN ABORT FAILOVER`,
    ],
    [
      'WAITAOF in a script, and HEXPIRE when memory is full',
      'redis-8.8',
      `EVAL "return redis.call('WAITAOF', 0, 5, 0)" 0; HSET h a 1 b 2 c 3 d 4; CONFIG SET maxmemory 1; HSET h e 5
      HEXPIRE h 900 FIELDS 1 a; HPEXPIRE h 0 FIELDS 1 b; HEXPIREAT h 5 FIELDS 1 c; HPEXPIREAT h 5 FIELDS 1 d
      CONFIG SET maxmemory 0; DEL h`,
    ],
    [
      'import mode',
      'valkey-9.1',
      `CLIENT IMPORT-SOURCE ON; CLIENT IMPORT-SOURCE x; CLIENT IMPORT-SOURCE OFF
      CONFIG SET import-mode yes; CLIENT IMPORT-SOURCE x; CLIENT IMPORT-SOURCE on
      SET k 1 PXAT 5; DEBUG SLEEP 0.15; other PING; DBSIZE
      other GET k; other TTL k; other KEYS *; other SCAN 0; other EXISTS k; DBSIZE
      GET k; KEYS *; SCAN 0; RANDOMKEY; INCR k; PEXPIRETIME k; MULTI; GET k; EXEC; EVAL "return redis.call('GET', 'k')" 0
      other INCR k; other TTL k; other PEXPIREAT k 5; GET k; PERSIST k; other GET k
      CONFIG SET maxmemory-policy allkeys-random maxmemory 1; SET more 1; DBSIZE
      CONFIG SET maxmemory 0 maxmemory-policy noeviction
      HSETEX h PXAT 5 FIELDS 1 f 1; HGETALL h; HGET h f; other HGET h f; other HGETALL h; HGET h f; DEL h
      SET gone 1 PXAT 5; CLIENT IMPORT-SOURCE OFF; GET gone; DBSIZE; CONFIG SET import-mode no; GET gone; DBSIZE`,
    ],
  ]

  async function replicaAgrees(): Promise<void> {
    const [primary, replica] = await Promise.all([holdfast.connect(), old.connect()])
    await until(
      'the replica has it',
      () => primary.send('WAIT', 1, 100),
      reply => plain(reply) === 1,
    )
    expect(await replica.send('DEBUG', 'DIGEST')).toEqual(await primary.send('DEBUG', 'DIGEST'))
    expect(old.output).not.toContain('CRITICAL')
  }

  test.each(SCRIPTS)('%s replies as in %s', async (_, oracle, script) => {
    await replicaAgrees()
    // Redis 7.0 has no times for fields.
    const detached = /HEXPIRE|PXAT 5 FIELDS/.test(script) ? await old.connect() : null
    await detached?.send('REPLICAOF', 'NO', 'ONE')
    expect(await transcript(holdfast, script)).toEqual(await transcript(peers[oracle], script))
    await detached?.send('REPLICAOF', '127.0.0.1', holdfast.port)
    await replicaAgrees()
  })

  test('in import mode, a write that reads an expired key has the same result on replicas', async () => {
    await replicaAgrees()
    const said = await transcript(
      holdfast,
      `CONFIG SET import-mode yes; SADD old x; SADD new y; PEXPIREAT old 5; SUNIONSTORE both old new
      SET a 1 PXAT 5; EVAL "return redis.call('COPY', 'a', 'b')" 0; DBSIZE`,
    )
    expect(said.at(-1)).toBe('DBSIZE -> :2')
    await replicaAgrees()
    await transcript(holdfast, 'CONFIG SET import-mode no')
  })

  test('SHUTDOWN FAILOVER hands over to a replica first', async () => {
    await replicaAgrees()
    await (await holdfast.connect()).send('SHUTDOWN', 'SAFE', 'FAILOVER').catch(() => {})
    await holdfast.exited()
    expect(plain(await (await old.connect()).send('ROLE'))).toContain('master')
  })
})
