/**
 * One attempt of this server to become the leader. It has the two roles that etcd's Raft has.
 *
 * As a *pre-candidate* it sends PreVote, which changes nothing: it only asks the members for their state. It
 * goes on if a majority is intact, and no member knows of a leader or another candidate.
 *
 * As a *candidate* it sends RequestVote with a new epoch. Each member that votes stops taking the old
 * leader's stream, and then reports how much data it has. Every committed write is on a majority, so the most
 * advanced voter of any majority has them all. Unlike in Raft, a voter does not refuse a candidate with less
 * data. The candidate instead copies the data of that voter, its *donor*.
 *
 * The candidate has won when it has that data, and the lease of the old leader has surely ended. If no
 * majority is intact, the votes of all members may do instead (recovery.ts).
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
import { isRecoverable, lostSince } from './recovery.ts'

interface ElectionOptions {
  readonly ordered: boolean
  /** The new epoch must be later than this one, which some member has promised already. */
  readonly after: number
  won(epoch: number): void
  recovered(lostSince: number): void
}

interface Answer {
  readonly report: Report
  /** Null for this server's own answer. */
  readonly link: Link | null
  /** When we asked, and when it arrived. */
  readonly sentAt: number
  readonly at: number
}

interface Candidate {
  readonly role: 'candidate'
  readonly epoch: number
  /** No majority is intact, so it needs the votes of all members. */
  readonly recovers: boolean
  /** If our own vote is not saved by this time, we stop asking, so that the voters are free for another. */
  readonly ownVoteDueAt: number
  /** Since when a majority has voted, and for how many lease times the other votes are waited for. */
  late: { since: number; leases: number } | null
  donor: Answer | null
}

type Phase = { readonly role: 'pre-candidate' } | Candidate

const PRE_CANDIDATE: Phase = { role: 'pre-candidate' }
/** After a split vote, a candidate waits at random for up to this share of the lease time. */
const BACK_OFF = 0.25
/** The lease times that saving our own vote may take. */
const OWN_VOTE_LEASES = 4
/** For this share of the lease time, a majority that needs a restarted member waits for the other votes. */
const LATE_VOTES = 0.25
/** It waits for so many lease times if a member has loaded its whole log, and only has to sync its files. */
const OPENING_LEASES = 3
/** A recovery counts only the votes that were asked for within this share of the lease time. */
const FRESH = 0.75

export class Election {
  /**
   * A sentinel, an operator or the last leader has chosen this server, so it replaces even a working leader.
   * Otherwise it stands only while no member knows of a leader or another candidate.
   */
  readonly ordered: boolean
  /** Why it has not won yet. */
  obstacle = 'asking the members'
  phase: Phase = PRE_CANDIDATE
  private notBefore = 0
  private over = false
  /** By member ID. Each phase gets a new map, so that late answers to an earlier one are ignored. */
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

  /** The member whose data is being copied. */
  get donor(): Answer | null {
    return this.phase.role === 'candidate' ? this.phase.donor : null
  }

  pullsFrom(address: Address): boolean {
    return this.donor !== null && sameAddress(this.donor.link!.address, address)
  }

  end(): void {
    this.over = true
  }

  /** Asks every member again. A voter backs a candidate only for as long as that keeps asking. */
  tick(): void {
    const { donor, ctx } = this
    const now = ctx.now
    const stale = (answer: Answer): boolean => answer.link !== null && now - answer.at > 2 * this.set.leaseMs
    if (donor !== null && stale(this.answers.get(donor.report.id)!)) this.becomePreCandidate()
    if (this.isRecoveryStuck(stale)) this.becomePreCandidate()
    const { phase } = this
    const diskHangs =
      phase.role === 'candidate' && !this.answers.has(ctx.state.id) && now > phase.ownVoteDueAt
    if (now < this.notBefore || diskHangs) return
    if (phase.role === 'candidate') this.follower.back(ctx.state.id)
    else for (const [id, answer] of this.answers) if (stale(answer)) this.answers.delete(id)
    for (const link of this.links()) if (ctx.isIdle(link)) this.ask(link)
    this.decide()
  }

  /** A member has gone again. Its voters must be free for an operator who accepts the loss without it. */
  private isRecoveryStuck(stale: (answer: Answer) => boolean): boolean {
    const { answers, ctx, phase } = this
    if (phase.role !== 'candidate' || !phase.recovers || ctx.now <= phase.ownVoteDueAt) return false
    return this.set.members.some(
      ({ id }) => id !== ctx.state.id && (!answers.has(id) || stale(answers.get(id)!)),
    )
  }

