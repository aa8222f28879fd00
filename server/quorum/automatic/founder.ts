/**
 * A and B have saved the new set ABC. C has not heard of it, and founds another with D and E: both sets would
 * have a majority. So a founding ends with a two-phase commit. The set is *provisional*, and takes no
 * write, until all members have saved the same version; then its leader *ratifies* it. A member that has
 * gone another way *declines* it, and whoever hears that *abandons* it and is free for the next founding.
 */
import type { Context } from '../core/context.ts'
import type { Durability } from '../core/durability.ts'
import type { Follower } from '../core/follower.ts'
import type { Receipt } from '../messages.ts'
import { isMember, isProvisional, isRatified, replaces, type SyncSet } from '../sync-set.ts'

export class Founder {
  /** The IDs of sets that we have declined: a heartbeat with an earlier version may still be on its way. */
  private readonly declined = new Set<string>()
  private readonly ctx: Context
  private readonly durability: Durability
  private readonly follower: Follower

  constructor(ctx: Context, follower: Follower, durability: Durability) {
    this.ctx = ctx
    this.follower = follower
    this.durability = durability
  }

  /**
   * Another server has a provisional set with us as a member, and we have only its founding stage. If we have
   * been promoted or have followed another server since, our log is not that set's, so we abandon it.
   */
  consider(set: SyncSet | null): void {
    const { ctx, durability } = this
    const ours = ctx.state.set
    if (!this.isAskedBy(set) || ours?.id !== set.id || !ours.founding || ctx.facts.isLoading) return
    const follows = ctx.facts.isReplica && durability.intact && !durability.hasStrayed
    if (!follows) this.abandon('this server has left its stream')
  }

  /**
   * Once we have left a provisional set, we take it again only when it is ratified: other members may have
   * abandoned it because we declined.
   */
  admits(set: SyncSet): boolean {
    if (this.ctx.state.set?.id === set.id || isRatified(set)) return true
    return !this.declined.has(set.id) && !this.isAskedBy(set)
  }

  /** Whether we answer that we will never take that set. We say so only when our other set is on disk. */
  declines(set: SyncSet | null): boolean {
    const { saved, state } = this.ctx
    if (!this.isAskedBy(set) || state.set?.id === set.id || saved.set !== state.set) return false
    this.declined.add(set.id)
    return true
  }

  /**
   * A member has answered a request with that version of our set. If we have made a later version since, that
   * may be ratified without this member, so its refusal does not count.
   */
  answered(set: SyncSet | null, { declines }: Receipt): void {
    const ours = this.ctx.state.set
    if (declines && ours !== null && ours.id === set?.id && isProvisional(ours) && !replaces(ours, set))
      this.abandon('a member has declined it')
  }

  /**
   * We keep a set in the founding stage under a new ID, only to pass its origin and generation on to the
   * next.
   */
  private abandon(reason: string): void {
    const { ctx } = this
    const id = ctx.random.hex(40)
    ctx.log('notice', `abandoning the provisional sync set: ${reason}.`)
    this.follower.adopt({ ...ctx.state.set!, id, founding: true, provisionalIn: undefined })
  }

  private isAskedBy(set: SyncSet | null): set is SyncSet {
    return set !== null && isProvisional(set) && isMember(set, this.ctx.state.id)
  }
}
