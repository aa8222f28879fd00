/** How this server becomes the leader, by an election or with a new sync set, and how it stops being one. */
import type { ShardRecord } from '../../cluster/core/ownership/shard-schema.ts'
import type { Address } from '../../peers/address.ts'
import { governs, ledBy, type SyncSet } from '../sync-set.ts'
import type { Context } from './context.ts'
import type { Durability } from './durability.ts'
import { Election } from './election.ts'
import type { Follower } from './follower.ts'
import { Leader } from './leader.ts'

/** How long a replica that was told to take over keeps trying, ms. */
const CANDIDACY_MS = 5000
/** For how long the members of the last generation are contacted, ms. */
const INVITED_MS = 600_000

export class Leadership {
  leader: Leader | null = null
  election: Election | null = null
  /** The set that we will lead, from `promote` until `promoted`. Meanwhile other fields disagree. */
  takingOver: SyncSet | null = null
  /** When a replica gives up its candidacy, by `patientNow`. */
  private candidacyEnds = 0
  /** When a primary may stand by itself; monotonic ms. */
  private quietUntil = 0
  /** The generation that this process has last begun by accepting a loss, or 0. */
  lossAcceptedIn = 0
  private readonly ctx: Context
  private readonly durability: Durability
  private readonly follower: Follower

  constructor(ctx: Context, follower: Follower, durability: Durability) {
    this.ctx = ctx
    this.follower = follower
    this.durability = durability
  }

  /** Goes on with what it is doing. A primary that has a sync set and does not lead stands for election. */
  tick(): void {
    const { election, follower, leader, ctx } = this
    const { facts } = ctx
    if (leader !== null) {
      if (facts.replid === leader.term.replid) leader.tick()
      else this.withdraw()
    } else if (election !== null) {
      if (!facts.isReplica || (election.donor !== null && facts.setting.isCopying))
        this.candidacyEnds = ctx.patientNow + CANDIDACY_MS
      if (ctx.patientNow < this.candidacyEnds) return election.tick()
      ctx.log('warning', `not elected, this server stays a replica: ${election.obstacle}.`)
      this.withdraw()
    } else if (governs(ctx.state.set) && !facts.isReplica) {
      if (follower.backs === '' && ctx.now >= this.quietUntil) this.stand(false)
    }
  }

  /** `ordered`: see `Election`. Its epoch will be later than `after`. */
  stand(ordered: boolean, after = 0): void {
    const { ctx } = this
    this.candidacyEnds = ctx.patientNow + CANDIDACY_MS
    if (
      this.leader !== null ||
      this.takingOver !== null ||
      this.election?.ordered ||
      this.election?.isCandidate
    )
      return
    this.withdraw()
    // A sentinel sends CONFIG REWRITE together with its order.
    ctx.emit({ type: 'setReplicaof', listed: false })
    const won = (epoch: number): void => this.lead(ledBy(ctx.state.set!, ctx.state.id, epoch))
    const election = new Election(ctx, this.follower, { ordered, after, won })
    this.election = election
    ctx.changed()
    ctx.emit({ type: 'next', event: { type: 'campaign', round: election } })
  }

  /** QUORUM ACCEPT-LOSS: goes on with this server's data, at first alone. The `rival` ends too. */
  acceptLoss(rival: SyncSet | null): void {
    const { ctx } = this
    const { callers } = ctx
    const { set } = ctx.state
    for (const ended of [set, rival])
      for (const member of ended?.members ?? []) callers.add(member, ended, INVITED_MS)
    // A server without a set of its own continues that of the members that call it.
    const last = governs(set) ? set : (callers.list().findLast(caller => governs(caller.set))?.set ?? set)
    const generation = Math.max(last?.generation ?? 0, rival?.generation ?? 0) + 1
    ctx.log(
      'warning',
      `going on with the data of this server, in generation ${generation}. Writes that it lacks ` +
        'are lost.',
    )
    ctx.emit({ type: 'giveUp' })
    this.lossAcceptedIn = generation
    this.found(last, { generation, absorbed: rival?.origin ?? last?.absorbed, shard: last?.shard })
  }

  /** Resigns, and asks that member to stand for election. */
  transferLeadership(successor: Address): void {
    const { ctx } = this
    this.quietUntil = ctx.now + CANDIDACY_MS
    this.withdraw()
    const request = { kind: 'take-over', from: ctx.self, set: ctx.state.set! } as const
    ctx.ask(ctx.link(successor), request, 'handover')
  }

  /** Ends our leadership or candidacy. Replies that wait may still leave if we are elected again. */
  withdraw(): void {
    const { election, leader, ctx } = this
    this.leader = null
    this.election = null
    leader?.end()
    election?.end()
    if (election !== null) ctx.emit({ type: 'setReplicaof', listed: true })
    if (leader !== null || election !== null) ctx.changed()
  }

  /** Leads the next generation after `last`. Nobody else knows the new set, so that needs no election. */
  found(last: SyncSet | null, particulars: Partial<SyncSet>): void {
    const { ctx } = this
    const { set } = ctx.state
    const me = ctx.self
    const id = ctx.random.hex(40)
    this.lead({
      id,
      origin: last?.origin ?? id,
      generation: (last?.generation ?? 0) + 1,
      founders: last?.founders,
      absorbed: last?.absorbed,
      epoch: 1,
      leader: me.id,
      version: 1,
      mode: governs(set) ? set.mode : ctx.state.directive,
      founding: false,
      ending: false,
      leaseMs: ctx.setting.leaseMs,
      members: [me],
      ...particulars,
    })
  }

  private lead(set: SyncSet): void {
    this.election?.end()
    this.election = null
    this.takingOver = set
    this.follower.release()
    this.ctx.emit({ type: 'promote', set })
  }

  /** `shard`: our first record, as the successor of the last leader. */
  promoted(shard: ShardRecord | undefined): void {
    const { ctx } = this
    const set = { ...this.takingOver!, shard }
    this.follower.adopt(set, set.epoch, [], set.id !== ctx.state.set?.id && set.members.length > 1)
    this.leader = new Leader(ctx, this.durability, epoch => {
      this.withdraw()
      if (governs(ctx.state.set)) this.stand(false, epoch)
    })
    this.takingOver = null
    ctx.emit({ type: 'elected' })
    if (!set.founding) ctx.log('notice', `elected as the leader of epoch ${set.epoch}.`)
    // Our promise of the epoch is saved, so the others can save the set while we do. A new set must be first.
    const event = { type: 'announce', round: this.leader } as const
    if (ctx.saved.set?.id === set.id && ctx.saved.epoch === set.epoch) ctx.emit({ type: 'next', event })
    else ctx.whenSaved(event)
  }
}
