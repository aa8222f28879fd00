/**
 * The protocol as a function: `step` takes an event and facts about the server, changes the core in place,
 * and returns actions for the shell. docs/internals/quorum.md lists the rules.
 *
 * A failover, with the files that take each step:
 *
 * 1. The leader dies. Its heartbeats stop, and after a lease time the members no longer back it
 *    (follower.ts).
 * 2. A sentinel sends REPLICAOF NO ONE to a replica, which only makes that stand for election
 *    (leadership.ts). If no sentinel does, a replica stands by itself (../self-nomination.ts).
 * 3. It asks the members in a PreVote, gets the votes of a majority for a new epoch, and copies the data of
 *    the most advanced voter. Then it waits for the end of the old leader's lease (election.ts).
 * 4. The shell makes it a primary with a new replication ID. It logs a first entry and sends heartbeats. It
 *    serves once a majority has granted it the lease (leader.ts).
 * 5. Each member that accepts a heartbeat replicates from the new leader. It confirms writes once it has the
 *    first entry and has saved that fact (follower.ts, durability.ts).
 * 6. When a majority has confirmed the first entry, all inherited writes are committed with it (leader.ts).
 *
 * ../bootstrap.ts founds the first set from the deployment's list of voters. When a majority has lost data,
 * `Leadership.acceptLoss` or recovery.ts founds the next generation.
 */

import { assert } from '../../../shared/bytes/assert.ts'
import type { QuorumMode } from '../../config/settings.ts'
import { printBranches } from '../../log/ancestry.ts'
import { nameOf } from '../../peers/address.ts'
import type { Receipt, Report } from '../messages.ts'
import { governs, type SyncSet } from '../sync-set.ts'
import { Context } from './context.ts'
import { Discovery } from './discovery.ts'
import { Durability } from './durability.ts'
import type { Action, Ask, Asked, Event, QuorumState, Sequel, SiteChange } from './events.ts'
import type { Facts } from './facts.ts'
import { Follower } from './follower.ts'
import { Leadership } from './leadership.ts'
import { BLANK, type MemberState } from './member-state.ts'
import { isPaired, isPassive } from './site-state.ts'

export class Core {
  readonly ctx: Context
  readonly durability: Durability
  readonly follower: Follower
  readonly leadership: Leadership
  readonly discovery: Discovery
  state: QuorumState = 'off'
  /** Until then, a member that runs a long command explains why nothing is committed; monotonic ms. */
  busyUntil = 0

  constructor(facts: Facts, state: MemberState, random: Context['random']) {
    const ctx = new Context(facts, state, random, () => this.changed())
    this.ctx = ctx
    this.durability = new Durability(ctx)
    this.follower = new Follower(ctx, this.durability, () => this.leadership.becomeFollower())
    this.leadership = new Leadership(ctx, this.follower, this.durability)
    this.discovery = new Discovery(ctx, this.follower)
  }

  /** Gives the core the present facts, so that the shell can read leases and the like between steps. */
  at(facts: Facts): this {
    this.ctx.facts = facts
    return this
  }

  /** The replication ID of the leader, or of the member whose data we copy as a candidate. */
  get expectedStream(): string | undefined {
    return this.leadership.election?.donor?.report.replid ?? this.follower.term?.replid
  }

  /** A member replicates only from a known leader or donor, so its link waits until there is one. */
  get mayConnect(): boolean {
    return !governs(this.ctx.state.set) || this.expectedStream !== undefined
  }

  /** Derives the state for INFO and the shell. It waits while the shell is promoting this server. */
  private changed(): void {
    const { ctx, leadership } = this
    if (leadership.role === 'leader-elect') return
    if (ctx.state.set?.mode === 'no') leadership.becomeFollower()
    if (governs(ctx.state.set)) this.discovery.asynchronous = false
    this.state = this.currentState()
    ctx.emit({ type: 'changed', state: this.state, set: ctx.state.set })
  }

