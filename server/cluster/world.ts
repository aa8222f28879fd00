/** What a cluster node needs of the server around it; implemented in server/node/cluster. */
import type { DialEvents } from '../../shared/ports/dial.ts'
import type { Timers } from '../../shared/ports/timers.ts'
import type { Transport } from '../../shared/ports/transport.ts'
import type { Publication } from './bus/packet.ts'
import type { GossipNode, Surroundings } from './core/state.ts'

/** See `bus/guard.ts`. */
export interface BusPasswords {
  /** Whether we prove who we are to a node that asks, and whether we ask. */
  areOffered(): boolean
  areDemanded(): boolean
  /** One for each password that makes a peer a node of ours; the likeliest first. */
  keys(): string[]
}

export interface ClusterWorld extends Surroundings {
  readonly passwords: BusPasswords
  readonly timers: Timers
  /** Monotonic ms. */
  now(): number
  /** `cluster-secret`, `cluster-link-sendbuf-limit`, and the most bytes of a channel and its message. */
  secret(): string
  sendLimit(): number
  publicationMax(): number
  /** See `Network.dial`. */
  dial(host: string, port: number, events: DialEvents): Transport
  /** Replaces nodes.conf durably; calls `done` later, with null or the system's reason. */
  save(text: string, done: (failure: string | null) => void): void
  /** Passes a message on to our subscribers. Its bytes are valid only during the call. */
  deliver(publication: Publication, sender: GossipNode): void
  /** See the action of that name. */
  missed(ageMs: number): void
  /** Deletes the keys of these slots, unless they are ours again by then. */
  drop(slots: readonly number[]): void
  /** Stands for election in the sync set. */
  nominate(): void
  /** Forgets the sync set, if there is one. Returns an error, or null. */
  leaveSyncSet(): string | null
  /** Called after each step: the topology, our role or the need for a pause may have changed. */
  stepped(): void
}