  private links(): Set<Link> {
    const { ctx } = this
    // After a restart of all servers, the addresses in the set may be stale, ours too. So the servers that
    // have contacted us are asked as well.
    const addresses = [...this.set.members, ...ctx.callers.members()]
    return ctx.linksTo(addresses.filter(each => !ctx.isSelf(each)))
  }

  private ask(link: Link): void {
    const { answers, ctx, phase, set } = this
    const from = ctx.self
    const request: Request =
      phase.role === 'candidate'
        ? { kind: 'request-vote', from, set, epoch: phase.epoch, recovers: phase.recovers || undefined }
        : { kind: 'pre-vote', from, set }
    ctx.ask(link, request, 'election', answers)
  }

  answered({ link, round, sentAt }: Ask, report: Report | null): void {
    if (round !== this.answers) return
    if (report !== null && report.id !== this.ctx.state.id)
      this.hear({ report, link, sentAt, at: this.ctx.now })
    this.decide()
  }

  private hear(answer: Answer): void {
    const { report } = answer
    this.ctx.seenAs ||= report.seen
    this.follower.learn(report.set)
    if (report.set?.id !== this.set.id) return
    const earlier = this.answers.get(report.id)
    // A member votes and reports its data, then restarts or follows another stream. Its vote still holds, but
    // the data that we chose by may be gone, so the election begins again.
    const changed = earlier?.report.accepted && (!report.accepted || report.replid !== earlier.report.replid)
    const outbid = this.phase.role === 'candidate' && report.epoch > this.phase.epoch
    if (changed || outbid) this.becomePreCandidate()
    else this.answers.set(report.id, answer)
  }

  /** Begins again, after a random pause. */
  private becomePreCandidate(): void {
    this.phase = PRE_CANDIDATE
    this.answers = new Map()
    this.notBefore = this.ctx.now + this.ctx.random.below(Math.ceil(this.set.leaseMs * BACK_OFF))
  }

  /** Goes on as far as the answers allow. */
  decide(): void {
    if (this.over || !governs(this.set) || this.ctx.now < this.notBefore) return
    if (this.phase.role === 'pre-candidate' && this.winsPreVote()) this.becomeCandidate()
    if (this.phase.role === 'candidate' && this.answers.has(this.ctx.state.id)) this.countVotes(this.phase)
  }

  // The pre-candidate ---------------------------------------------------------------------------------------

