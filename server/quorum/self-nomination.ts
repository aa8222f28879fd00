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
const DEFAULT_PRIORITY = 100
const MESSAGE = new RegExp(`^${DOWN_AFTER}(\\d{1,15})$`)

export class SelfNomination {
  /** As a sentinel has last told it. It is 0 until one does, and then this server never stands by itself. */
  downAfterMs = 0
  /** For how long this replica has backed nobody. A stall of the process does not count. */
  private unledMs = 0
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

  /** Called at each tick. Returns whether this server should stand for election now. */
  isDue({ ctx, follower, leadership }: Core, elapsedMs: number): boolean {
    const { server, survivors } = this
    const { id, set } = ctx.state
    const isUnled = ctx.facts.isReplica && leadership.role === 'follower' && follower.backs === ''
    this.unledMs = isUnled && !server.loading ? this.unledMs + elapsedMs : 0
    if (this.downAfterMs === 0 || this.unledMs === 0 || !governs(set) || !isMember(set, id)) return false
    const priority = server.store.number('replica-priority')
    if (priority === 0 || server.divergence.promotionRefused() || ctx.setting.objection) return false
    // The members keep the sentinels' order by waiting longer: by priority, and the drained ones last.
    const isDrained = ctx.state.deployment?.members.some(member => member.id === id && member.drained)
    const turn = priority / (priority + DEFAULT_PRIORITY) + (isDrained ? PATIENCE : 0)
    if (this.unledMs < (PATIENCE + turn) * this.downAfterMs) return false
    return survivors.isLeaderless() && survivors.canElect(set, follower.report(false, ''))
  }
}