  private currentState(): QuorumState {
    const { callers, facts, state } = this.ctx
    const { election, leader } = this.leadership
    const ours = state.set?.id
    if (!governs(state.set)) {
      if (state.directive === 'no' || isPassive(state.site)) return 'off'
      if ((this.discovery.asynchronous && !isPaired(state.site)) || facts.isReplica) return 'pending'
      return callers.list().some(({ set }) => governs(set) && set.id !== ours) ? 'outsider' : 'forming'
    }
    if (leader?.hasLease) return 'leader'
    if (leader?.hadLease) return 'isolated'
    if (leader !== null && state.set.epoch === 1) return 'forming'
    return election !== null || !facts.isReplica ? 'campaigning' : 'follower'
  }
}

/** The actions must be performed in order, and all of them before the next step. */
export function step(core: Core, event: Event, facts: Facts): readonly Action[] {
  dispatch(core.at(facts), event)
  checkInvariants(core)
  return core.ctx.take()
}

/** No message of another server may break these. Offsets and saves are asserted where they change. */
function checkInvariants({ ctx, follower, leadership: { election, leader } }: Core): void {
  const { epoch, set } = ctx.state
  if (leader !== null) {
    assert(election === null && follower.term === null, 'a leader neither stands nor follows')
    assert(leader.term.epoch === epoch, 'a leader has promised no later epoch')
    assert(leader.set.id === set?.id, 'a leader is in the set that it leads')
  } else if (election?.phase.role === 'candidate') {
    assert(election.phase.epoch === epoch && follower.term === null, 'a candidate keeps its own promise')
  }
}

function dispatch(core: Core, event: Event): void {
  const { ctx, discovery, durability, follower, leadership } = core
  const { leader } = leadership
  switch (event.type) {
    case 'confirmation':
      return leader?.confirmed(event)
    case 'settle':
      return durability.settle(leader?.term ?? follower.term)
    case 'progress':
      return leader?.advance()
    case 'stalling':
      return leader?.tellAll()
    case 'busy':
      if ((leader ?? follower).waitsFor(event.id)) core.busyUntil = ctx.now + ctx.state.set!.leaseMs
      return
    case 'request':
      return requested(core, event.asked, event.isDiskWaiting)
    case 'receipt':
    case 'report':
      event.ask.link.unanswered--
      event.ask.link.failure = event.failure
      if (event.type === 'report') reported(core, event.ask, event.report)
      else if (event.receipt !== null && event.ask.round === leader)
        leader!.answered(event.ask, event.receipt)
      return
    case 'linkLost':
      ctx.link(event.address).failure ??= 'lost'
      return leader?.lost(ctx.link(event.address))
    case 'linkUnused':
      // After a long stall of this process, even the link to a member looks unused. If we dropped it and made
      // a new one, that member would seem to answer on two links, and `Leader.answered` would ignore the
      // second.
      if (leader?.contacts.values().some(({ link }) => link === ctx.link(event.address))) return
      return void ctx.links.delete(nameOf(event.address))
    case 'disconnected':
      ctx.dropAnswers(event.connection)
      return follower.disconnected(event.connection, event.hungUp)
    case 'saved':
      return ctx.endSave(event.failure)
    case 'retrySave':
      if (ctx.failure !== null && !ctx.isSaving) ctx.save({})
      return
    case 'saveAgain':
      return ctx.save({})
    case 'review':
      ctx.changed()
      if (ctx.now < core.busyUntil) ctx.emit({ type: 'progressed' })
      return leadership.leader?.watchProgress()
    case 'tick':
      if (ctx.facts.isReplica && leadership.election === null) discovery.tick()
      else leadership.tick()
      if (core.state === 'outsider') discovery.askCallers()
      return
    case 'loaded':
      ctx.state = event.state
      follower.restore()
      return ctx.changed()
    case 'opening':
      follower.isOpening = true
      durability.hasLoadedFiles = event.hasFiles
      if (event.lacksWritten) durability.doubt()
      return
    case 'started':
      follower.isOpening = false
      return durability.restore(event)
    case 'closed':
      return durability.close()
    case 'roleChanged':
      return roleChanged(core)
    case 'dataReplaced':
      return durability.replaced()
    case 'foreignStream':
      // We are about to take a stream that belongs to no epoch, and must first save that we are not intact.
      return durability.leaveStream()
    case 'directive':
      return setDirective(core, event.mode)
    case 'deployment':
      return ctx.save({ deployment: event.record })
    case 'site':
      return changeSite(core, event)
    case 'bind':
      return follower.bind(event.set, event.hasData)
    case 'found':
      return leadership.found(event.last, { members: event.members, shard: event.shard })
    case 'acceptLoss':
      return leadership.acceptLoss()
    case 'acknowledgeLoss':
      return leader?.acknowledgeLoss()
    case 'stand':
      return leadership.stand(event.ordered)
    case 'promoted':
      return leadership.becomeLeader(event.shard)
    case 'transferLeadership':
      return leadership.transferLeadership(event.successor)
    case 'left':
      follower.left = ctx.state.set?.id ?? ''
      ctx.save({ ...BLANK, id: event.id, set: null, deployment: undefined, site: undefined })
      return follower.release()
    case 'record':
      return leader?.record(event.shard)
    case 'introduced':
      return ctx.callers.add(event.member, null)
    default:
      return resume(core, event)
  }
}

