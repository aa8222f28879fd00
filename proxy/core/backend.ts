/** What stands behind a proxy: a primary with its sentinels, or the shards of a cluster. */
import type { Accepted } from '../../shared/ports/network.ts'
import type { ProxyDetails, ProxyReport } from '../../shared/replication/briefing.ts'
import type { Holder } from './budget.ts'
import type { ClientOrigin } from './hub.ts'
import type { Notices } from './notices.ts'
import type { Common } from './shard.ts'

/** The connection of one client. */
export interface Guest {
  readonly flow: Holder
  readonly notices: Notices
  readonly bufferedBytes: number
  refused(error: string): void
  /** Takes no more requests, and closes when those in flight are answered. */
  drain(): void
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
  /** A primary has still to hear of requests that clients have given up on. */
  readonly isOwing: boolean
  /** Each client takes a socket to the primary. */
  readonly lacksTrunks: boolean
  accept(client: Accepted, origin: ClientOrigin): void
  /** Tells the deployment at once if the proxy's state has changed. */
  reportChange(): void
  /** Ten times a second; every tenth `isReview`. */
  tick(now: number, holdMs: number, isReview: boolean): void
}

/** What a backend needs of its proxy. */
export interface Host extends Common {
  readonly isDraining: boolean
  report(): ProxyReport
  details(): ProxyDetails
}
