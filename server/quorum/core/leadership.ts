/**
 * The role of this server in its sync set, and the changes of that role:
 *
 *   follower -> pre-candidate -> candidate -> leader-elect -> leader        by an election (election.ts)
 *   follower -> leader-elect -> leader                                      by founding a set
 *
 * Any role falls back to follower when this server votes for another, or hears of another leader.
 *
 * These roles are not those of replication. A primary that has restarted is a follower here until it stands
 * for election, and a replica stays a replica until it is elected.
 */
import type { ShardRecord } from '../../cluster/core/ownership/shard-schema.ts'
import type { Address } from '../../peers/address.ts'
import { governs, type SyncSet } from '../sync-set.ts'
import type { Context } from './context.ts'
import type { Durability } from './durability.ts'
import { Election } from './election.ts'
import type { Follower } from './follower.ts'
import { Leader } from './leader.ts'

/** A `leader-elect` has won or founded, and waits for the shell to make this server a primary. */
type Role = 'follower' | 'pre-candidate' | 'candidate' | 'leader-elect' | 'leader'

/** How long a replica that was told to take over keeps trying, ms. */
const CANDIDACY_MS = 5000
/** After an accepted loss, the members of the old set are contacted for this long, ms. */
const INVITED_MS = 600_000

export class Leadership {
  leader: Leader | null = null
  election: Election | null = null
  /** The set that a leader-elect will lead. */
  private takingOver: SyncSet | null = null
  /** When a replica gives up its candidacy, by `patientNow`. */
  private candidacyEnds = 0
  /** A primary that has handed over leaves the election to its successor until then; monotonic ms. */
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

  get role(): Role {
    if (this.leader !== null) return 'leader'
    return this.takingOver !== null ? 'leader-elect' : (this.election?.phase.role ?? 'follower')
  }

  /** Goes on with what it is doing. A primary that has a sync set and does not lead stands for election. */
  tick(): void {
    const { election, follower, leader, ctx } = this
    const { facts } = ctx
    if (leader !== null) {
      if (facts.replid === leader.term.replid) leader.tick()
      else this.becomeFollower()
    } else if (election !== null) {
      if (!facts.isReplica || (election.donor !== null && facts.setting.isCopying))
        this.candidacyEnds = ctx.patientNow + CANDIDACY_MS
      if (ctx.patientNow < this.candidacyEnds) return election.tick()
      ctx.log('warning', `not elected, this server stays a replica: ${election.obstacle}.`)
      this.becomeFollower()
    } else if (governs(ctx.state.set) && !facts.isReplica) {
      if (follower.backs === '' && ctx.now >= this.quietUntil) this.stand(false)
    }
  }

  /** Begins an election, as a pre-candidate. For `ordered` and `after`, see `Election`. */
  stand(ordered: boolean, after = 0): void {
    const { ctx } = this
    this.candidacyEnds = ctx.patientNow + CANDIDACY_MS
    const isFree = this.role === 'follower' || (this.role === 'pre-candidate' && !this.election!.ordered)
    if (!isFree) return
    this.becomeFollower()
    // A sentinel sends CONFIG REWRITE together with REPLICAOF NO ONE, before we can have won. The file must
    // not name the old primary any more, so `replicaof` is cleared now, and put back if we lose.
    ctx.emit({ type: 'setReplicaof', listed: false })
    const won = (epoch: number): void =>
      this.becomeLeaderElect({ ...ctx.state.set!, epoch, leader: ctx.state.id })
    const recovered = (lostSince: number): void => this.recover(lostSince)
    const election = new Election(ctx, this.follower, { ordered, after, won, recovered })
    this.election = election
    ctx.changed()
    ctx.emit({ type: 'next', event: { type: 'campaign', round: election } })
  }

