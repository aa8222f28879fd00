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

/** One leader's time: its epoch, and its stream. */
export const term = record({
  epoch: count,
  replid: id,
  /** The data counts from this offset on: the epoch's first entry, or all that we may have confirmed. */
  from: count,
})
export interface Term extends Infer<typeof term> {}

/** An epoch's first entry. 0.3 has noted a later offset for a member that joined late, and no ID. */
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
  /** A copy of the record, which names this server by its ID. */
  deployment: optional(deploymentRecord),
  site: optional(siteState),
  /** An earlier set of the same deployment, which stops ours until an operator decides (`Rivals`). */
  rival: optional(syncSet),
  /** The latest epoch that it has promised. */
  epoch: count,
  /** The latest epoch whose first entry its data has, its replication ID, and an offset that it had. */
  dataEpoch: count,
  replid: id,
  dataOffset: count,
  /** Where the epochs that it has heard of begin, oldest first: after a crash the data may end in any. */
  earlierData: optional(listOf(epochStart)),
  /** It has everything that it ever confirmed. */
  intact: flag,
  /** All of that has at least this level. */
  level: oneOf(Object.values(Level)),
  bootId: word,
  /** The offset of the data at an orderly shutdown, or -1. */
  closedAt: count,
  /** The value of `quorum-writes`, and what the configuration had at the start: an edit there counts. */
  directive: oneOf(QUORUM_MODES),
  configured: oneOf(QUORUM_MODES),
})
export interface MemberState extends Infer<typeof memberState> {}

/** The fields of a server that has promised and confirmed nothing. */
export const BLANK = {
  rival: undefined,
  epoch: 0,
  dataEpoch: 0,
  replid: '',
  dataOffset: 0,
  earlierData: undefined,
  intact: false,
  level: Level.memory,
} as const

export function needsFile({ deployment, set, site }: MemberState): boolean {
  return set !== null || deployment !== undefined || site !== undefined
}

/** Of a server without a state file. */
export function firstState(id: string, directive: QuorumMode): MemberState {
  return { ...BLANK, format: 1, id, set: null, bootId: '', closedAt: -1, directive, configured: directive }
}
