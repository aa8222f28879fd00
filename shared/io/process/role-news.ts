/** The messages about a server's role within its process; see server/io/process/role-channel.ts. */
import type { OutsidePrimary } from '../../replication/outside-primary.ts'
import type { Peer } from '../net/conversation.ts'

/** The name of the channel of node:diagnostics_channel. */
export const ROLE_CHANNEL = 'holdfast.role'

export interface RoleNews {
  readonly role: 'primary' | 'replica'
  /** The primary that a replica follows; null for the others. */
  readonly follows: Peer | null
}

/** The name of the channel on which a primary with a `primary-port` announces that it has stepped down. */
export const DEMOTION_CHANNEL = 'holdfast.demotion'

export interface DemotionNews {
  /** Set by a subscriber that can see it: resolves when the load balancer has been told of the successor. */
  replaced: Promise<void> | null
}

/** The name of the channel on which a server announces, once, that it is about to load its data. */
export const START_CHANNEL = 'holdfast.start'

/**
 * A server that replies with LOADING and is about to become a primary. A subscriber that knows better sets
 * `confirm`: the server loads its data when that resolves, as the primary (null) or as a replica of the named
 * one.
 */
export interface StartNews {
  confirm: (() => Promise<Peer | null>) | null
}

/** The name of the channel on which a server asks, once, whether its primary is of another deployment. */
export const OUTSIDE_CHANNEL = 'holdfast.outside'

export interface OutsideNews {
  primary: OutsidePrimary | null
}

/** The name of the channel on which a follower in a sync set announces that it is about to end. */
export const DEPARTURE_CHANNEL = 'holdfast.departure'

export interface DepartureNews {
  readonly memberId: string
  readonly leader: Peer
  /** Set by a subscriber: the server goes on until that resolves. */
  relieved: Promise<void> | null
}
