/** What quorum writes ask of the deployment's record (server/deployment). */
import type { ReplicaPeer } from '../replication/replica-peer.ts'
import type { Member } from './sync-set.ts'

export interface Roster {
  /** `deployment-id`; '' without one. */
  readonly id: string
  /** The zone of this server; '' if that is unknown. */
  readonly zone: string
  /** Null without a record. */
  readonly voters: readonly Member[] | null
  /** The voters at their present addresses, which the record gets only when the primary serves. */
  readonly locatedVoters: readonly Member[]
  /** Whether the data is undamaged, and has at least the log entry that founded the deployment. */
  readonly hasFoundedData: boolean
  /** Whether a first set does without that voter, as that of a cache does if the voter is absent. */
  isLeftOut(voter: Member): boolean
  /** A leader of our deployment has called this server, which has no sync set. */
  calledBy(leader: Member): void
  /** Why the voters cannot become a sync set now, or null. */
  obstacle(): string | null
  /** Whether the record lets that replica become the primary. */
  mayLead(peer: ReplicaPeer): boolean
  /** Whether that replica belongs to another deployment. */
  isStranger(peer: ReplicaPeer): boolean
}

export const NO_ROSTER: Roster = {
  id: '',
  zone: '',
  voters: null,
  locatedVoters: [],
  hasFoundedData: false,
  isLeftOut: () => false,
  calledBy() {},
  obstacle: () => null,
  mayLead: () => true,
  isStranger: () => false,
}
