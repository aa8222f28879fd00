/** What stands behind a proxy: a primary with its sentinels, or the shards of a cluster. */
import type { ConnectionEvents, Incoming } from '../../shared/ports/network.ts'
import type { ProxyDetails, ProxyReport } from '../../shared/replication/briefing.ts'
import type { Holder } from './budget.ts'
import type { Departed } from './departed.ts'
import type { ClientOrigin, GuestGate } from './hub.ts'
import type { Notices, Notified } from './notices.ts'
import type { Common } from './shard.ts'

/** The connection of one client. */
export interface Guest extends ConnectionEvents, Notified {
  readonly flow: Holder
  readonly notices: Notices
  readonly bufferedBytes: number
  /** Set while the proxy stops. */
  gate: GuestGate | null
  /** It awaits no reply, and is neither within a request nor after MULTI or WATCH. */
  readonly isAtRest: boolean
  /** Its replies cannot be matched with its requests. */
  readonly isOpaque: boolean
  readonly isClosed: boolean
  refused(error: string): void
  /** Takes no more requests, and closes when those in flight are answered. Its gate ends the socket. */
  drain(): void
  /** Its client has timed out, so what has not run is cancelled. See `Abandonment` for the parameter. */
  giveUp(isPooled: boolean): void
  /** The proxy is over its budget. */
  evict(): void
}

export interface Backend {
  readonly sessions: ReadonlySet<Guest>
  /** Those that wait for a primary. */
  readonly waiting: ReadonlySet<Guest>
  readonly deploymentId: string
  /** Why new clients should go elsewhere. A failover is no reason: holding clients is what it is for. */
  readonly unreadiness: string | null
  /** Whether it knows where to send requests. */
  readonly isKnown: boolean
  /** The sentinels, or the nodes of the cluster, that answer. */
  readonly connected: number
  /** One for each shard. */
  readonly departures: readonly Departed[]
  /** Each client takes a socket to the primary. */
  readonly lacksTrunks: boolean
  accept(client: Incoming, origin: ClientOrigin): Guest
  /** Tells the deployment at once if the proxy's state has changed. */
  reportChange(): void
  /** Ten times a second; every tenth `isReview`. */
  tick(now: number, holdMs: number, isReview: boolean): void
}

/** What a backend needs of its proxy. */
export interface Host extends Common {
  report(to: Backend): ProxyReport
  details(): ProxyDetails
}
