/** How a server that does not lead finds its leader, or learns that it has none. */
import type { Address } from '../../peers/address.ts'
import type { Report } from '../messages.ts'
import { governs, sameAddress } from '../sync-set.ts'
import type { Context } from './context.ts'
import type { Ask } from './events.ts'
import type { Follower } from './follower.ts'

export class Discovery {
  /**
   * Whether our primary takes writes without a quorum, or did so until we were promoted. Then we serve
   * without one too, until a sync set is founded. So a rolling change of `quorum-writes` does not stop the
   * writes.
   */
  asynchronous = false
  /**
   * For `leaveChain`: the last connection that has turned out to lead to the leader, and the one being
   * checked.
   */
  private direct: number | null = null
  private doubted: { readonly term: Follower['term']; readonly connection: number | null } | null = null
  private readonly ctx: Context
  private readonly follower: Follower

  constructor(ctx: Context, follower: Follower) {
    this.ctx = ctx
    this.follower = follower
  }

  /** On a replica that does not stand for election. */
  tick(): void {
    const { ctx, follower } = this
    const { set } = ctx.state
    if (governs(set) && follower.leader !== null) return this.leaveChain()
    if (!governs(set) && this.asynchronous) return
    this.join(ctx.setting.primary)
    // Our address may have changed, or the leader may have removed us.
    if (governs(set)) for (const member of set.members) if (!ctx.isSelf(member)) this.join(member)
    // We have copied our primary's data, and it has since lost its state. See `Follower.recognizeData`.
    if (set === null && !ctx.setting.isLinkUp) this.askCallers()
  }

  /**
   * We follow A; B is elected, and A becomes its replica. B's stream now reaches us through A, but our
   * confirmations end at A and never count. The link's address may also be just another name of B. So we ask
   * the server there whether it leads, and turn to the leader if it does not.
   */
  private leaveChain(): void {
    const { ctx } = this
    const { isLinkUp, primary, primaryConnection: connection } = ctx.setting
    const { term } = this.follower
    if (!isLinkUp || connection === this.direct || sameAddress(primary, term!.leader)) return
    const link = ctx.link(primary)
    if (!ctx.isIdle(link)) return
    this.doubted = { term, connection }
    ctx.ask(link, { kind: 'join', from: ctx.self, set: ctx.state.set }, 'chain', this.doubted)
  }

  chainAnswered({ round }: Ask, { leading }: Report): void {
    const { ctx, doubted } = this
    const { term } = this.follower
    if (round !== doubted || term !== doubted!.term) return
    if (ctx.setting.primaryConnection !== doubted!.connection) return
    if (leading) this.direct = doubted!.connection
    else ctx.emit({ type: 'follow', address: term!.leader })
  }

  /** On a server without a set: asks the members that contact it for their reports. */
  askCallers(): void {
    const { ctx } = this
    for (const { member, set } of ctx.callers.list()) {
      const link = ctx.link(member)
      if (governs(set) && ctx.isIdle(link))
        ctx.ask(link, { kind: 'pre-vote', from: ctx.self, set: null }, 'survey')
    }
  }

  surveyAnswered(report: Report): void {
    const { facts } = this.ctx
    // Only the set of our own primary matters. One that we have left for another primary may still contact
    // us.
    if (facts.isReplica && report.set?.members.some(member => sameAddress(member, facts.setting.primary)))
      this.follower.recognizeData(report)
  }

  /** Asks a server to contact us if it leads or stands for election, and learns about its sync set. */
  join(address: Address): void {
    const { ctx } = this
    const link = ctx.link(address)
    if (ctx.isIdle(link)) ctx.ask(link, { kind: 'join', from: ctx.self, set: ctx.state.set }, 'join')
  }

  joinAnswered({ link }: Ask, report: Report | null): void {
    const { ctx, follower } = this
    const { facts } = ctx
    if (!facts.isReplica) return
    ctx.seenAs ||= report?.seen ?? ''
    follower.learn(report?.set ?? null)
    // Only if that member has lost its data. During an ordinary election we stay without a set, because a
    // member takes no stream until a leader has contacted it.
    if (report?.lost) follower.recognizeData(report)
    if (governs(ctx.state.set) || !sameAddress(link.address, facts.setting.primary)) return
    // We are new, and were configured with the address of a primary that has been replaced since. That
    // server knows the leader, so we turn there.
    if (report?.leader && !facts.setting.inCluster && follower.mayJoin(report.set))
      ctx.emit({ type: 'follow', address: report.leader })
    this.asynchronous ||= report?.asynchronous ?? link.failure?.startsWith('-ERR') === true
    ctx.changed()
  }
}
