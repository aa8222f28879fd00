/**
 * One attempt of this server to become the leader.
 *
 *   PreVote      Asks the members for their state. Nothing changes unless a majority can answer for their
 *                data.
 *   RequestVote  They promise a new epoch, cut the old stream, and report what they have. Any majority
 *                contains a member with every committed write: the one with the greatest epoch and offset.
 *   catch up     If that is another server, this one copies its data.
 *
 * It has won when it has that data, and the lease of the old leader has surely ended.
 */

import { REFUSED } from '../../../shared/ports/dial.ts'
import { type Address, nameOf } from '../../peers/address.ts'
import { compareData, type Report, type Request } from '../messages.ts'
import {
  governs,
  isMember,
  type Member,
  majority,
  mostMembers,
  type SyncSet,
  sameAddress,
} from '../sync-set.ts'
import type { Context } from './context.ts'
import type { Ask, Link } from './events.ts'
import type { Follower } from './follower.ts'

interface ElectionOptions {
  readonly ordered: boolean
  /** An epoch that some server has promised already. */
  readonly after: number
  won(epoch: number): void
}

interface Answer {
  readonly report: Report
  /** Null for this server. */
  readonly link: Link | null
  readonly at: number
}

/** A candidate that has met another waits at random for up to this share of the lease time. */
const BACK_OFF = 0.25
/** For so many lease times it shows that it is at work although its own promise is not saved. */
const PROMISE_LEASES = 4
/** For this share of the lease time, a majority that needs a restarted member waits for the other votes. */
const LATE_VOTES = 0.25
/** For so many lease times if a member only has to sync its files: it cannot cut its log any more. */
const OPENING_LEASES = 3

export class Election {
  /** Somebody has chosen this server. Otherwise it stands only while no member knows another. */
  readonly ordered: boolean
  /** The member whose data is being copied. */
  donor: Answer | null = null
  /** Why it has not won yet. */
  obstacle = 'asking the members'
  /** 0 during the PreVote. */
  epoch = 0
  private notBefore = 0
  private promiseDueAt = 0
  /** Since when a majority has voted, and for how many lease times the others are waited for. */
  private late: { since: number; leases: number } | null = null
  private over = false
  /** Answers to requests of an earlier round are ignored. */
  private answers = new Map<string, Answer>()
  private readonly ctx: Context
  private readonly follower: Follower
  private readonly options: ElectionOptions

  constructor(ctx: Context, follower: Follower, options: ElectionOptions) {
    this.ctx = ctx
    this.follower = follower
    this.ordered = options.ordered
    this.options = options
  }

  private get set(): SyncSet {
    return this.ctx.state.set!
  }

  /** Whether the PreVote is over, and the members have been asked for their votes. */
  get isCandidate(): boolean {
    return this.epoch > 0
  }

  pullsFrom(address: Address): boolean {
    return this.donor !== null && sameAddress(this.donor.link!.address, address)
  }

  end(): void {
    this.over = true
  }

  /** Asks every member again, which also shows them that we are still at work. */
  tick(): void {
    const { donor, ctx } = this
    const now = ctx.now
    const stale = (answer: Answer): boolean => answer.link !== null && now - answer.at > 2 * this.set.leaseMs
    if (donor !== null && stale(this.answers.get(donor.report.id)!)) this.restart()
    // If our disk hangs, the voters must not wait for us for ever.
    const hangs = this.isCandidate && !this.answers.has(ctx.state.id) && now > this.promiseDueAt
    if (now < this.notBefore || hangs) return
    if (this.isCandidate) this.follower.back(ctx.state.id)
    else for (const [id, answer] of this.answers) if (stale(answer)) this.answers.delete(id)
    for (const link of this.links()) if (ctx.isIdle(link)) this.ask(link)
    this.decide()
  }

  private links(): Set<Link> {
    const { ctx } = this
    // After a restart of all servers, the addresses in the set may be stale, ours too. So those that have
    // called us are asked as well.
    const addresses = [...this.set.members, ...ctx.callers.members()]
    return ctx.linksTo(addresses.filter(each => !ctx.isSelf(each)))
  }

