/** What the servers, the proxies and the tool agree on when a deployment grows to shards. */
import {
  address,
  count,
  flag,
  type Infer,
  listOf,
  oneOf,
  pairsOf,
  readerOf,
  record,
  word,
} from '../replication/schema.ts'

/** The record of a growth, which the old servers keep in their metadata (docs/internals/growth.md). */
const growth = record({
  /** Each copy has another, and only the latest may end in the switch. */
  id: word,
  /** `moved` is final. */
  stage: oneOf(['copying', 'moved']),
  /** Counts the holds of this copy, and so marks each in the log, where an entry may stand twice. */
  holds: count,
  /** The `deployment-id` of the cluster, and its nodes. */
  deployment: word,
  nodes: listOf(address),
  /** The proxy's `cross-shard-writes` and `pipeline-order`. */
  spansShards: flag,
  order: oneOf(['connection', 'release', 'slot']),
  /** From the switch on: for each shard's ID, the mark after which its messages begin. */
  marks: pairsOf(word, word),
})
export interface Growth extends Infer<typeof growth> {}

export const readGrowth: (json: string) => Growth | null = readerOf(growth)

/** Begins the redirect with which a session leaves for the shards. The record follows. */
export const TO_SHARDS = 'SHARDS '
