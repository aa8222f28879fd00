/** What a server knows of its part in quorum writes, as plain data for INFO, probes and error messages. */
import type { QuorumMode } from '../config/settings.ts'
import type { Address } from '../peers/address.ts'
import type { Follower } from './follower.ts'
import { absentServers, foreignSentinel, foundingObstacle } from './founding.ts'
import type { Leader } from './leader.ts'
import type { Leadership } from './leadership.ts'
import { memberAhead, type Parts, self } from './parts.ts'
import { governs, type Member, type SyncSet } from './sync-set.ts'

/** With INFO's names; docs/guarantees.md explains them. */
export type QuorumState =
  | 'off'
  | 'pending'
  | 'forming'
  | 'outsider'
  | 'leader'
  | 'isolated'
  | 'candidate'
  | 'follower'

/** A member of the sync set. Only the leader knows more than the address. */
interface MemberStatus extends Member {
  readonly state: 'leader' | 'online' | 'syncing' | 'down' | 'left' | 'unknown'
  /** The offset that it has confirmed, or -1. */
  readonly offset: number
}

export interface QuorumStatus {
  readonly state: QuorumState
  /** That of the set if it governs, or else of the directive. */
  readonly mode: QuorumMode
  /** The host is '' unless this server announces one. */
  readonly self: Member
  /** Also one that does not govern; `members` is empty then. */
  readonly set: SyncSet | null
  readonly members: readonly MemberStatus[]
  readonly epoch: number
  readonly dataEpoch: number
  readonly intact: boolean
  readonly isReplica: boolean
  readonly loading: boolean
  /** Null unless it leads. `answering` counts the members that answer its heartbeats, and itself. */
  readonly leading: {
    readonly hasLease: boolean
    readonly leaseMs: number
    readonly answering: number
  } | null
  /** Another server that leads, if it was heard within the lease time. */
  readonly leader: Address | null
  /** Why the state file cannot be written. */
  readonly saveFailure: string | null
  /** Why this server has not won yet, while it stands for election. */
  readonly electionObstacle: string | null
  /** What keeps a primary that is pending or forming from founding a set. */
  readonly foundingObstacle: string | null
  /** On the leader: what is wrong with one of its sentinels. */
  readonly foreignSentinel: string | null
  /** Why a replica that keeps asking is turned away. */
  readonly refusedReplica: string | null
  /** An error that another server answers to our requests, without its '-'. */
  readonly refusal: { readonly address: Address; readonly error: string } | null
  /** The set that disputes the deployment with ours. */
  readonly rival: SyncSet | null
  /** On a primary that has started without a set: the servers of its deployment that do not follow it. */
  readonly absentServers: number
  /** Another member that has lately reported later data than ours. */
  readonly memberAhead: Address | null
  /** Whether a majority has lately reported that it counts in an election. */
  readonly canElect: boolean
  /** Null without a cluster. `givingUp` is the command that lets it go on with the data that is left. */
  readonly shard: { readonly givingUp: string; readonly hasSlots: boolean } | null
  /** Of the last QUORUM ACCEPT-LOSS, Unix ms; 0: none since the start. */
  readonly lossAcceptedAt: number
  /** Number of requests that got NOREPLICAS. */
  readonly refusedRequests: number
}

interface Quorum {
  readonly state: QuorumState
  readonly set: SyncSet | null
  readonly parts: Parts
  readonly leader: Leader | null
  readonly follower: Follower
  readonly leadership: Leadership
  readonly refused: { readonly trouble: string | null }
  readonly rivals: { readonly other: SyncSet | null }
  readonly admission: { readonly refused: number }
}

export function statusOf(quorum: Quorum): QuorumStatus {
  const { follower, leader, leadership, parts, set, state } = quorum
  const { durability, file, replication, server, shard } = parts
  const me = self(parts)
  const isReplica = replication.isReplica()
  const founds = !isReplica && (state === 'pending' || state === 'forming')
  const link = parts.links.all().find(({ failure }) => failure?.startsWith('-'))
  return {
    state,
    mode: governs(set) ? set.mode : server.settings.quorumWrites,
    self: me,
    set,
    members: governs(set) ? set.members.map(member => memberStatus(quorum, member)) : [],
    epoch: file.state.epoch,
    dataEpoch: durability.dataEpoch,
    intact: durability.intact,
    isReplica,
    loading: server.loading,
    leading: leader && {
      hasLease: leader.hasLease,
      leaseMs: Math.max(0, Math.min(Math.floor(leader.leaseUntil - parts.now()), set!.leaseMs)),
      answering: set!.members.filter(({ id }) => id === me.id || leader.isOnline(leader.contact(id))).length,
    },
    leader: follower.leader,
    saveFailure: file.failure,
    electionObstacle: leadership.election?.obstacle ?? null,
    foundingObstacle: founds ? foundingObstacle(parts, server.settings.quorumWrites) : null,
    foreignSentinel: leader && foreignSentinel(parts),
    refusedReplica: quorum.refused.trouble,
    refusal: link === undefined ? null : { address: link.address, error: link.failure!.slice(1) },
    rival: quorum.rivals.other,
    absentServers: absentServers(parts),
    memberAhead: memberAhead(parts),
    canElect: set !== null && parts.survivors.canElect(set, durability.intact ? me.id : null),
    shard: shard && { givingUp: shard.givingUp(), hasSlots: shard.hasSlots },
    lossAcceptedAt: leadership.lossAcceptedAt,
    refusedRequests: quorum.admission.refused,
  }
}

function memberStatus({ leader, parts }: Quorum, member: Member): MemberStatus {
  if (leader === null) return { ...member, state: 'unknown', offset: -1 }
  const offset = leader.confirmedBy(member.id)
  if (member.id === parts.file.state.id) return { ...member, state: 'leader', offset }
  const contact = leader.contact(member.id)
  if (contact.hasLeft) return { ...member, state: 'left', offset }
  if (!leader.isOnline(contact)) return { ...member, state: 'down', offset }
  const confirms = offset >= 0 && parts.replication.primary.peers.has(contact.peer!)
  return { ...member, state: confirms ? 'online' : 'syncing', offset }
}
