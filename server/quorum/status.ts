/** What a server knows of its part in quorum writes, as plain data for INFO, probes and error messages. */

import { EXPIRED } from '../../shared/health/certificates.ts'
import type { QuorumMode } from '../config/settings.ts'
import type { Address } from '../peers/address.ts'
import type { QuorumState } from './core/events.ts'
import type { Core } from './core/step.ts'
import type { Founding, Obstacle } from './founding.ts'
import type { MemberLinks } from './member-links.ts'
import type { Survivors } from './survivors.ts'
import { governs, type Member, type SyncSet, sameAddress } from './sync-set.ts'

export type { QuorumState }

/** The word for a state in INFO, the metrics and the log. */
export function publishedName(state: QuorumState): string {
  return state === 'campaigning' ? 'candidate' : state
}

/** A member of the sync set. Only the leader knows more than the address. */
interface MemberStatus extends Member {
  readonly state: 'leader' | 'online' | 'syncing' | 'down' | 'left' | 'unknown'
  /** The offset that it has confirmed, or -1. */
  readonly offset: number
}

export function confirmsWrites({ state }: MemberStatus): boolean {
  return state === 'leader' || state === 'online'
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
  /** The number of voters in the deployment's record; null without one. */
  readonly voters: number | null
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
  readonly foundingObstacle: Obstacle | null
  /** On the leader: what is wrong with one of its sentinels. */
  readonly foreignSentinel: string | null
  /** Why a replica that keeps asking is turned away. */
  readonly refusedReplica: string | null
  /** An error that another server answers to our requests, without its '-'. */
  readonly refusal: { readonly address: Address; readonly error: string } | null
  /** Another member that has lately reported later data than ours. */
  readonly memberAhead: Address | null
  /** Whether a majority has lately reported that it counts in an election. */
  readonly canElect: boolean
  /** Whether most members are known to have lost writes, so that only an operator can end the stop. */
  readonly isHalted: boolean
  /** Another server with which TLS fails, because its certificate or ours has expired. */
  readonly expiredAt: Address | null
  /** Null without a cluster. `givingUp` is the command that lets it go on with the data that is left. */
  readonly shard: { readonly givingUp: string } | null
  /** Of the last QUORUM ACCEPT-LOSS, Unix ms; 0: none since the start. */
  readonly lossAcceptedAt: number
  /** Number of requests that got NOREPLICAS. */
  readonly refusedRequests: number
}

interface Sources {
  readonly state: QuorumState
  readonly core: Core
  readonly founding: Founding
  readonly links: Pick<MemberLinks, 'all'>
  readonly survivors: Survivors
  readonly admission: { readonly refused: number }
  readonly lossAcceptedAt: number
}

export function statusOf({
  admission,
  core,
  founding,
  links,
  lossAcceptedAt,
  state,
  survivors,
}: Sources): QuorumStatus {
  const { facts, failure, now, self } = core.ctx
  const { directive, epoch, set } = core.ctx.state
  const { dataEpoch, intact } = core.durability
  const { election, leader } = core.leadership
  const { shard } = founding
  const founds = !facts.isReplica && (state === 'pending' || state === 'forming')
  const voters = founding.roster.voters?.length ?? null
  // A server also asks its former primary, which may belong to the other site.
  const matters = (address: Address): boolean =>
    !governs(set) || set.members.some(member => sameAddress(member, address))
  const link = links.all().find(each => each.failure?.startsWith('-') && matters(each.address))
  const canElect = set !== null && survivors.canElect(set, core.follower.report(false, ''))
  return {
    state,
    mode: governs(set) ? set.mode : directive,
    self,
    set,
    members: governs(set) ? set.members.map(member => memberStatus(core, member)) : [],
    voters,
    epoch,
    dataEpoch,
    intact,
    isReplica: facts.isReplica,
    loading: facts.isLoading,
    leading: leader && {
      hasLease: leader.hasLease,
      leaseMs: Math.max(0, Math.min(Math.floor(leader.leaseUntil - now), set!.leaseMs)),
      answering: set!.members.filter(({ id }) => id === self.id || leader.isOnline(leader.contact(id)))
        .length,
    },
    leader: core.follower.leader,
    saveFailure: failure,
    electionObstacle: election?.obstacle ?? null,
    foundingObstacle: founds ? founding.obstacle(directive) : null,
    foreignSentinel: leader && founding.foreignSentinel(),
    refusedReplica: founding.refusedReplica,
    refusal: link === undefined ? null : { address: link.address, error: link.failure!.slice(1) },
    memberAhead: survivors.ahead(set, { dataEpoch, offset: facts.complete }),
    canElect,
    isHalted:
      !canElect &&
      leader === null &&
      core.follower.leader === null &&
      survivors.isHalted(set, core.follower.hasLost ? self.id : null),
    expiredAt: links.all().find(each => EXPIRED.test(each.failure ?? ''))?.address ?? null,
    shard: shard && { givingUp: shard.givingUp() },
    lossAcceptedAt,
    refusedRequests: admission.refused,
  }
}

function memberStatus({ ctx, leadership: { leader } }: Core, member: Member): MemberStatus {
  if (leader === null) return { ...member, state: 'unknown', offset: -1 }
  const offset = leader.confirmedBy(member.id)
  if (member.id === ctx.state.id) return { ...member, state: 'leader', offset }
  const contact = leader.contact(member.id)
  if (contact.hasLeft) return { ...member, state: 'left', offset }
  if (!leader.isOnline(contact)) return { ...member, state: 'down', offset }
  return {
    ...member,
    state: offset >= 0 && leader.isConnected(contact.feed) ? 'online' : 'syncing',
    offset,
  }
}
