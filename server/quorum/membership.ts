/** The members of the next version of a sync set. It differs from the last by one, so majorities overlap. */
import { MEMBERS_MAX, type Member, type SyncSet } from './sync-set.ts'

/** What the leader knows of a server. */
export interface Standing {
  /** With its current address. */
  readonly member: Member
  /** It answers, and has the committed writes. */
  readonly caughtUp: boolean
  /** It has not answered for long, or a new server answers at its address. */
  readonly gone: boolean
}

/** Null if they stay. A set grows before it shrinks, and never shrinks below `least`. */
export function nextMembers({ members }: SyncSet, standings: Standing[], least: number): Member[] | null {
  const isMember = ({ member }: Standing): boolean => members.some(({ id }) => id === member.id)
  const newcomer = standings.find(standing => standing.caughtUp && !isMember(standing))
  if (newcomer !== undefined && members.length < MEMBERS_MAX) return [...members, newcomer.member]
  const gone = standings.find(standing => standing.gone && isMember(standing))
  const spare = members.length > least || newcomer !== undefined
  return gone !== undefined && spare ? members.filter(({ id }) => id !== gone.member.id) : null
}
