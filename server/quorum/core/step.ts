/**
 * The protocol as a function: takes an event and facts, returns actions, and changes the core in place
 * (docs/internals/quorum.md).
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
  /** Until when a busy member explains that nothing advances. */
  busyUntil = 0

  constructor(facts: Facts, state: MemberState, random: Context['random']) {
    const ctx = new Context(facts, state, random, () => this.changed())
    this.ctx = ctx
    this.durability = new Durability(ctx)
    this.follower = new Follower(ctx, this.durability, () => this.leadership.withdraw())
    this.leadership = new Leadership(ctx, this.follower, this.durability)
    this.discovery = new Discovery(ctx, this.follower)
  }

  /** For reading between steps: leases and the like are judged by these facts. */
  at(facts: Facts): this {
    this.ctx.facts = facts
    return this
  }

  /** The replication ID of the leader, or of the member whose data we copy as a candidate. */
  get expectedStream(): string | undefined {
    return this.leadership.election?.donor?.report.replid ?? this.follower.term?.replid
  }

  get mayConnect(): boolean {
    return !governs(this.ctx.state.set) || this.expectedStream !== undefined
  }

  private changed(): void {
    const { ctx, leadership } = this
    if (leadership.takingOver !== null) return
    ctx.adapter?.changed()
    if (ctx.state.set?.mode === 'no') leadership.withdraw()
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
    if (leader?.hasLease) return leader.isRatified ? 'leader' : 'forming'
    if (leader?.hadLease) return 'isolated'
    if (leader !== null && state.set.epoch === 1) return 'forming'
    return election !== null || !facts.isReplica ? 'candidate' : 'follower'
  }
}

/** The actions must be performed in order, and all of them before the next step. */
export function step(core: Core, event: Event, facts: Facts): readonly Action[] {
  dispatch(core.at(facts), event)
  checkInvariants(core)
  return core.ctx.take()
}

/** Nothing that another server sends may break these. Those of offsets and saves are where they change. */
function checkInvariants({ ctx, follower, leadership: { election, leader } }: Core): void {
  const { epoch, set } = ctx.state
  if (leader !== null) {
    assert(election === null && follower.term === null, 'a leader neither stands nor follows')
    assert(leader.term.epoch === epoch, 'a leader has promised no later epoch')
    assert(leader.set.id === set?.id, 'a leader is in the set that it leads')
  } else if (election?.isCandidate) {
    assert(election.epoch === epoch && follower.term === null, 'a candidate keeps its own promise')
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
      // After a long stall even a member's link looks unused. A second one would pass for another server.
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
      // With a term we would count as intact again before the link's next attempt, which waits for this save.
      follower.term = null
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
      return leadership.acceptLoss(event.rival)
    case 'stand':
      return leadership.stand(event.ordered)
    case 'promoted':
      return leadership.promoted(event.shard)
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

/** Anything may have happened since the decision began. */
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
    if (!leadership.election?.pullsFrom(primary)) leadership.withdraw()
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

/** The versions of a leader's set are its own business. */
function learn({ follower, leadership }: Core, set: SyncSet | null): void {
  if (set?.id !== leadership.leader?.set.id) follower.learn(set)
}

function reported(core: Core, ask: Ask, report: Report | null): void {
  const { discovery, leadership } = core
  if (ask.purpose === 'election') leadership.election?.answered(ask, report)
  else if (ask.purpose === 'join') discovery.joinAnswered(ask, report)
  else if (ask.purpose === 'chain' && report !== null) discovery.chainAnswered(ask, report)
  else if (ask.purpose === 'survey' && report !== null) discovery.surveyAnswered(report)
  else if (ask.purpose === 'news') learn(core, report?.set ?? null)
}

function requested(core: Core, asked: Asked, isDiskWaiting = false): void {
  const { ctx } = core
  const { request, connection, seen } = asked
  const event = { type: 'answer', asked, agreed: consider(core, asked) } as const
  const { saved, state } = ctx
  const hasLed = state.set?.leader === state.id
  const isQuestion = (request.kind === 'probe' || request.kind === 'join') && ctx.isSaving
  const isUnsavedVote = request.kind === 'fence' && event.agreed && saved.epoch < request.epoch
  if (request.kind === 'heartbeat' && saved.set === state.set && saved.epoch === state.epoch) {
    // A receipt vouches only for the set and the epoch, so the lease does not wait for other saves.
    ctx.emit({ type: 'next', event })
  } else if (hasLed && isDiskWaiting && (isQuestion || isUnsavedVote)) {
    // The save may never end, and our successor's later requests wait behind this one. It need not wait for
    // the end of our lease, and asks again for our vote.
    const answer = { ...reportOf(core, false, seen), set: saved.set, epoch: saved.epoch }
    ctx.emit({ type: 'answer', connection, answer })
  } else ctx.whenSaved(event)
}

/** Acts on a request, and returns whether we agree to it, provided that what we have noted can be saved. */
function consider(core: Core, { request }: Asked): boolean {
  const { ctx, follower, leadership } = core
  if (request.kind === 'heartbeat') return follower.heartbeat(request)
  const { kind, from, set } = request
  if (ctx.facts.isLoading || from.id === ctx.state.id) return false
  learn(core, set)
  const ours = ctx.state.set
  const related = set !== null && set.origin === ours?.origin
  if (kind === 'join' || (kind === 'probe' && (related || !governs(ours)))) ctx.callers.add(from, set)
  if (kind === 'join') leadership.leader?.invite(from)
  if (kind === 'take-over' && set?.id === ours?.id && governs(ours)) leadership.stand(true)
  return request.kind === 'fence' && follower.vote(request)
}

function answer(core: Core, { request, connection, seen }: Asked, agreed: boolean): void {
  const { ctx, follower } = core
  const send = (answer: Receipt): void => ctx.emit({ type: 'answer', connection, answer })
  if (request.kind === 'heartbeat') {
    const accepted = agreed && follower.grantLease(request, connection)
    if (accepted) core.discovery.asynchronous = false
    return send(follower.receipt(accepted, seen))
  }
  const hasVoted = agreed && request.kind === 'fence' && follower.hasVotedFor(request)
  send(reportOf(core, hasVoted, seen))
}

function reportOf({ ctx, follower, leadership, state }: Core, hasVoted: boolean, seen: string): Report {
  const leading = leadership.leader !== null
  return {
    ...follower.report(hasVoted, seen),
    leading,
    asynchronous: !leading && !ctx.facts.isReplica && (state === 'off' || state === 'pending'),
    ...(leadership.leader?.isRecorded && { history: printBranches(ctx.facts.branches) }),
  }
}
