/** What a member remembers across restarts. */

import type { DeploymentRecord } from '../../../shared/replication/deployment.ts'
import type { QuorumMode } from '../../config/settings.ts'
import type { SyncSet } from '../sync-set.ts'
import type { SiteState } from './site-state.ts'

/** Where a write is before this server confirms it: in memory, written to the file, or synced there. */
export const Level = { memory: 0, written: 1, synced: 2 } as const
export type Level = (typeof Level)[keyof typeof Level]

/** One leader's time: its epoch, and its stream. */
export interface Term {
  readonly epoch: number
  readonly replid: string
  /** The data counts from this offset on: the epoch's first entry, or all that we may have confirmed. */
  readonly from: number
}

/** An epoch's first entry. 0.3 has noted a later offset for a member that joined late, and no ID. */
export interface EpochStart {
  readonly epoch: number
  readonly offset: number
  readonly replid?: string
}

export interface MemberState {
  readonly format: 1
  readonly id: string
  readonly set: SyncSet | null
  /** A copy of the record, which names this server by its ID. */
  readonly deployment?: DeploymentRecord | undefined
  readonly site?: SiteState | undefined
  /** An earlier set of the same deployment, which stops ours until an operator decides (`Rivals`). */
  readonly rival?: SyncSet | undefined
  /** The latest epoch that it has promised. */
  readonly epoch: number
  /** The latest epoch whose first entry its data has, its replication ID, and an offset that it had. */
  readonly dataEpoch: number
  readonly replid: string
  readonly dataOffset: number
  /** Where the epochs that it has heard of begin, oldest first: after a crash the data may end in any. */
  readonly earlierData?: readonly EpochStart[] | undefined
  /** It has everything that it ever confirmed. */
  readonly intact: boolean
  /** All of that has at least this level. */
  readonly level: Level
  readonly bootId: string
  /** The offset of the data at an orderly shutdown, or -1. */
  readonly closedAt: number
  /** The value of `quorum-writes`, and what the configuration had at the start: an edit there counts. */
  readonly directive: QuorumMode
  readonly configured: QuorumMode
}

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
