/**
 * What a command may do within a transaction or script at the URL of shards. These run on one shard, whose
 * answer must not pass for that of all. The proxy, the nodes and `holdfast check` all decide by this file.
 */
import { wordsOf } from '../bytes/ascii.ts'
import type { Args } from '../resp/args.ts'
import { usesDatabase } from './argument-slot.ts'
import { type CommandEntry, flagBit } from './entry.ts'
import type { Route } from './route.ts'

/**
 * - `slot`: its keys, its channel or its database decide where the whole runs.
 * - `anywhere`: every shard gives the right answer.
 * - `report`: the proxy completes its reply with those of the other shards, which a script cannot wait for.
 * - `never`: it is refused.
 */
export type Nesting = 'slot' | 'anywhere' | 'report' | 'never'

type KindOf<R> = R extends `${infer Kind}:${string}` ? Kind : R

const BY_ROUTE: Readonly<Record<KindOf<Route>, Nesting>> = {
  keys: 'slot',
  channel: 'slot',
  split: 'slot',
  'split-atomic': 'slot',
  any: 'anywhere',
  transaction: 'anywhere',
  used: 'anywhere',
  first: 'never',
  cursor: 'never',
  query: 'never',
  node: 'never',
  setting: 'never',
  subscription: 'never',
  quit: 'never',
  shards: 'never',
  slots: 'never',
}

/** They change nothing, so the other shards can be asked before the transaction runs. */
const REPORTS = new Set(
  wordsOf(`info config|get lastsave slowlog|get slowlog|len commandlog|get commandlog|len
    pubsub|shardchannels pubsub|shardnumsub`),
)

export function nestingOf(entry: CommandEntry, args: Args, db: number): Nesting {
  const { flags, name, route } = entry
  if (db !== 0 && route !== 'node' && usesDatabase(entry)) return 'slot'
  // SELECT of another database would change the slot of the requests that follow it.
  if (name === 'select' && args.integer(1) === db) return 'anywhere'
  // The proxies tell every node what their clients have subscribed to.
  if (route === 'first' && (flags & flagBit.pubsub) !== 0) return 'anywhere'
  return REPORTS.has(name) ? 'report' : BY_ROUTE[route!.split(':')[0] as KindOf<Route>]
}

export function fitsScript(entry: CommandEntry, args: Args, db: number): boolean {
  const nesting = nestingOf(entry, args, db)
  // Scripts read the version there. That section is about one process at the top level too.
  if (entry.name === 'info') return args.argc === 2 && args.is(1, 'SERVER')
  return nesting === 'slot' || nesting === 'anywhere'
}
