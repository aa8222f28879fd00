/**
 * A host with the primary and two of three sentinels dies. The two other servers are a majority and could
 * elect a leader, but the last sentinel cannot agree with anybody on a candidate. So a replica stands by
 * itself when it has heard no leader or candidate for several times the sentinels' down-after. Sentinels that
 * can decide have done so long before.
 *
 * Such a candidacy is not `ordered`, so it disturbs no working leader. In a cluster, the shard does the same
 * by the node timeout.
 */
import { latin1 } from '../../shared/bytes/text.ts'
import { DOWN_AFTER, HELLO_CHANNEL } from '../../shared/replication/hello.ts'
import type { Server } from '../engine/server.ts'
import type { Core } from './core/step.ts'
import type { Survivors } from './survivors.ts'
import { governs, isMember } from './sync-set.ts'

/** How many times down-after the sentinels have to act. */
const PATIENCE = 3
const MESSAGE = new RegExp(`^${DOWN_AFTER}(\\d{1,15})$`)

export class SelfNomination {
  /** As a sentinel has last told it. It is 0 until one does, and then this server never stands by itself. */
  downAfterMs = 0
  /** For how long this replica has backed nobody. A stall of the process does not count. */
  private unledMs = 0
  /** For how long it could have stood. */
  private readyMs = 0
  private readonly server: Server
  private readonly survivors: Survivors

  constructor(server: Server, survivors: Survivors) {
    this.server = server
    this.survivors = survivors
    server.pubsub.listen(HELLO_CHANNEL, message => {
      const [, ms] = (message.length < 64 && MESSAGE.exec(latin1(message))) || []
      if (ms !== undefined) this.downAfterMs = Number(ms)
    })
  }

  /** Its `replica-priority`; or 0 if this server would not stand by itself. */
  get priority(): number {
    const { divergence, store } = this.server
    return this.downAfterMs === 0 || divergence.promotionRefused() ? 0 : store.number('replica-priority')
  }

  /** Called at each tick. Returns whether this server should stand for election now. */
  isDue(core: Core, elapsedMs: number): boolean {
    const { ctx, follower, leadership } = core
    const isUnled = ctx.facts.isReplica && leadership.role === 'follower' && follower.backs === ''
    this.unledMs = isUnled && !this.server.loading ? this.unledMs + elapsedMs : 0
    const isReady = this.unledMs > PATIENCE * this.downAfterMs && this.couldWin(core)
    this.readyMs = isReady ? this.readyMs + elapsedMs : 0
    // A member that has just returned stands only after its own patience, so a turn is longer than that.
    return isReady && this.readyMs >= this.preferred(core) * (PATIENCE + 1) * this.downAfterMs
  }

  private couldWin({ ctx, follower }: Core): boolean {
    const { id, set } = ctx.state
    if (this.priority === 0 || !governs(set) || !isMember(set, id) || ctx.setting.objection) return false
    return this.survivors.isLeaderless() && this.survivors.canElect(set, follower.report(false, ''))
  }

  /** How many members come first in the sentinels' order: by priority, and the drained ones last. */
  private preferred({ ctx }: Core): number {
    const { deployment, id, set } = ctx.state
    const isDrained = (member: string): number =>
      Number(deployment?.members.some(each => each.id === member && each.drained) ?? false)
    return set!.members.filter(member => {
      const priority = this.survivors.reportOf(member.id)?.priority ?? 0
      return priority > 0 && (isDrained(member.id) - isDrained(id) || priority - this.priority) < 0
    }).length
  }
}