  private ask(link: Link): void {
    const { answers, epoch, ctx, set } = this
    const from = ctx.self
    const request: Request = this.isCandidate
      ? { kind: 'fence', from, set, epoch }
      : { kind: 'probe', from, set }
    ctx.ask(link, request, 'election', answers)
  }

  answered({ link, round }: Ask, report: Report | null): void {
    if (round !== this.answers) return
    if (report !== null && report.id !== this.ctx.state.id) this.hear({ report, link, at: this.ctx.now })
    this.decide()
  }

  private hear(answer: Answer): void {
    const { report } = answer
    this.ctx.seenAs ||= report.seen
    this.follower.learn(report.set)
    if (report.set?.id !== this.set.id) return
    const earlier = this.answers.get(report.id)
    // A member votes and reports its data, then restarts or follows another stream. Its promise still holds,
    // but the data that we chose by may be gone, so the election begins again.
    const changed = earlier?.report.accepted && (!report.accepted || report.replid !== earlier.report.replid)
    const outbid = this.isCandidate && report.epoch > this.epoch
    if (changed || outbid) this.restart()
    else this.answers.set(report.id, answer)
  }

  private restart(): void {
    this.epoch = 0
    this.donor = null
    this.answers = new Map()
    this.notBefore = this.ctx.now + this.ctx.random.below(Math.ceil(this.set.leaseMs * BACK_OFF))
  }

  /** Goes on as far as possible. */
  decide(): void {
    if (this.over || !governs(this.set) || this.ctx.now < this.notBefore) return
    if (!this.isCandidate && this.mayStand()) this.requestVotes()
    if (!this.isCandidate || !this.answers.has(this.ctx.state.id)) return
    const promised = [...this.answers.values()].filter(({ report }) => report.accepted)
    const voters = this.intactMembers(promised)
    if (voters.length >= majority(this.set)) {
      if (this.awaitsLateVotes(voters)) return
      if (this.hasDataOf(voters.reduce(moreAdvanced)) && this.leaseIsOver(promised))
        this.options.won(this.epoch)
    } else if (
      [...this.answers.values()].some(({ report }) => !report.accepted && report.epoch >= this.epoch)
    ) {
      this.restart()
    } else this.obstacle = this.lackOf(voters)
  }

  /**
   * A member cannot tell that its whole disk has gone back in time, but the vote of one more member makes up
   * for that. It also spares that member a full sync, if its log is the longest.
   */
  private awaitsLateVotes(voters: Answer[]): boolean {
    const { answers, ctx, set } = this
    const mayVote = (member: Member): boolean =>
      !answers.get(member.id)?.report.accepted && ctx.link(member).failure !== REFUSED
    const isProven = voters.filter(({ report }) => !report.restarted).length >= majority(set)
    if (isProven || !set.members.some(mayVote)) return false
    this.late ??= { since: ctx.now, leases: LATE_VOTES }
    if (this.donor === null && answers.values().some(({ report }) => report.opening))
      this.late.leases = OPENING_LEASES
    const left = this.late.since + this.late.leases * set.leaseMs - ctx.now
    if (left <= 0) return false
    this.obstacle = 'waiting a moment for the other members'
    ctx.emit({ type: 'after', ms: left, event: { type: 'decide', round: this } })
    return true
  }

  private intactMembers(answers: Answer[]): Answer[] {
    return answers.filter(({ report }) => report.intact && isMember(this.set, report.id))
  }

  private lackOf(voters: Answer[]): string {
    const { set } = this
    const reachable = mostMembers(set, id => this.answers.has(id))
    const others = reachable ? 'are down or may have lost writes' : 'do not answer or have lost their disks'
    return (
      `${voters.length} of ${set.members.length} members can answer for their data, ${majority(set)} are ` +
      `needed; the others ${others}`
    )
  }

