/**
 * The members of the next version of a sync set.
 *
 * If ABC became ABCDE in one step, A and B could commit by the old version while C, D and E elect by the new
 * one. So each version differs from the last by one member, and their majorities overlap.
 */
import { MEMBERS_MAX, type Member, type SyncSet } from './sync-set.ts'

/** What the leader knows of a server. */
export interface MemberStatus {
  /** With its current address. */
  readonly member: Member
  /** It answers, and has the committed writes. */
  readonly caughtUp: boolean
  /** It has not answered for long, or a new server answers at its address. */
  readonly gone: boolean
}

/** Null if they stay. A set grows before it shrinks, and never shrinks below `least`. */
export function nextMembers({ members }: SyncSet, statuses: MemberStatus[], least: number): Member[] | null {
  const isMember = ({ member }: MemberStatus): boolean => members.some(({ id }) => id === member.id)
  const newcomer = statuses.find(status => status.caughtUp && !isMember(status))
  if (newcomer !== undefined && members.length < MEMBERS_MAX) return [...members, newcomer.member]
  const gone = statuses.find(status => status.gone && isMember(status))
  const spare = members.length > least || newcomer !== undefined
  return gone !== undefined && spare ? members.filter(({ id }) => id !== gone.member.id) : null
}