/** Continues a decision that has waited for a save or a timer, unless its election or leader has ended. */
function resume(core: Core, event: Sequel): void {
  if (event.type === 'answer') return answer(core, event.asked, event.agreed)
  const { election, leader } = core.leadership
  if (event.type === 'voted') election?.voted(event.round)
  else if (event.round === election) {
    if (event.type === 'campaign') election.tick()
    else election.decide()
  } else if (event.round === leader) {
    if (event.type === 'spread') leader.spread(event.set)
    else if (event.type === 'announce') leader.announce()
    else leader.reconfigure()
  }
}

function roleChanged(core: Core): void {
  const { ctx, leadership } = core
  const { primary } = ctx.setting
  if (ctx.facts.isReplica) {
    if (!leadership.election?.pullsFrom(primary)) leadership.becomeFollower()
    core.follower.pointedAt(primary)
    if (!core.mayConnect && !ctx.facts.isLoading) core.discovery.join(primary)
  }
  ctx.changed()
}

function setDirective({ ctx, discovery, leadership }: Core, directive: QuorumMode): void {
  ctx.save({ directive })
  if (!ctx.facts.isReplica) discovery.asynchronous = false
  ctx.changed()
  if (leadership.leader !== null) ctx.whenSaved({ type: 'reconfigure', round: leadership.leader })
}

/** server/site has decided that this server's site changes its role. See `SiteChange`. */
function changeSite({ ctx, discovery, durability, follower }: Core, change: SiteChange): void {
  const { deployment = ctx.state.deployment, entry, leaves, site } = change
  if (entry !== undefined) {
    const { hasData, isWhole, set } = entry
    const { complete, replid } = ctx.facts
    const isNew = set.id !== ctx.state.set?.id
    const data = { ...(hasData && { dataEpoch: set.epoch, replid, dataOffset: complete }), intact: isWhole }
    const own = {
      set,
      directive: set.mode,
      level: durability.wanted(set),
      epoch: (isNew ? set : ctx.state).epoch,
    }
    if (isNew) follower.release()
    ctx.save({ ...BLANK, ...data, ...own, deployment, site })
    ctx.emit({ type: 'forget' })
    ctx.emit({ type: 'setDirective', mode: set.mode })
    if (isWhole) ctx.emit({ type: 'vouch', replid: null })
  } else if (leaves) {
    follower.release()
    discovery.asynchronous = false
    ctx.save({ ...BLANK, set: null, deployment, site })
  } else ctx.save({ deployment, site })
  ctx.changed()
}

