/** What a member remembers across restarts. */

import { deploymentRecord } from '../../../shared/replication/deployment.ts'
import {
  count,
  flag,
  type Infer,
  id,
  listOf,
  oneOf,
  optional,
  orNull,
  record,
  word,
} from '../../../shared/replication/schema.ts'
import { QUORUM_MODES, type QuorumMode } from '../../config/settings.ts'
import { syncSet } from '../sync-set.ts'
import { siteState } from './site-state.ts'

/** Where a write is before this server confirms it: in memory, written to the file, or synced there. */
export const Level = { memory: 0, written: 1, synced: 2 } as const
export type Level = (typeof Level)[keyof typeof Level]

/** The term of one leader: its epoch, and the replication ID of its stream. */
export const term = record({
  epoch: count,
  replid: id,
  /**
   * A member confirms nothing before it has the stream up to here. That is the epoch's first entry or, for a
   * member that may have lost writes, all that the leader had logged when they met.
   */
  from: count,
})
export interface Term extends Infer<typeof term> {}

/**
 * Where an epoch's first entry ends. Release 0.3 noted no ID, and a later offset on a member that joined
 * late.
 */
export const epochStart = record({
  epoch: count,
  offset: count,
  replid: optional(id),
})
export interface EpochStart extends Infer<typeof epochStart> {}

export const memberState = record({
  format: oneOf([1]),
  id,
  set: orNull(syncSet),
  /** A copy of the deployment's record of members. It is saved here because it lists this server by `id`. */
  deployment: optional(deploymentRecord),
  site: optional(siteState),
  /** The latest epoch that it has voted in or heard of. It accepts no leader of an earlier one. */
  epoch: count,
  /**
   * The latest epoch whose first entry is in its log, that epoch's replication ID, and an offset that the log
   * had reached by then. Elections compare data by this epoch first, and then by the length of the log.
   */
  dataEpoch: count,
  replid: id,
  dataOffset: count,
  /** Where the epochs that it has heard of begin, oldest first: after a crash the data may end in any. */
  earlierData: optional(listOf(epochStart)),
  /** It still has every write that it has ever confirmed. An election needs a majority of such members. */
  intact: flag,
  /**
   * Set if a loss of power is the only reason why it is not intact: it may lack the writes from this time on.
   * Unix seconds, or 0 if that is unknown.
   */
  unsyncedSince: optional(count),
  /** Each write that it has confirmed is stored at least at this level. */
  level: oneOf(Object.values(Level)),
  /** The system's boot ID when the process started. Another one at the next start means a loss of power. */
  bootId: word,
  /** The offset of the data at an orderly shutdown, or -1. */
  closedAt: count,
  /**
   * The value of `quorum-writes` that is in force, and the one that the configuration file had at the last
   * start. If the file has another at the next start, somebody has edited it, and that value wins.
   */
  directive: oneOf(QUORUM_MODES),
  configured: oneOf(QUORUM_MODES),
})
export interface MemberState extends Infer<typeof memberState> {}

/** The fields of a server that has promised and confirmed nothing. */
export const BLANK = {
  epoch: 0,
  dataEpoch: 0,
  replid: '',
  dataOffset: 0,
  earlierData: undefined,
  intact: false,
  unsyncedSince: undefined,
  level: Level.memory,
} as const

export function needsFile({ deployment, set, site }: MemberState): boolean {
  return set !== null || deployment !== undefined || site !== undefined
}

/** Of a server without a state file. */
export function firstState(id: string, directive: QuorumMode): MemberState {
  return { ...BLANK, format: 1, id, set: null, bootId: '', closedAt: -1, directive, configured: directive }
}
