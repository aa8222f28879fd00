/** What a proxy and the nodes of a cluster agree on; docs/internals/shards.md describes the conversation. */

import { printable } from '../bytes/printable.ts'
import {
  count,
  flag,
  type Infer,
  listOf,
  pairsOf,
  parsed,
  port,
  record,
  where,
  word,
} from '../replication/schema.ts'

/** A proxy takes replies of this size, and a node holds as much for it, whatever limits its clients have. */
export const WATCH_BYTES_MAX: number = 4 << 20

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
})
export interface ClusterView extends Infer<typeof clusterView> {}

export function readClusterView(json: string): ClusterView | null {
  return parsed(json, clusterView)
}

/**
 * Begins a farewell, of which the rest is the error that the next request would have got. MOVED and ASK name
 * a shard's ID in place of an address.
 */
export const REDIRECT = '@redirect '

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

/** For a script, so without a code. */
export function undeclaredKeyError(key: string): string {
  return (
    `Script attempted to access the key '${shown(key)}', which is not in the slot of a declared key. ` +
    `${USE_DATABASE}, or pass the key in KEYS and give all keys the same hash tag`
  )
}
