/*
 * COMMAND LIST, COMMAND INFO, COMMAND DOCS and every HELP, compared with a real redis-server: each of its
 * commands exists here with the same facts. The prose is our own (own-words.test.ts), so only its places are
 * compared. 7.2 added a `display_text` to arguments and renamed groups of arguments; this is ignored, and so
 * are arguments and history entries of versions later than the real server's.
 */
import { beforeAll, describe, expect, test } from 'vitest'
import type { RawClient } from '../support/raw-client.ts'
import { plain } from '../support/reply.ts'
import { startHoldfast, startRedis } from '../support/servers.ts'
import { entriesOf, HELP_OF_OTHERS } from './help.ts'

let theirs: RawClient
let ours: RawClient
beforeAll(async () => {
  const [redis, holdfast] = await Promise.all([startRedis(), startHoldfast()])
  ;[theirs, ours] = await Promise.all([redis.connect({ resp3: true }), holdfast.connect({ resp3: true })])
})

async function listOf(client: RawClient): Promise<string[]> {
  return (plain(await client.send('COMMAND', 'LIST')) as string[]).sort()
}

/** Whether an argument, or an entry of a history, belongs to a version after 7.0. */
function isLater(item: unknown): boolean {
  const since = item instanceof Map ? item.get('since') : Array.isArray(item) ? item[0] : ''
  return /^(7\.[1-9]|[89])\./.test(String(since))
}

/** What is compared of a field, where that is not its whole value. */
const FACTS = {
  // In 7.2, the names of arguments have hyphens only.
  name: (name: string) => name.replace(/[^a-z0-9]/g, '-'),
  summary: Boolean,
  complexity: Boolean,
  notes: Boolean,
  history: (entries: string[][]) => entries.filter(entry => !isLater(entry)).map(([version]) => version),
  replaced_by: (text: string) => text.match(/(?<=^`)[A-Z ]*[A-Z]/)![0],
}

/** The facts in maps and lists, without the parts that 7.0 does not have. */
function known(value: unknown): unknown {
  if (Array.isArray(value)) return value.filter(item => !isLater(item)).map(known)
  if (!(value instanceof Map)) return value
  const isBlock = value.get('type') === 'block'
  const entries = [...value].filter(([name]) => name !== 'display_text' && !(isBlock && name === 'name'))
  return Object.fromEntries(entries.map(([name, item]) => [String(name), (FACTS[name] ?? known)(item)]))
}

/**
 * The description of a command for clients, with flags and categories sorted, and subcommands as separate
 * commands.
 */
async function told(client: RawClient, name: string): Promise<{ info: unknown[]; docs: object }> {
  const [info] = plain(await client.send('COMMAND', 'INFO', name)) as [unknown[]]
  const sets = info
    .slice(0, 9)
    .map((part, i) => (i < 8 && Array.isArray(part) ? part.toSorted() : known(part)))
  const docs = known(plain(await client.send('COMMAND', 'DOCS', name))) as Record<string, object>
  const { subcommands, ...own } = docs[name] as Record<string, unknown>
  // Entries that only later versions have are ignored.
  if (Array.isArray(own.history) && own.history.length === 0) delete own.history
  return { info: sets, docs: own }
}

test('every command is here', async () => {
  const [a, b] = [await listOf(theirs), await listOf(ours)]
  expect(a.filter(name => !b.includes(name))).toEqual([])
})

/** Redis 7.2 added an argument to ZRANK, and Valkey 9 to CLUSTER REPLICATE, EXEC and MOVE. */
const OTHER_ARITY = ['exec', 'zrank', 'zrevrank', 'cluster|replicate', 'move']

/** Their arguments are described as in later versions: later-commands.test.ts compares them. */
const OTHER_ARGUMENTS = ['bgsave', 'bitcount', 'bitop', 'client|kill']

const ALL_NODES = ['request_policy:all_nodes', 'response_policy:all_succeeded']
/** Differences of 7.2 in COMMAND INFO: the index in the reply (arity, flags, tips) and the value. */
const SINCE_7_2: Record<string, [place: number, said: unknown]> = {
  'acl|deluser': [7, ALL_NODES],
  'acl|save': [7, ALL_NODES],
  'acl|setuser': [7, ALL_NODES],
  blmove: [2, ['blocking', 'denyoom', 'write']],
  blpop: [2, ['blocking', 'write']],
  brpop: [2, ['blocking', 'write']],
  brpoplpush: [2, ['blocking', 'denyoom', 'write']],
  bzpopmax: [2, ['blocking', 'fast', 'write']],
  bzpopmin: [2, ['blocking', 'fast', 'write']],
  'client|setname': [7, ALL_NODES],
  'cluster|shards': [2, ['loading', 'stale']],
  'cluster|slots': [2, ['loading', 'stale']],
  'command|getkeys': [1, -3],
  'command|getkeysandflags': [1, -3],
  'config|resetstat': [7, ALL_NODES],
  'config|rewrite': [7, ALL_NODES],
  'latency|reset': [7, ['request_policy:all_nodes', 'response_policy:agg_sum']],
  msetnx: [7, []],
  randomkey: [7, ['nondeterministic_output', 'request_policy:all_shards', 'response_policy:special']],
  scan: [7, ['nondeterministic_output', 'request_policy:special', 'response_policy:special']],
  wait: [2, []],
}

test('every command says of itself what Redis says', async () => {
  const common = (await listOf(ours)).filter(name => !OTHER_ARITY.includes(name))
  const list = await listOf(theirs)
  for (const name of common.filter(each => list.includes(each))) {
    const [a, b] = [await told(theirs, name), await told(ours, name)]
    const later = SINCE_7_2[name]
    if (later !== undefined) a.info[later[0]] = later[1]
    if (OTHER_ARGUMENTS.includes(name)) for (const { docs } of [a, b]) delete docs.arguments
    expect(b, name).toEqual(a)
  }
})

describe('HELP', () => {
  const containers =
    'acl client command config debug function latency memory module object pubsub script slowlog xgroup xinfo'
  test.each(containers.split(' '))(
    '%s has an entry for each subcommand that Redis explains',
    async container => {
      const [a, b] = [await entriesOf(theirs, container), await entriesOf(ours, container)]
      expect(a.filter(name => !b.includes(name))).toEqual(HELP_OF_OTHERS[container] ?? [])
    },
  )
})
