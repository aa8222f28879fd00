/** On the leader: decides which change of the sync set is due next, of its mode or its members. */

import { QUORUM_MODES, type QuorumMode } from '../../config/settings.ts'
import { isMember, MEMBERS_MAX, type Member, mostMembers, type SyncSet, sameAddress } from '../sync-set.ts'
import type { Context } from './context.ts'
import type { Term } from './member-state.ts'
import type { Contact } from './progress.ts'

/** See `Leader`. */
interface LeaderView {
  readonly set: SyncSet
  readonly term: Term
  readonly contacts: Map<string, Contact>
  readonly commitOffset: number
  readonly hasLease: boolean
  contact(id: string): Contact
  confirmedBy(id: string): number
  isHeard(contact: Contact): boolean
  isSaved(): boolean
}

/** A server, as the leader sees it. */
interface MemberProgress {
  /** With its current address and zone. */
  readonly member: Member
  /** It answers, and has the committed writes. */
  readonly caughtUp: boolean
}

/** `gone`: it is to leave the set, if it is a member. */
type Standing = MemberProgress & { readonly gone: boolean }

/** A server that is no member is forgotten when it has not answered for this many lease times. */
const GONE_LEASES = 10

export class Reconfiguration {
  /** The end of the log when a weaker mode was asked for; -1 if none is. */
  private weakenedAt = -1
  private readonly ctx: Context
  private readonly leader: LeaderView

  constructor(ctx: Context, leader: LeaderView) {
    this.ctx = ctx
    this.leader = leader
  }

  /** Whether a change has waited for that commit offset. */
  awaits(offset: number): boolean {
    return this.weakenedAt >= 0 && offset >= this.weakenedAt
  }

  due(): Partial<SyncSet> | null {
    const { ctx, leader } = this
    const { set } = leader
    const statuses = this.statuses()
    const mode = ctx.state.directive
    if (!leader.hasLease || !ctx.setting.isShardSettled || this.owesMode(mode)) return null
    // Switching the mode off takes two versions. Once a majority has saved `ending`, no election can revive
    // the set.
    if (set.ending) return leader.isSaved() ? { mode: 'no' } : null
    if (mode === 'no') return { ending: true }
    const current = new Map(statuses.map(({ member }) => [member.id, member]))
    const leaseMs = ctx.setting.leaseMs
    const voters = ctx.setting.voters ?? set.members
    const members = this.mayChangeMembers()
      ? nextMembers(set, this.byRecord(statuses, voters), voters.length)
      : null
    const moved = set.members.some(member => {
      const now = current.get(member.id)!
      return !sameAddress(member, now) || member.zone !== now.zone
    })
    if (members === null && !moved && mode === set.mode && leaseMs === set.leaseMs) return null
    return { mode, leaseMs, members: (members ?? set.members).map(({ id }) => current.get(id)!) }
  }

  /**
   * A write waits for a majority's fsync, and an operator sets a weaker mode. If that took effect at once,
   * the write would be confirmed with less than it was promised. So the change waits while this is true:
   * until the writes before it are committed or given up.
   */
  private owesMode(mode: QuorumMode): boolean {
    const { leader } = this
    const { facts } = this.ctx
    if (QUORUM_MODES.indexOf(mode) >= QUORUM_MODES.indexOf(leader.set.mode) || leader.set.ending) {
      this.weakenedAt = -1
      return false
    }
    if (this.weakenedAt < 0) this.weakenedAt = facts.end
    // After the timeout their connections are closed, and the weaker mode may be the way out.
    if (leader.commitOffset < this.weakenedAt && facts.commit.stalledMs < facts.setting.timeoutMs) return true
    this.weakenedAt = -1
    return false
  }

  /**
   * A write is committed on A and B of the set ABC. D and E are added, and C, D and E are a majority without
   * the write, which could elect one of them. So the members change only when a majority of the present
   * version has saved that version and holds all that is committed.
   */
  private mayChangeMembers(): boolean {
    const { leader } = this
    const offset = leader.commitOffset
    const hasAll = (id: string): boolean => leader.confirmedBy(id) >= offset
    return offset >= leader.term.from && leader.isSaved() && mostMembers(leader.set, hasAll)
  }

  /**
   * Applies the deployment's record: only its voters may join the set, and other members count as gone. One
   * stays for as long as the set would have no working majority without it.
   */
  private byRecord(statuses: MemberProgress[], voters: readonly Member[]): Standing[] {
    const {
      ctx,
      leader: { set },
    } = this

    const working = statuses.filter(({ caughtUp, member }) => caughtUp && isMember(set, member.id)).length
    return statuses.map(({ member, caughtUp }) => {
      const votes = member.id === ctx.state.id || voters.some(({ id }) => id === member.id)
      const isSpare = 2 * (working - Number(caughtUp)) >= set.members.length
      return { member, caughtUp: caughtUp && votes, gone: !votes && isSpare }
    })
  }

  private statuses(): MemberProgress[] {
    const { ctx, leader } = this
    const { set } = leader
    const me = ctx.self
    const listed = (id: string): Member | undefined => set.members.find(member => member.id === id)
    const host = me.host || ctx.seenAs || (listed(me.id)?.host ?? '')
    // Under load a replica never has the latest commit offset, so one that has a recent one counts as caught
    // up.
    const target = Math.max(leader.term.from, ctx.facts.commit.recentOffset)
    const own: Member = { ...me, host, zone: ctx.setting.zone }
    const statuses = [{ member: own, caughtUp: leader.confirmedBy(me.id) >= target }]
    for (const id of new Set([...set.members.map(member => member.id), ...leader.contacts.keys()])) {
      if (id === me.id) continue
      const contact = leader.contact(id)
      const heard = leader.isHeard(contact)
      const address = heard ? contact.link!.address : listed(id)
      const gone = contact.displaced || ctx.now - contact.heardAt > GONE_LEASES * set.leaseMs
      const caughtUp = heard && !gone && leader.confirmedBy(id) >= target
      if (address !== undefined) {
        const { zone } = heard ? contact : listed(id)!
        statuses.push({ member: { id, host: address.host, port: address.port, zone }, caughtUp })
      } else if (gone) leader.contacts.delete(id)
    }
    return statuses
  }
}

/**
 * The members of the next version; null if they stay. A set grows before it shrinks, and never shrinks below
 * `least`. If ABC became ABCDE in one step, A and B could commit by the old version while C, D and E elect by
 * the new one. So each version differs from the last by one member, and their majorities overlap.
 *
 * One exception: a member that has lost its state leaves before its server joins again, if the majority stays
 * the same. Otherwise that server would be two of four members, and its next fault would stop the set.
 */
function nextMembers(set: SyncSet, statuses: Standing[], least: number): Member[] | null {
  const { members } = set
  const newcomer = statuses.find(status => status.caughtUp && !isMember(set, status.member.id))
  const former = statuses.find(
    ({ gone, member }) =>
      gone && isMember(set, member.id) && newcomer && sameAddress(member, newcomer.member),
  )
  if (former !== undefined && members.length % 2 === 1)
    return members.filter(({ id }) => id !== former.member.id)
  if (newcomer !== undefined && members.length < MEMBERS_MAX) return [...members, newcomer.member]
  const gone = statuses.find(status => status.gone && isMember(set, status.member.id))
  const spare = members.length > least || newcomer !== undefined
  return gone !== undefined && spare ? members.filter(({ id }) => id !== gone.member.id) : null
}
