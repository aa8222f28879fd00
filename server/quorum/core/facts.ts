/**
 * All that the core knows of its server. It is plain data that comes with each event, so the effect of an
 * action is visible only in a later step.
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

/** What changes rarely. It is not collected anew for the events of each write. */
export interface Setting {
  /** The host is '' unless this server announces one. */
  readonly ownAddress: Address
  /** The zone of this server, if it knows that. */
  readonly zone: string | undefined
  /** On a replica: its primary, the connection on which it takes the stream, and whether it gets any data. */
  readonly primary: Address
  readonly primaryConnection: number | null
  readonly isLinkUp: boolean
  readonly isCopying: boolean
  /** Our disk refuses writes, so we could take no stream. */
  readonly waitsForDisk: boolean
  /** Why the state of the two sites forbids this server to lead, or null. */
  readonly objection: string | null
  readonly feeds: readonly Feed[]
  /** The voters in the deployment's record. Null without a record: then the members stay as they are. */
  readonly voters: readonly Member[] | null
  /** `replica-announced`, `quorum-lease` and `quorum-timeout`. */
  readonly isAnnounced: boolean
  readonly leaseMs: number
  readonly timeoutMs: number
  /** See `SelfNomination.priority`. */
  readonly priority: number
  /** `quorum-after-power-loss`. */
  readonly afterPowerLoss: string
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
