/** What a proxy and the nodes of a cluster agree on; docs/internals/shards.md describes the conversation. */

import { printable } from '../bytes/printable.ts'
import {
  count,
  flag,
  type Infer,
  listOf,
  optional,
  pairsOf,
  parsed,
  port,
  record,
  where,
  word,
} from '../replication/schema.ts'

/** The first and last slot of each run, in ascending order. PROXY SLOTS takes them as `String(ranges)`. */
export type Ranges = readonly (readonly [first: number, last: number])[]

const nodeView = record({
  id: word,
  /** '' for the node that reports, if it does not know its own. */
  host: word,
  port,
  tlsPort: port,
})
export interface NodeView extends Infer<typeof nodeView> {}

const shardView = record({
  id: word,
  /** Of two primaries, that with the higher one is the later. */
  term: count,
  /** The node that reports takes the primary for down. */
  isDown: flag,
  slots: pairsOf(count, count),
  /** The primary comes first. */
  nodes: where(listOf(nodeView), nodes => nodes.length > 0),
})
export interface ShardView extends Infer<typeof shardView> {}

/** A node's view of its cluster: the reply to PROXY SHARDS, as JSON. */
const clusterView = record({
  id: word,
  runId: word,
  deployment: word,
  /** Its own IP address and name, and whether its shard's record has it as drained. */
  hosts: listOf(word),
  isDrained: flag,
  shards: listOf(shardView),
  /** The proxy applies these itself: whether clients must log in, `timeout`, and the limits of a request. */
  needsLogin: flag,
  idleS: count,
  bulkMax: count,
  inputMax: count,
  requiresFullCoverage: flag,
  /** It knows PROXY CENSUS. */
  takesCensus: optional(flag),
})
export interface ClusterView extends Infer<typeof clusterView> {}

export function readClusterView(json: string): ClusterView | null {
  return parsed(json, clusterView)
}

/** A side leg's client ID is the client's own plus this offset, which is greater than any client's ID. */
export const SIDE_IDS: number = 2 ** 45

/**
 * What the filters of CLIENT LIST or CLIENT KILL find for one leg. A client passes them if one of its legs is
 * `chosen` and none is `spared`. An `open` leg leaves the decision to the others.
 */
export const LegVerdict = { chosen: '+', spared: '-', open: '?' } as const

/** Names a subscription to a channel or pattern, also in PROXY CENSUS. */
export function subscriptionKey(name: string, isPattern: boolean): string {
  return `${Number(isPattern)}${name}`
}

const KEY_SHOWN = 100

export const USE_DATABASE = 'Use a database other than 0 (/1 in the URL), which lives on one shard'

function shown(key: string): string {
  return printable(key.slice(0, KEY_SHOWN)) + (key.length > KEY_SHOWN ? '...' : '')
}

/** @param keys two that are in different slots */
export function crossSlotError([a, b]: readonly [string, string]): string {
  return (
    `CROSSSLOT The keys '${shown(a)}' and '${shown(b)}' are in different slots, so they cannot be used ` +
    `atomically. ${USE_DATABASE}, or give them the same hash tag, as in {user:1}:name and {user:1}:cart`
  )
}

/** Without a code. In a database other than 0, a transaction or script has the slot of its number. */
export function strayChannelError(channel: string, db: number): string {
  const tag = db === 0 ? 'the hash tag of a key that is used with it' : `the hash tag {${db}} of its database`
  return (
    `The shard channel '${shown(channel)}' is not in the slot of this transaction or script. ` +
    `Give it ${tag}, or use PUBLISH`
  )
}

/** For a script, so without a code. */
export function undeclaredKeyError(key: string): string {
  return (
    `Script attempted to access the key '${shown(key)}', which is not in the slot of a declared key. ` +
    `${USE_DATABASE}, or pass the key in KEYS and give all keys the same hash tag`
  )
}
