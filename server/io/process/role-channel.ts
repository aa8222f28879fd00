/**
 * Publishes this server's role within the process, on a channel of Node's diagnostics_channel. Code that
 * keeps a label or a service entry in step with the role (cli/kubernetes) subscribes to it; the server
 * does not know its subscribers.
 */
import { channel } from 'node:diagnostics_channel'
import type { Peer } from '../../../shared/io/net/conversation.ts'
import {
  DEPARTURE_CHANNEL,
  type DepartureNews,
  OUTSIDE_CHANNEL,
  type OutsideNews,
  ROLE_CHANNEL,
  type RoleNews,
  START_CHANNEL,
  type StartNews,
} from '../../../shared/io/process/role-news.ts'
import type { Replication } from '../../replication/replication.ts'

const roles = channel(ROLE_CHANNEL)
const starts = channel(START_CHANNEL)

/**
 * Before the data is loaded: a subscriber may make this primary a replica instead. A member of a sync set
 * does not wait for that: it takes no write unless it is elected, and the election may need its vote.
 */
export async function confirmRole(replication: Replication): Promise<void> {
  const outside: OutsideNews = { primary: null }
  channel(OUTSIDE_CHANNEL).publish(outside)
  replication.link.outside = outside.primary
  if (replication.isReplica() || replication.wiring.consensus.governs || !starts.hasSubscribers) return
  const news: StartNews = { confirm: null }
  starts.publish(news)
  const primary = await news.confirm?.()
  if (primary === undefined || primary === null) return
  replication.server.store.put('replicaof', [primary.host, String(primary.port)])
  replication.takeRole()
}

/** See `Process`. */
export function askToLeave(memberId: string, leader: Peer, done: () => void): void {
  const news: DepartureNews = { memberId, leader, relieved: null }
  channel(DEPARTURE_CHANNEL).publish(news)
  void Promise.resolve(news.relieved).then(done)
}

/** Publishes every change of role from now on. */
export function tellRoles(replication: Replication): void {
  replication.onRole.push(() => tellRole(replication))
}

/** Publishes the current role. */
export function tellRole(replication: Replication): void {
  const { host, port } = replication.link
  if (replication.isReplica()) tell({ role: 'replica', follows: { host, port } })
  else tell({ role: 'primary', follows: null })
}

function tell(news: RoleNews): void {
  if (roles.hasSubscribers) roles.publish(news)
}