  private mayStand(): boolean {
    const { id } = this.ctx.state
    this.answers.set(id, this.own(false))
    const answers = [...this.answers.values()]
    const rival = answers.find(({ report }) => this.yieldsTo(report))
    if (rival !== undefined && !this.ordered) {
      const leader = rival.report.leading ? rival.link!.address : rival.report.leader
      this.obstacle = 'another server leads or stands for election'
      if (leader !== null) this.ctx.emit({ type: 'follow', address: leader })
      return false
    }
    // A former primary that was removed while it was down learns that from these answers.
    if (!this.ordered && this.ctx.setting.voters !== null && !isMember(this.set, id)) {
      this.obstacle = 'it is not in the sync set'
      return false
    }
    const { objection, waitsForDisk } = this.ctx.setting
    if (waitsForDisk || objection) {
      this.obstacle = objection ?? 'its disk does not accept writes'
      return false
    }
    const voters = this.intactMembers(answers)
    const isBare = voters.length === majority(this.set) && voters.length < this.set.members.length
    if (isBare && voters.some(({ report }) => report.unsure)) {
      this.obstacle = 'a loss of power has cut a file short, so it waits a few seconds for one more member'
      return false
    }
    this.obstacle = this.lackOf(voters)
    return voters.length >= majority(this.set) && this.ctx.failure === null
  }

  /**
   * Two candidates have split the votes of an epoch. Each would wait for the other for a lease time, and then
   * they would meet again. So the one with the lower ID goes on.
   */
  private yieldsTo(report: Report): boolean {
    const { epoch, id } = this.ctx.state
    const isTie = report.backs === report.id && this.follower.backs === id && report.epoch === epoch
    return report.leading || (report.backs !== '' && report.backs !== id && !(isTie && id < report.id))
  }

  private own(accepted: boolean): Answer {
    return { report: this.follower.report(accepted, ''), link: null, at: this.ctx.now }
  }

  private requestVotes(): void {
    const { ctx } = this
    this.epoch =
      1 + Math.max(this.options.after, ...[...this.answers.values()].map(({ report }) => report.epoch))
    this.answers = new Map()
    this.late = null
    ctx.log('notice', `standing for election in epoch ${this.epoch}.`)
    // The others save their promises while we save ours.
    for (const link of this.links()) this.ask(link)
    this.follower.promise(this.epoch, ctx.state.id)
    this.obstacle = 'saving its own vote'
    this.promiseDueAt = ctx.now + PROMISE_LEASES * this.set.leaseMs
    ctx.whenSaved({ type: 'voted', round: this.answers })
  }

  /** Saving our own promise has ended. Nothing is decided before. */
  voted(round: object): void {
    if (round !== this.answers) return
    if (this.ctx.failure !== null) return this.restart()
    this.answers.set(this.ctx.state.id, this.own(true))
    this.decide()
  }

  private hasDataOf(best: Answer): boolean {
    const { ctx } = this
    const own = this.answers.get(ctx.state.id)!
    const source = this.donor ?? (own.report.intact ? own : null)
    if (source === null || moreAdvanced(source, best) !== source) {
      this.donor = best
      this.follower.noteEpochs(best.report.milestones ?? [])
      this.obstacle = `copying the data of ${nameOf(best.link!.address)}`
      ctx.log('notice', `${this.obstacle}, which has more than this server.`)
      ctx.emit({ type: 'follow', address: best.link!.address })
      return false
    }
    const { facts } = ctx
    const { replid, offset } = source.report
    return facts.isKnown && facts.replid === replid && facts.complete >= offset
  }

  private leaseIsOver(promised: Answer[]): boolean {
    const ends = promised.map(({ report, at }) => (this.hasStopped(report) ? 0 : at + report.leaseLeftMs))
    const left = Math.max(...ends) - this.ctx.now
    if (left <= 0) return true
    this.obstacle = 'waiting for the end of the old lease'
    this.ctx.emit({ type: 'after', ms: left, event: { type: 'decide', round: this } })
    return false
  }

  /**
   * Whether the old leader's lease need not be waited for: it has said itself that it does not lead, or it is
   * dead. A refused connection alone does not show that, since a firewall may refuse us while the leader
   * serves. So it must also have closed the connection on which it got the lease; see `Leader.lost`.
   */
  private hasStopped({ leaseHolder, leaseLeftMs, holderGone }: Report): boolean {
    if (leaseLeftMs === 0 || this.answers.get(leaseHolder)?.report.leading === false) return true
    const holder = this.set.members.find(({ id }) => id === leaseHolder)
    return holderGone && holder !== undefined && this.ctx.link(holder).failure === REFUSED
  }
}

/** The one with the later data; `a` if they are equal. */
function moreAdvanced(a: Answer, b: Answer): Answer {
  return compareData(b.report, a.report) > 0 ? b : a
}
