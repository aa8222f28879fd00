/** What replication asks of quorum writes (server/quorum), which decide about roles and streams. */

import type { Word } from '../../shared/resp/repeated-request.ts'
import type { ReplicaPeer } from './replica-peer.ts'

export interface Consensus {
  /** Whether only an election can make this server a primary. */
  readonly governs: boolean
  /** Whether the link to our primary may be opened. */
  mayConnect(): boolean
  /** Whether we may take the stream of this history. */
  accepts(replid: string): boolean
  /** Adds to the words of REPLCONF ACK. */
  addConfirmation(words: Word[]): void
  /** The role or the primary has changed, or the data was replaced. */
  roleChanged(): void
  dataReplaced(): void
  /** Whether that replica can take over. */
  maySucceed(peer: ReplicaPeer): boolean
  /** Resigns, and asks that replica to stand for election. */
  transferLeadership(successor: { host: string; port: number }): void
  /** Stands for election. */
  stand(): void
}

export const NO_CONSENSUS: Consensus = {
  governs: false,
  mayConnect: () => true,
  accepts: () => true,
  addConfirmation() {},
  roleChanged() {},
  dataReplaced() {},
  maySucceed: () => true,
  transferLeadership() {},
  stand() {},
}
