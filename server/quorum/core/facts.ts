/**
 * All that the core knows of its server. It is plain data, which comes with each event, and so shows an
 * action only in a later step.
 */
import type { Branch } from '../../log/ancestry.ts'
import type { Address } from '../../peers/address.ts'
import type { Member } from '../sync-set.ts'

/** What changes with each write. */
export interface Offsets {
  /** Monotonic ms. */
  now: number
  /** Of the log: its end, and the end of its last whole transaction. */
  end: number
  complete: number
  /** The log's replication ID, whether the data matches it, and the histories that it shares (`History`). */
  replid: string
  isKnown: boolean
  branches: readonly Branch[]
  secondId: string
  secondEnd: number
  /** Of the append only file. `written` is -1 while it has no base. */
  hasFile: boolean
  hasBase: boolean
  isFileSuspect: boolean
  written: number
  synced: number
  /** See `Commit`. */
  commit: Record<'offset' | 'recentOffset' | 'target' | 'stalledMs' | 'waiting', number>
  isReplica: boolean
  isLoading: boolean
}

/** A connection on which a replica takes our stream. It has an address if it could be a member. */
interface Feed {
  readonly connection: number
  readonly received: number
  readonly address: Address | null
}

/** What changes rarely. The events of a write come with the last one. */
export interface Setting {
  /** The host is '' unless this server announces one. */
  readonly ownAddress: Address
  /** On a replica: its primary, the connection on which it takes the stream, and whether it gets any data. */
  readonly primary: Address
  readonly primaryConnection: number | null
  readonly isLinkUp: boolean
  readonly isCopying: boolean
  /** Our disk refuses writes, so we could take no stream. */
  readonly waitsForDisk: boolean
  /** See `SiteRules`. */
  readonly objection: string | null
  readonly feeds: readonly Feed[]
  /** Those of the deployment's record. Without one, every replica votes until it is silent for long. */
  readonly voters: readonly Member[] | null
  /** Their number, or else `quorum-min-servers`. */
  readonly minServers: number
  /** `replica-announced`, `quorum-lease` and `quorum-timeout`. */
  readonly isAnnounced: boolean
  readonly leaseMs: number
  readonly timeoutMs: number
  /** The length of what `appendEntry` logs. */
  readonly entryBytes: number
  /** See `Shard`. */
  readonly inCluster: boolean
  readonly isShardSettled: boolean
}

export type Facts = Readonly<Offsets & { setting: Setting }>

/** Up to which offset our log is the stream with that replication ID; -1 if that is unknown. */
export function sharedEnd({ branches, end, secondEnd, secondId }: Facts, replid: string): number {
  return Math.min(
    end,
    branches.find(({ id }) => id === replid)?.end ?? (replid === secondId ? secondEnd : -1),
  )
}

export function replicasOf({ feeds }: Setting): Address[] {
  return feeds.flatMap(({ address }) => address ?? [])
}