  private winsPreVote(): boolean {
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
    // A former primary that was removed while it was down learns that from the set in these answers.
    if (!this.ordered && !isMember(this.set, id)) {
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
    const mayRecover =
      isMember(this.set, id) && isRecoverable(this.set, each => this.answers.get(each)?.report)
    return (voters.length >= majority(this.set) || mayRecover) && this.ctx.failure === null
  }

  /**
   * Whether that member leads, or backs another server. After a split vote both candidates back themselves.
   * Each would wait a lease time for the other, and then they would split the vote again. So the one with the
   * lower ID does not yield.
   */
  private yieldsTo(report: Report): boolean {
    const { epoch, id } = this.ctx.state
    const isTie = report.backs === report.id && this.follower.backs === id && report.epoch === epoch
    return report.leading || (report.backs !== '' && report.backs !== id && !(isTie && id < report.id))
  }

  private own(accepted: boolean): Answer {
    return { report: this.follower.report(accepted, ''), link: null, sentAt: this.ctx.now, at: this.ctx.now }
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

  // The candidate -------------------------------------------------------------------------------------------

  private becomeCandidate(): void {
    const { ctx } = this
    const epoch = 1 + Math.max(this.options.after, ...this.answers.values().map(({ report }) => report.epoch))
    const ownVoteDueAt = ctx.now + OWN_VOTE_LEASES * this.set.leaseMs
    const recovers = this.intactMembers([...this.answers.values()]).length < majority(this.set)
    this.phase = { role: 'candidate', epoch, recovers, ownVoteDueAt, late: null, donor: null }
    this.answers = new Map()
    ctx.log('notice', `standing for election in epoch ${epoch}.`)
    // The others save their votes while we save ours.
    for (const link of this.links()) this.ask(link)
    this.follower.promise(epoch, ctx.state.id)
    this.obstacle = 'saving its own vote'
    ctx.whenSaved({ type: 'voted', round: this.answers })
  }

  /** Saving our own vote has ended. No votes are counted before. */
  voted(round: object): void {
    if (round !== this.answers) return
    if (this.ctx.failure !== null) return this.becomePreCandidate()
    this.answers.set(this.ctx.state.id, this.own(true))
    this.decide()
  }

  private countVotes(candidate: Candidate): void {
    const answers = [...this.answers.values()]
    const promised = answers.filter(({ report }) => report.accepted)
    const voters = this.intactMembers(promised)
    if (voters.length >= majority(this.set)) {
      if (this.awaitsLateVotes(candidate, voters)) return
      const own = this.answers.get(this.ctx.state.id)!
      const best = voters.reduce(moreAdvanced)
      if (this.hasDataOf(candidate, own.report.intact ? own : null, best) && this.leaseIsOver(promised))
        this.options.won(candidate.epoch)
    } else if (answers.some(({ report }) => !report.accepted && report.epoch >= candidate.epoch)) {
      this.becomePreCandidate()
    } else if (candidate.recovers) this.recover(candidate, promised)
    else this.obstacle = this.lackOf(voters)
  }

  /**
   * Counts the votes for a recovery. If an operator accepted the loss on a voter at the same time, two sets
   * would confirm writes. A voter refuses that for a lease time after our last request, so older votes do not
   * count.
   */
  private recover(candidate: Candidate, promised: Answer[]): void {
    const { ctx, set } = this
    const fresh = promised.filter(
      ({ link, sentAt }) => link === null || ctx.now - sentAt < FRESH * set.leaseMs,
    )
    const reportOf = (id: string): Report | undefined => fresh.find(({ report }) => report.id === id)?.report
    this.obstacle = 'waiting for the votes of all members, after a loss of power'
    if (promised.some(({ report }) => isMember(set, report.id) && !report.recoverable))
      return this.becomePreCandidate()
    if (!isRecoverable(set, reportOf)) return
    // A replica outside the set may have kept its power, and have more than any member.
    const logs = promised.filter(({ report }) => report.recoverable).map(byHeldEpoch)
    const own = logs.find(({ link }) => link === null)!
    const best = logs.reduce(moreAdvanced, own)
    const hasAll = (best === own && candidate.donor === null) || this.hasDataOf(candidate, own, best)
    if (hasAll && this.leaseIsOver(promised)) this.options.recovered(lostSince(set, reportOf))
  }

  /**
   * A member's whole directory is put back from a snapshot. It restarts, believes that it is intact, and
   * votes without writes that it has confirmed. The vote of one more member brings those writes. So a
   * majority that needs a restarted member waits a moment for the others. That also spares a late member a
   * full sync, if its log is the longest.
   */
  private awaitsLateVotes(candidate: Candidate, voters: Answer[]): boolean {
    const { answers, ctx, set } = this
    const mayVote = (member: Member): boolean =>
      !answers.get(member.id)?.report.accepted && ctx.link(member).failure !== REFUSED
    const isProven = voters.filter(({ report }) => !report.restarted).length >= majority(set)
    if (isProven || !set.members.some(mayVote)) return false
    candidate.late ??= { since: ctx.now, leases: LATE_VOTES }
    const { donor, late } = candidate
    if (donor === null && answers.values().some(({ report }) => report.opening)) late.leases = OPENING_LEASES
    const left = late.since + late.leases * set.leaseMs - ctx.now
    if (left <= 0) return false
    this.obstacle = 'waiting a moment for the other members'
    ctx.emit({ type: 'after', ms: left, event: { type: 'decide', round: this } })
    return true
  }

  /** Whether our log has all that the most advanced voter has. If not, that voter becomes our donor. */
  private hasDataOf(candidate: Candidate, own: Answer | null, best: Answer): boolean {
    const { ctx } = this
    const source = candidate.donor ?? own
    if (source === null || moreAdvanced(source, best) !== source) {
      candidate.donor = best
      this.follower.noteEpochs(best.report.milestones)
      this.obstacle = `copying the data of ${nameOf(best.link!.address)}`
      ctx.log('notice', `${this.obstacle}, which has more than this server.`)
      ctx.emit({ type: 'follow', address: best.link!.address })
      return false
    }
    const { facts } = ctx
    const { replid, offset } = source.report
    return facts.isKnown && facts.replid === replid && facts.complete >= offset
  }

  /** Until its lease ends, the old leader answers reads, and those would miss the writes that we confirm. */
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

/** An intact member reports its saved data epoch, which may be behind its log. A recovery goes by the log. */
function byHeldEpoch(answer: Answer): Answer {
  const { report } = answer
  return { ...answer, report: { ...report, dataEpoch: report.heldEpoch } }
}

/** The one with the later data; `a` if they are equal. */
function moreAdvanced(a: Answer, b: Answer): Answer {
  return compareData(b.report, a.report) > 0 ? b : a
}
