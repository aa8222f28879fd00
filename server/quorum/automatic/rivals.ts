/**
 * Servers that have lost their disks cannot know of their old sync set, and may found a new one while the
 * other members are down. When those return, they call the addresses of their set and find another one there.
 * Then two sets have confirmed writes for one deployment, and only an operator can say whose data counts.
 *
 * So a member of the new set that has data stops for good: it saves the old set as its *rival*, and neither
 * grants leases nor counts in elections. QUORUM ACCEPT-LOSS on either side makes a generation that replaces
 * both. A member without data has nothing to lose, and joins the old set at once, as one that does not count.
 */

import { nameOf } from '../../peers/address.ts'
import { CALLER_MS, type Context } from '../core/context.ts'
import type { Follower } from '../core/follower.ts'
import type { Request } from '../messages.ts'
import { governs, isMember, isProvisional, majority, replaces, type SyncSet } from '../sync-set.ts'

export interface RivalsHost {
  /** It has neither keys nor functions. */
  isEmpty(): boolean
  /** It is a primary outside a cluster that has had no set since it started. */
  mayHaveLostSet(): boolean
}

/** For how long a set of another origin that has called us is remembered, ms. */
const HEARD_MS = 60_000

interface Heard {
  readonly set: SyncSet
  readonly at: number
}

export class Rivals {
  private stranger: Heard | null = null
  /** A set that has ours as its rival. */
  private challenger: Heard | null = null
  private readonly ctx: Context
  private readonly follower: Follower
  private readonly host: RivalsHost

  constructor(ctx: Context, follower: Follower, host: RivalsHost) {
    this.host = host
    this.ctx = ctx
    this.follower = follower
  }

  /** The set that disputes the deployment with ours, whichever of them is older; or null. */
  get other(): SyncSet | null {
    const { challenger, ctx } = this
    const isCalling = challenger !== null && ctx.now - challenger.at < CALLER_MS
    const isOver = challenger?.set.origin === ctx.state.set?.absorbed
    return ctx.state.rival ?? (isCalling && !isOver ? challenger.set : null)
  }

  /** Whether a member of a set that is not ours has just called. */
  get isCalled(): boolean {
    return this.stranger !== null && this.ctx.now - this.stranger.at < CALLER_MS
  }

  /** Before a request is answered. */
  hear(request: Request): void {
    const { ctx } = this
    const { set } = request
    const ours = ctx.state.set
    const rival = request.kind === 'join' ? request.rival : undefined
    if (!governs(set) || ctx.facts.isLoading || ctx.state.site !== undefined) return
    if (set.id === ours?.id) {
      if (rival !== undefined && rival.id !== set.id) this.meet(rival)
    } else if (rival !== undefined && rival.origin === ours?.origin) {
      this.challenger = { set, at: ctx.now }
    } else if (request.kind === 'heartbeat' && this.isInvitedTo(set)) {
      this.stranger = null
      this.follower.adopt(set)
    } else if (set.origin !== ours?.origin) {
      // This member may have missed the ratification of its set, which another member has told us of.
      const known = this.stranger?.set
      const isStale = known?.id === set.id && isProvisional(set) && !isProvisional(known)
      this.stranger = { set: isStale ? known : set, at: ctx.now }
      this.review()
    }
  }

  /**
   * We have lost our disk, and the members of our old set call us. An operator accepts the loss there, and
   * they go on in a new generation. If we stayed outside, we would found a set of our own as soon as they
   * stop calling; so we join theirs. In a cluster the bus tells us whom to follow.
   */
  private isInvitedTo(set: SyncSet): boolean {
    const { state } = this.ctx
    if (!this.host.mayHaveLostSet() || governs(state.set) || !this.isCalled) return false
    return set.id !== this.stranger!.set.id && replaces(set, this.stranger!.set)
  }

  /** After each change of our set, so that a new one is stopped before it has confirmed anything. */
  review(): void {
    const { ctx, stranger } = this
    const { set } = ctx.state
    if (stranger === null || !governs(set) || !isFoundedOn(set, stranger.set)) return
    this.stranger = null
    // A provisional set may have been abandoned since its call. If it has not, it calls again.
    const validMs = isProvisional(stranger.set) ? 0 : HEARD_MS
    if (ctx.now - stranger.at <= validMs) this.meet(stranger.set)
  }

  /**
   * A member with a rival keeps contacting both sets, and so hears of the generation that ends the dispute.
   */
  tick(): void {
    const { ctx } = this
    const { rival, set } = ctx.state
    if (rival === undefined || set === null) return
    for (const link of ctx.linksTo([...set.members, ...rival.members]))
      if (ctx.isIdle(link)) ctx.ask(link, { kind: 'join', from: ctx.self, set, rival }, 'news')
  }

  /** Our set and an earlier one claim the same deployment. */
  private meet(rival: SyncSet): void {
    const { ctx } = this
    if (!governs(ctx.state.set) || ctx.state.rival !== undefined) return
    const members = rival.members.map(nameOf).join(', ')
    if (this.host.isEmpty()) {
      ctx.log('warning', `this empty server gives up its sync set for the earlier one of ${members}.`)
      this.follower.adopt(rival)
      return
    }
    ctx.log('warning', `an earlier sync set of these addresses still exists: ${members}.`)
    ctx.save({ rival })
    this.follower.release()
    this.ctx.changed()
  }
}

/**
 * Whether `set` was founded by servers that had taken the places of members of `earlier`. A few common
 * addresses are not enough, because an address may pass to another deployment or shard.
 */
function isFoundedOn(set: SyncSet, earlier: SyncSet): boolean {
  const founders = set.members.map(nameOf).filter(name => set.founders?.includes(name))
  const isRelated = [set.origin, set.absorbed].includes(earlier.origin) || earlier.absorbed === set.origin
  if (isRelated || set.shard?.id !== earlier.shard?.id) return false
  // A server that is a member of both declines the provisional one, which is then abandoned.
  if (isProvisional(earlier) && earlier.members.some(({ id }) => isMember(set, id))) return false
  const taken = earlier.members.filter(member => founders.includes(nameOf(member))).length
  const isSmaller = taken > 0 && taken === set.founders!.length
  return taken < earlier.members.length && (taken >= majority(earlier) || isSmaller)
}
