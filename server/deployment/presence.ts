/** Which servers of its deployment a primary has with it now. */
import { type DeploymentRecord, membersOf } from '../../shared/replication/deployment.ts'
import type { Quorum } from '../quorum/quorum.ts'
import { type Member, sameAddress } from '../quorum/sync-set.ts'
import type { ReplicaPeer } from '../replication/replica-peer.ts'

interface Attendee extends Member {
  /** '' if it announces none; absent if we cannot know. */
  readonly machine?: string
}

/** The primary, and then those that follow it. The primary's host may be ''. */
export type Present = readonly [Attendee, ...Attendee[]]

export interface Own {
  readonly id: string
  readonly machine: string
  readonly record: DeploymentRecord | null
}

/** A replica behind a partition stays online until `repl-timeout`. */
const LAG_MAX_SECONDS = 3

/** '' for a stranger. One without the directive is known by its confirmations or its address. */
export function memberIdOf({ leader }: Quorum, { id, record }: Own, peer: ReplicaPeer): string {
  if (peer.deploymentId !== '' || record === null) return peer.deploymentId === id ? peer.memberId : ''
  if (leader !== null)
    return leader.contacts.entries().find(([, { feed }]) => feed === peer.client.id)?.[0] ?? ''
  return (
    membersOf(record, 'server').find(each => sameAddress(each, { host: peer.ip, port: peer.port }))?.id ?? ''
  )
}

/** @param offset what the replicas must have acknowledged */
export function presentAt(quorum: Quorum, own: Own, offset = 0): Present {
  const { replication, self } = quorum
  const now = replication.wiring.now()
  const peers = [...replication.primary.peers].filter(
    peer =>
      peer.state === 'online' &&
      peer.knowsQuorum &&
      peer.ackOffset >= offset &&
      peer.lagSeconds(now) <= LAG_MAX_SECONDS,
  )
  const replicas = peers.map(peer => ({
    id: memberIdOf(quorum, own, peer),
    host: peer.ip,
    port: peer.port,
    machine: peer.machine,
  }))
  const isAmongServers = (replica: Member): boolean =>
    own.record?.members.some(each => each.id === replica.id || sameAddress(each, replica)) === true
  // Without an announced host, ours is that of our entry. If we have none, or no replica reaches us at its IP
  // address, it is the one at which they do.
  const listed = own.record?.members.find(({ id }) => id === self.id)?.host
  const hosts = peers.map(({ client }) => client.laddr.replace(/^\[|\]?:\d+$/g, ''))
  const isListed = listed !== undefined && (hosts.includes(listed) || !/^[\d.]+$|:/.test(listed))
  const reachedAt = isListed ? '' : (hosts.find((_, i) => isAmongServers(replicas[i]!)) ?? '')
  return [
    { ...self, host: self.host || reachedAt, machine: own.machine },
    ...replicas.filter(({ id }) => id !== ''),
  ]
}
