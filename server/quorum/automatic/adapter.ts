/**
 * Automatic founding, for servers without a `deployment-id`, and for those beside releases 0.3 and 0.4. No
 * record says who the founders are, so a primary founds a set with the replicas that it has, in three stages:
 *
 * 1. *founding*: The primary leads a set of itself, and its replicas catch up. Reads wait, but any of these
 *    servers may still be promoted, or follow another. The stage ends when `quorum-min-servers` have caught
 *    up.
 * 2. *provisional*: These servers are the members. They elect leaders, but take no write until all of them
 *    have saved the same version (founder.ts). Release 0.3 does not know this stage, so beside it the stage
 *    is skipped; a founder that has left the stream then does not vote until it has caught up.
 * 3. *ratified*: The set serves, once a majority has saved this version.
 *
 * This class wraps the core's `step`. It does nothing for a set that is founded from a record.
 */
import type { ShardRecord } from '../../cluster/core/ownership/shard-schema.ts'
import { nameOf } from '../../peers/address.ts'
import type { Adapter } from '../core/context.ts'
import type { Action, Event, Link, MemberProgress } from '../core/events.ts'
import { type Facts, replicasOf } from '../core/facts.ts'
import { type Core, step } from '../core/step.ts'
import { isProvisional, isRatified, MEMBERS_MAX, type SyncSet } from '../sync-set.ts'
import { Founder } from './founder.ts'
import { Rivals, type RivalsHost } from './rivals.ts'

export type AnyEvent = Event | { readonly type: 'foundAutomatically' }

interface Host extends RivalsHost {
  describeShard(): ShardRecord | undefined
}

export class AutomaticFounding implements Adapter {
  readonly rivals: Rivals
  private readonly founder: Founder
  private readonly core: Core
  private readonly host: Host
  /** When the server behind a link last answered a survey. */
  private readonly reachedAt = new WeakMap<Link, number>()
  /** The IDs of servers of release 0.3, which would stay in a provisional set that the others abandon. */
  private readonly cannotAbandon = new Set<string>()

  constructor(core: Core, host: Host) {
    this.core = core
    this.host = host
    this.founder = new Founder(core.ctx, core.follower, core.durability)
    this.rivals = new Rivals(core.ctx, core.follower, host)
    core.ctx.adapter = this
  }

  step(event: AnyEvent, facts: Facts): readonly Action[] {
    const { core, founder, rivals } = this
    const { ctx, leadership } = core.at(facts)
    const stepThen = (inner: Event, more: () => void): Action[] => {
      const actions = step(core, inner, facts)
      more()
      return [...actions, ...ctx.take()]
    }
    switch (event.type) {
      case 'foundAutomatically':
        if (!core.discovery.asynchronous || this.reachesReplicas()) this.found()
        return ctx.take()
      case 'tick':
        return stepThen(event, () => rivals.tick())
      case 'request':
        founder.consider(event.asked.request.set)
        rivals.hear(event.asked.request)
        return step(core, event, facts)
      case 'answer': {
        const declines = founder.declines(event.asked.request.set)
        return step(core, event, facts).map(action =>
          action.type === 'answer' ? { ...action, answer: { ...action.answer, declines } } : action,
        )
      }
      case 'receipt': {
        const { ask, receipt } = event
        if (receipt === null || ask.round !== leadership.leader) return step(core, event, facts)
        if (receipt.declines !== undefined) this.cannotAbandon.delete(receipt.id)
        else if (receipt.accepted) this.cannotAbandon.add(receipt.id)
        return stepThen(event, () => founder.answered(ask.request.set, receipt))
      }
      case 'report': {
        const { ask, report } = event
        if (report === null) return step(core, event, facts)
        if (ask.purpose === 'survey') this.reachedAt.set(ask.link, ctx.now)
        founder.consider(report.set)
        return stepThen(event, () => founder.answered(ask.request.set, report))
      }
      default:
        return step(core, event, facts)
    }
  }

  /**
   * Asks our replicas, and returns whether enough for a sync set have just answered. The former primary of a
   * rolling change follows us with its port closed while it shuts down. A founding would last until its
   * restart, and the replicas that had joined would serve no reads meanwhile.
   */
  private reachesReplicas(): boolean {
    const { ctx } = this.core
    const { leaseMs, minServers } = ctx.setting
    let reached = 1
    for (const link of ctx.linksTo(replicasOf(ctx.setting))) {
      if (this.reachedAt.has(link) && ctx.now - this.reachedAt.get(link)! < leaseMs) reached++
      else if (ctx.isIdle(link)) ctx.ask(link, { kind: 'probe', from: ctx.self, set: null }, 'survey')
    }
    return reached >= minServers
  }

  private found(): void {
    const { ctx, leadership } = this.core
    const { set: last } = ctx.state
    this.cannotAbandon.clear()
    leadership.found(last, { founding: true, ...(last?.founding && { generation: last.generation }) })
  }

  changed(): void {
    this.rivals.review()
  }

  admits(set: SyncSet): boolean {
    return this.founder.admits(set)
  }

  nextStage(statuses: readonly MemberProgress[]): Partial<SyncSet> | null {
    const { ctx, leadership } = this.core
    const leader = leadership.leader!
    const { set } = leader
    const isAgreed = isProvisional(set) && set.members.every(({ id }) => leader.hasSaved(id, set.version))
    if (!set.founding) return isAgreed ? { provisionalIn: undefined } : null
    const mode = ctx.state.directive
    const members = statuses.filter(({ caughtUp }) => caughtUp).map(({ member }) => member)
    const ready = members.length >= ctx.setting.minServers && members.some(({ id }) => id === ctx.state.id)
    if (!ready && mode !== 'no') return mode === set.mode ? null : { mode }
    return {
      founding: false,
      provisionalIn: leader.contacts.keys().some(id => this.cannotAbandon.has(id)) ? undefined : set.epoch,
      mode,
      members: ready ? members.slice(0, MEMBERS_MAX) : set.members,
      shard: this.host.describeShard(),
    }
  }

  /** Notes the addresses of the first members in the set, by which `Rivals` recognises a second founding. */
  amend(set: SyncSet): SyncSet {
    const { minServers, voters } = this.core.ctx.setting
    const isGrowing = voters === null && (set.founders?.length ?? 0) < minServers
    return isGrowing && isRatified(set) ? { ...set, founders: set.members.map(nameOf) } : set
  }
}
