/*
 * Whatever a stream command changes on the primary, its replicas and its append only file have too: entries,
 * groups, consumers, pending entries and their counters. Only the times when consumers were last seen and
 * active are each server's own.
 */

import { expect, test } from 'vitest'
import { until } from '../support/appliance.ts'
import { hasOracles } from '../support/oracles.ts'
import type { RawClient } from '../support/raw-client.ts'
import { plain } from '../support/reply.ts'
import { startHoldfast, startServer } from '../support/servers.ts'
import { isReleaseSuite } from '../support/suite.ts'
import { Random } from './streams/random.ts'

const KEYS = ['s', 't']
const FIRST_SEED = Number(process.env.DIFFERENTIAL_SEED ?? 1)
const LENGTH = Number(process.env.DIFFERENTIAL_LENGTH ?? (isReleaseSuite ? 1500 : 300))

/** Requests over few keys and groups, with IDs near the last one, and often a new consumer. */
function requests(seed: number): string[][] {
  const random = new Random(seed)
  const pick = (...some: string[]) => random.pick(some)
  let last = 0
  const id = () => `${Math.max(1, last + 2 - random.integer(0, 16))}-0`
  const few = () => random.integer(1, 5)
  const references = () => pick('', '', 'KEEPREF', 'DELREF', 'ACKED')
  const trim = () =>
    `${pick(`MAXLEN ${pick('', '~')} ${few()}`, `MINID ${pick('', '~')} ${id()}`)} ${references()}`
  return Array.from({ length: LENGTH }, () => {
    const [key, group, consumer] = [pick(...KEYS), pick('g', 'h'), `c${random.integer(0, 8)}`]
    const read = `XREADGROUP GROUP ${group} ${consumer} COUNT ${few()} ${pick('', '', 'NOACK', 'CLAIM 0')}`
    const add = `XADD ${key} ${pick('', '', '', '', trim())} ${last + 1}-0 f v`
    const request = pick(
      ...[add, add, add, add],
      `XGROUP CREATE ${key} ${group} ${pick('0', '$', id())} MKSTREAM`,
      `XGROUP ${pick('DELCONSUMER', 'DELCONSUMER', 'CREATECONSUMER')} ${key} ${group} ${consumer}`,
      `XGROUP DELCONSUMER ${key} ${group} ${consumer}`,
      pick(
        `XGROUP SETID ${key} ${group} ${id()}`,
        `XGROUP DESTROY ${key} ${group}`,
        `XTRIM ${key} ${trim()}`,
      ),
      `${read} ${pick('', '', '', 'BLOCK 1')} STREAMS ${key} >`,
      `${read} STREAMS ${key} ${pick('>', '0', id())}`,
      `${read} STREAMS ${key} ${pick(...KEYS)} ${pick('>', '0')} ${pick('>', '0')}`,
      `XCLAIM ${key} ${group} ${consumer} ${pick('0', '0', '99999')} ${id()} ${id()} ` +
        `${pick('', 'FORCE')} ${pick('', 'JUSTID')} ${pick('', 'RETRYCOUNT 7')} ${pick('', `LASTID ${id()}`)}`,
      `XAUTOCLAIM ${key} ${group} ${consumer} ${pick('0', '99999')} ${id()} COUNT ${few()} ${pick('', 'JUSTID')}`,
      pick(`XACK ${key} ${group} ${id()} ${id()}`, `XDEL ${key} ${id()} ${id()}`),
      `${pick(`XDELEX ${key}`, `XACKDEL ${key} ${group}`)} ${references()} IDS 2 ${id()} ${id()}`,
    )
    if (request === add) last++
    const argv = request.split(' ').filter(Boolean)
    const inScript = random.chance(0.1) && !argv.includes('BLOCK')
    return inScript ? ['EVAL', 'return redis.call(unpack(ARGV))', '0', ...argv] : argv
  })
}

const KEPT = new Set([
  ...['length', 'last-generated-id', 'max-deleted-entry-id', 'entries-added', 'recorded-first-entry-id'],
  ...['entries', 'groups', 'name', 'last-delivered-id', 'entries-read', 'pending', 'consumers'],
])

/** The fields of XINFO that are data, as opposed to layout, own times and what only some servers have. */
function fields(list: unknown): unknown {
  if (!Array.isArray(list)) return list
  const found: Record<string, unknown> = {}
  for (let i = 0; i < list.length; i += 2) {
    const [name, value] = [list[i], list[i + 1]]
    if (KEPT.has(name)) found[name] = name === 'groups' || name === 'consumers' ? value.map(fields) : value
  }
  return found
}

async function streams(client: RawClient): Promise<unknown[]> {
  const replies = await client.pipeline(KEYS.map(key => ['XINFO', 'STREAM', key, 'FULL', 'COUNT', 0]))
  return replies.map(reply => (reply.kind === 'error' ? null : fields(plain(reply))))
}

const small = ['--stream-node-max-entries', '3', '--repl-diskless-sync-delay', '0']

test.for(['holdfast', 'redis', 'redis-8.8', 'valkey-9.1'] as const)(
  'a replica of %s',
  async (maker, { skip }) => {
    skip(maker.includes('-') && !hasOracles)
    const server = await startHoldfast({ args: small })
    const follower = await startServer(maker, { args: ['--replicaof', '127.0.0.1', String(server.port)] })
    const [primary, replica] = [await server.connect(), await follower.connect()]
    await primary.send('SET', 'first', 'write')
    await until('the replica follows', async () => plain(await primary.send('WAIT', 1, 100)) === 1, Boolean)
    for (const request of requests(FIRST_SEED)) {
      await primary.pipeline([request, ['INCR', 'writes'], ['WAIT', 1, 0]])
      expect(await streams(replica), request.join(' ')).toEqual(await streams(primary))
    }
    expect(follower.output).not.toContain('CRITICAL')
  },
)

test.each(['yes', 'no'])('the append only file, with aof-use-rdb-preamble %s', async preamble => {
  const args = [...small, '--appendonly', 'yes', '--aof-use-rdb-preamble', preamble]
  const client = await (await startHoldfast({ args })).connect()
  const all = requests(FIRST_SEED + 1)
  const rewriting = async () =>
    /aof_rewrite_\w+:1\r/.test(String(plain(await client.send('INFO', 'persistence'))))
  for (let from = 0; from < all.length; from += 100) {
    await client.pipeline(all.slice(from, from + 80))
    await client.send('BGREWRITEAOF')
    await until('the rewrite ends', async () => !(await rewriting()), Boolean)
    await client.pipeline(all.slice(from + 80, from + 100))
    const before = await streams(client)
    expect(plain(await client.send('DEBUG', 'LOADAOF'))).toBe('OK')
    expect(await streams(client)).toEqual(before)
  }
})