/** Takes a later version of our set from another server. A leader makes the versions of its set itself. */
function learn({ follower, leadership }: Core, set: SyncSet | null): void {
  if (set?.id !== leadership.leader?.set.id) follower.learn(set)
}

function reported({ discovery, leadership }: Core, ask: Ask, report: Report | null): void {
  if (ask.purpose === 'election') leadership.election?.answered(ask, report)
  else if (ask.purpose === 'join') discovery.joinAnswered(ask, report)
  else if (ask.purpose === 'chain' && report !== null) discovery.chainAnswered(ask, report)
  else if (ask.purpose === 'survey' && report !== null) discovery.surveyAnswered(report)
}

/** A request is acted on at once, but as a rule it is answered only when its effects are saved. */
function requested(core: Core, asked: Asked, isDiskWaiting = false): void {
  const { ctx } = core
  const { request, connection, seen } = asked
  const event = { type: 'answer', asked, agreed: consider(core, asked) } as const
  const { saved, state } = ctx
  const hasLed = state.set?.leader === state.id
  const isQuestion = (request.kind === 'pre-vote' || request.kind === 'join') && ctx.isSaving
  const isUnsavedVote = request.kind === 'request-vote' && event.agreed && saved.epoch < request.epoch
  if (request.kind === 'heartbeat' && saved.set === state.set && saved.epoch === state.epoch) {
    // The answer to a heartbeat promises only the set and the epoch. Those are saved, so the leader's lease
    // need not wait for any other save.
    ctx.emit({ type: 'next', event })
  } else if (hasLed && isDiskWaiting && (isQuestion || isUnsavedVote)) {
    // We were the leader, our disk hangs, and a candidate asks us. If we waited for the save, the candidate
    // would have to wait for the end of our lease. So we answer at once that we do not lead, without a vote
    // and with what is on disk. The candidate asks for the vote again.
    const answer = { ...reportOf(core, false, seen), set: saved.set, epoch: saved.epoch }
    ctx.emit({ type: 'answer', connection, answer })
  } else ctx.whenSaved(event)
}

/** Acts on a request, and returns whether we agree to it. The answer takes that back if the save fails. */
function consider(core: Core, { request }: Asked): boolean {
  const { ctx, follower, leadership } = core
  if (request.kind === 'heartbeat') return follower.heartbeat(request)
  const { kind, from, set } = request
  if (ctx.facts.isLoading || from.id === ctx.state.id) return false
  learn(core, set)
  const ours = ctx.state.set
  const related = set !== null && set.origin === ours?.origin
  if (kind === 'join' || (kind === 'pre-vote' && (related || !governs(ours)))) ctx.callers.add(from, set)
  if (kind === 'join') leadership.leader?.invite(from)
  if (kind === 'timeout-now' && set?.id === ours?.id && governs(ours)) leadership.stand(true)
  return request.kind === 'request-vote' && follower.vote(request)
}

function answer(core: Core, { request, connection, seen }: Asked, agreed: boolean): void {
  const { ctx, follower } = core
  const send = (answer: Receipt): void => ctx.emit({ type: 'answer', connection, answer })
  if (request.kind === 'heartbeat') {
    const accepted = agreed && follower.grantLease(request, connection)
    if (accepted) core.discovery.asynchronous = false
    return send(follower.receipt(accepted, seen))
  }
  const hasVoted = agreed && request.kind === 'request-vote' && follower.hasVotedFor(request)
  send(reportOf(core, hasVoted, seen))
}

function reportOf({ ctx, follower, leadership, state }: Core, hasVoted: boolean, seen: string): Report {
  const leading = leadership.leader !== null
  return {
    ...follower.report(hasVoted, seen),
    leading,
    ...(leading && { recoverable: undefined }),
    asynchronous: !leading && !ctx.facts.isReplica && (state === 'off' || state === 'pending'),
    ...(leadership.leader?.isRecorded && { history: printBranches(ctx.facts.branches) }),
  }
}