  /**
   * QUORUM ACCEPT-LOSS: founds the next generation of the set with this server's data, and at first with no
   * other member.
   */
  acceptLoss(): void {
    const { ctx } = this
    const { callers } = ctx
    const { set } = ctx.state
    for (const member of set?.members ?? []) callers.add(member, set, INVITED_MS)
    // A server that has lost its state continues the set of the members that contact it, so that they accept
    // the new set as a successor of theirs.
    const last = governs(set) ? set : (callers.list().findLast(caller => governs(caller.set))?.set ?? set)
    // We vote for a recovery and are cut off, and an operator accepts the loss here. Two sets of one
    // generation would both go on for ever. So after a vote we skip the generation that a recovery takes.
    const hasVoted = governs(set) && ctx.state.epoch > set.epoch
    const generation = (last?.generation ?? 0) + (hasVoted ? 2 : 1)
    ctx.log(
      'warning',
      `going on with the data of this server, in generation ${generation}. Writes that it lacks ` +
        'are lost.',
    )
    ctx.emit({ type: 'giveUp' })
    this.lossAcceptedIn = generation
    this.found(last, { generation, shard: last?.shard })
  }

  /** All members have voted for us after a loss of power, and we have the longest log (recovery.ts). */
  private recover(lostSince: number): void {
    const { ctx } = this
    const last = ctx.state.set!
    this.lossAcceptedIn = last.generation + 1
    ctx.emit({ type: 'recovered', lostSince })
    ctx.emit({ type: 'giveUp' })
    this.found(last, { members: last.members, shard: last.shard, lostSince })
  }

  /** Resigns, and asks that member to stand for election. */
  transferLeadership(successor: Address): void {
    const { ctx } = this
    this.quietUntil = ctx.now + CANDIDACY_MS
    this.becomeFollower()
    const request = { kind: 'timeout-now', from: ctx.self, set: ctx.state.set! } as const
    ctx.ask(ctx.link(successor), request, 'handover')
  }

  /** Ends our leadership or candidacy. Replies that wait may still leave if we are elected again. */
  becomeFollower(): void {
    const { election, leader, ctx } = this
    this.leader = null
    this.election = null
    leader?.end()
    election?.end()
    if (election !== null) ctx.emit({ type: 'setReplicaof', listed: true })
    if (leader !== null || election !== null) ctx.changed()
  }

  /**
   * Founds a set, as the next generation after `last`. No other server knows the new set, so no other can
   * lead it, and this needs no election.
   */
  found(last: SyncSet | null, particulars: Partial<SyncSet>): void {
    const { ctx } = this
    const { set } = ctx.state
    const me = ctx.self
    const id = ctx.random.hex(40)
    this.becomeLeaderElect({
      id,
      origin: last?.origin ?? id,
      generation: (last?.generation ?? 0) + 1,
      epoch: 1,
      leader: me.id,
      version: 1,
      mode: governs(set) ? set.mode : ctx.state.directive,
      founding: false,
      ending: false,
      leaseMs: ctx.setting.leaseMs,
      autoRecovery: last === null || last.autoRecovery,
      lostSince: last?.lostSince,
      members: [me],
      ...particulars,
    })
  }

  private becomeLeaderElect(set: SyncSet): void {
    this.election?.end()
    this.election = null
    this.takingOver = set
    this.follower.release()
    this.ctx.emit({ type: 'promote', set })
  }

  /** The shell has made this server a primary. In a cluster, `shard` has the slots that it takes over. */
  becomeLeader(shard: ShardRecord | undefined): void {
    const { ctx } = this
    const set = { ...this.takingOver!, shard }
    this.follower.adopt(set, set.epoch, [], set.id !== ctx.state.set?.id && set.members.length > 1)
    this.leader = new Leader(ctx, this.durability, epoch => {
      this.becomeFollower()
      if (governs(ctx.state.set)) this.stand(false, epoch)
    })
    this.takingOver = null
    ctx.emit({ type: 'elected' })
    ctx.log('notice', `elected as the leader of epoch ${set.epoch}.`)
    // After an election our vote for the epoch is on disk, so the others can save the new version of the set
    // while we do. A new set is announced only when we have saved it: after a crash we would otherwise not
    // know that we have founded it.
    const event = { type: 'announce', round: this.leader } as const
    if (ctx.saved.set?.id === set.id && ctx.saved.epoch === set.epoch) ctx.emit({ type: 'next', event })
    else ctx.whenSaved(event)
  }
}
