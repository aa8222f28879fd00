/** What a proxy and the nodes of a cluster agree on; docs/internals/shards.md describes the conversation. */
import { printable } from '../bytes/printable.ts'
import { count, flag, listOf, pairsOf, parsed, port, record, word } from '../replication/schema.ts'

/** A proxy takes replies of this size, and a node holds as much for it, whatever limits its clients have. */
export const WATCH_BYTES_MAX: number = 4 << 20

/** The first and last slot of each run, in ascending order. PROXY SLOTS takes them as `String(ranges)`. */
export type Ranges = readonly (readonly [first: number, last: number])[]

export interface NodeView {
  readonly id: string
  /** '' for the node that reports, if it does not know its own. */
  readonly host: string
  readonly port: number
  readonly tlsPort: number
}

export interface ShardView {
  readonly id: string
  /** Of two primaries, that with the higher one is the later. */
  readonly term: number
  /** The node that reports takes the primary for down. */
  readonly isDown: boolean
  readonly slots: Ranges
  /** The primary comes first. */
  readonly nodes: readonly NodeView[]
}

/** A node's view of its cluster: the reply to PROXY SHARDS, as JSON. */
export interface ClusterView {
  readonly id: string
  readonly runId: string
  readonly deployment: string
  /** Its own IP address and name, and whether its shard's record has it as drained. */
  readonly hosts: readonly string[]
  readonly isDrained: boolean
  readonly shards: readonly ShardView[]
  /** The proxy applies these itself: whether clients must log in, `timeout`, and the limits of a request. */
  readonly needsLogin: boolean
  readonly idleS: number
  readonly bulkMax: number
  readonly inputMax: number
  readonly requiresFullCoverage: boolean
}

const clusterView = record({
  id: word,
  runId: word,
  deployment: word,
  hosts: listOf(word),
  isDrained: flag,
  needsLogin: flag,
  idleS: count,
  bulkMax: count,
  inputMax: count,
  requiresFullCoverage: flag,
  shards: listOf(
    record({
      id: word,
      term: count,
      isDown: flag,
      slots: pairsOf(count, count),
      nodes: nodes =>
        listOf(record({ id: word, host: word, port, tlsPort: port }))(nodes) &&
        (nodes as unknown[]).length > 0,
    }),
  ),
})

export function readClusterView(json: string): ClusterView | null {
  return parsed(json, clusterView)
}

/**
 * Begins a farewell, of which the rest is the error that the next request would have got. MOVED and ASK name
 * a shard's ID in place of an address.
 */
export const REDIRECT = '@redirect '

const KEY_SHOWN = 100

/** @param keys two that are in different slots */
export function crossSlotError(keys: readonly [string, string]): string {
  const [a, b] = keys.map(key => printable(key.slice(0, KEY_SHOWN)) + (key.length > KEY_SHOWN ? '...' : ''))
  return (
    `CROSSSLOT The keys '${a}' and '${b}' are in different slots, so they cannot be used atomically. ` +
    'Give them the same hash tag, as in {user:1}:name and {user:1}:cart'
  )
}
