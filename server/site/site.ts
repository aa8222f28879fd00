/**
 * This server in one of two sites (docs/internals/sites.md). It gathers the facts for `decide`, has the
 * actions performed, and tells quorum writes and the other servers of the result; `core/facts.ts` explains
 * the terms. Only servers that have heard of a second site load this code (`pairing.ts`).
 */

import { latin1Bytes } from '../../shared/bytes/text.ts'
import type { Finding } from '../../shared/health/checkup.ts'
import { type DeploymentMember, membersOf, votersOf } from '../../shared/replication/deployment.ts'
import { HELLO_CHANNEL, ROLE_CHANGED } from '../../shared/replication/hello.ts'
import { logTogether } from '../catalog/logging.ts'
import type { Deployment } from '../deployment/deployment.ts'
import type { Quorum } from '../quorum/quorum.ts'
import type { SiteRules } from '../quorum/site-rules.ts'
import { hasDataFor } from './core/bids.ts'
import { charterOf, checkInvariants, decide } from './core/decide.ts'
import type { Facts, Greeting, Lag } from './core/facts.ts'
import {
  isActivePrimary,
  latestOf,
  NO_DATA,
  partnerIn,
  primaryOf,
  rankOf,
  serversOf,
  unknownMembers,
} from './core/facts.ts'
import { declines } from './core/learning.ts'
import type { Outcome } from './core/orders.ts'
import { type Asking, hasCertainty, refuseFounding } from './core/returning.ts'
import { findingOf } from './findings.ts'
import { Greetings, HEARD_MS, type Heard } from './greetings.ts'
import { LagMeter } from './lag.ts'
import { SiteObserver } from './observer.ts'
import { SitePerformer } from './performer.ts'
import { type Need, StandbyFeed } from './standby-feed.ts'
import { type Doubt, holdOf, isUnsure, refusalOf, type SiteStatus, statusOf } from './status.ts'
import { SyncTurn } from './sync-turn.ts'

/** After a start, all voters of the other site get this long to answer. Later a majority is enough. */
const ASKING_MS = 2000
/**
 * No event tells of a commit or a sync, and clients wait during a switch. So after each step we poll for a
 * while.
 */
const POLL_MS = 4
const POLLING_MS = 1000
const STAMP_MS = 1000
const STEPS_MAX = 8

export class Site implements SiteRules {
  objection: string | null = null
  refusal: string | null = null
  leads = false
  readonly greetings: Greetings
  private readonly quorum: Quorum
  private readonly observer: SiteObserver
  private readonly performer: SitePerformer
  private readonly feed: StandbyFeed
  private readonly meter = new LagMeter()
  private readonly turn = new SyncTurn()
  private doubt: Doubt = ''
  /** Monotonic ms: when the first review with loaded data ran, and when the last action was taken. */
  private startedAt = -1
  private steppedAt = 0
  private isDue = false
  /**
   * Summaries of what we have last told the other servers and the sentinels. A difference is news for them.
   */
  private told = { servers: '', sentinels: '' }
  /** The last lag that a primary has measured. */
  private measured: { readonly lag: Lag; readonly at: number } | null = null
  private writes = { count: 0, seenAt: 0, stampedAt: 0 }

  constructor(quorum: Quorum, deployment: Deployment) {
    this.quorum = quorum
    this.observer = new SiteObserver(quorum, deployment)
    this.performer = new SitePerformer(quorum, this.observer)
    this.feed = new StandbyFeed(quorum)
    this.greetings = new Greetings(quorum.replication.wiring, {
      greeting: () => this.greeting(),
      others: () => this.others(),
      declines: greeting => this.observer.state === undefined && declines(this.facts(), greeting),
      heard: () => this.changed(),
    })
    quorum.replication.link.former.hasTurn = () => this.hasTurn()
  }

  facts(now: number = this.quorum.now()): Facts {
    // After QUORUM LEAVE we ignore greetings. Otherwise this server would learn the record that it has just
    // dropped.
    const hasLeft = this.observer.state === undefined && this.quorum.server.settings.quorumWrites === 'no'
    return this.observer.all(now, hasLeft ? [] : this.greetings.current(now))
  }

  // For quorum writes ---------------------------------------------------------------------------------------

  get isSealed(): boolean {
    return this.observer.state?.role === 'active' && latestOf(this.observer)?.seal !== undefined
  }

  get hold(): string | null {
    return holdOf(this.observer, this.doubt, this.quorum.replication.isReplica())
  }

  /**
   * A server accepts the other site's stream only once its role of standby is on disk. Otherwise a crash
   * would bring it back as a voter of its former sync set, but with the other site's data.
   */
  get stream(): string | undefined {
    const { saved, state } = this.quorum.core.ctx
    const isStandby = saved.site?.role === 'standby' && state.site?.role === 'standby'
    return (isStandby && this.observer.followed) || undefined
  }

  /** The name of the sync set in the resume tokens of proxies. Only for a server that has a sync set. */
  get tokenSet(): string {
    return charterOf(this.observer).ticket
  }

  changed(): void {
    this.reviewIn(0)
  }

  // Steps ---------------------------------------------------------------------------------------------------

  private reviewIn(ms: number): void {
    if (this.isDue) return
    this.isDue = true
    this.quorum.after(ms, () => {
      this.isDue = false
      this.review()
    })
  }

  /** About ten times a second, and after any news. */
  review(): void {
    const { quorum } = this
    if (quorum.server.loading || quorum.server.busy !== null) return
    const now = quorum.now()
    if (this.startedAt < 0) this.startedAt = now
    let facts = this.facts(now)
    if (facts.logged?.seal !== undefined) quorum.replication.wiring.failovers.planned()
    let waits = false
    for (let n = 0; n < STEPS_MAX && !waits; n++) {
      const action = decide(facts)
      if (action === null) break
      this.performer.perform(action, facts)
      facts = this.facts(now)
      waits = action.type === 'sync' || action.type === 'keep'
      if (!waits) this.steppedAt = now
    }
    this.conclude(facts, now)
    waits ||= facts.state?.role === 'candidate' || (quorum.leader !== null && !facts.isCommitted)
    if (waits && now - this.steppedAt < POLLING_MS) this.reviewIn(POLL_MS)
  }

  /** Carries out an operator's command. Returns an error, or null. */
  order(outcomeOf: (facts: Facts) => Outcome): string | null {
    const facts = this.facts()
    const outcome = outcomeOf(facts)
    if (outcome === null || typeof outcome === 'string') return outcome
    checkInvariants(facts, outcome)
    this.performer.perform(outcome, facts)
    // An operator who promotes this site vouches that the other is not serving, so we need not ask that any
    // more.
    const epoch = outcome.type === 'log' ? outcome.record.epoch : 0
    this.observer.isSure ||= outcome.type === 'enter' || epoch > (latestOf(facts)?.epoch ?? 0)
    this.steppedAt = this.quorum.now()
    this.changed()
    return null
  }

  /**
   * The error for QUORUM ACCEPT-LOSS, or null. If the standby has later data than we do and we went on with
   * ours, its next sync would destroy the better copy.
   */
  refuseLoss(): string | null {
    const facts = this.facts()
    const { epoch, standby } = facts.state!.record
    if (this.objection !== null) return `ERR this server cannot lead: ${this.objection}`
    const others = facts.state!.role === 'active' ? serversOf(facts, standby!.id) : []
    const isAhead = others.some(({ offset, rank }) => rank[0] === epoch && offset > facts.end)
    if (!isAhead && (facts.set !== null || this.quorum.state === 'outsider')) return null
    const remedy = 'run "holdfast site promote --force" there'
    return isAhead
      ? `ERR the standby has later data than this server: ${remedy}, or stop it to lose that`
      : `ERR this server knows no sync set: run this on a member, or take the standby and ${remedy}`
  }

  /** The error for DEPLOYMENT FOUND, or null. */
  refuseFounding(acceptsLoss: boolean): string | null {
    const facts = this.facts()
    const isLate = this.startedAt >= 0 && this.quorum.now() - this.startedAt >= ASKING_MS
    return refuseFounding(facts, acceptsLoss, this.asking(facts, isLate))
  }

  /** After the actions: updates all that follows from the facts, and spreads any news. */
  private conclude(facts: Facts, now: number): void {
    const { observer, quorum } = this
    const { replication, server } = quorum
    const { end, link, state } = facts
    const primary = primaryOf(facts)
    const isLate = now - this.startedAt >= ASKING_MS
    observer.isSure ||= hasCertainty(facts, this.asking(facts, isLate))
    this.doubt = !isUnsure(observer) ? '' : isLate && facts.isLeader ? 'unanswered' : 'asking'
    this.leads = isActivePrimary(facts)
    this.refusal = refusalOf(facts)
    this.objection = state?.bid && !hasDataFor(facts, state.bid) ? "it lacks the site's latest data" : null
    this.turn.review(state?.role === 'standby' && primary !== undefined && this.mayNeedTurn, now)
    // A replay of lost writes skips the keys that have changed since the promotion was logged. A key that
    // expired just before that would not count as changed, so a candidate expires none.
    server.pauses.keepKeys(state?.role === 'candidate')
    this.meter.sample(now, end)
    this.feed.review(this.needs(facts), this.isSealed)
    if (primary !== undefined)
      this.measured = { lag: primary.lead.lag, at: this.greetings.last.get(primary.from.id)!.at }
    if (this.leads) this.measured = { lag: this.measure(facts, now), at: now }
    this.stampWrites(facts, now)
    for (const peer of [...replication.primary.peers]) {
      const isFed = quorum.leader !== null && peer.deploymentId === state?.record.standby?.id
      if (peer.isStandby && !isFed) replication.primary.drop(peer)
    }
    const own = [
      state?.role,
      state?.record.epoch,
      state?.record.version,
      this.leads && replication.history.id,
      observer.isSure,
    ]
    const told = {
      servers: [
        own,
        state?.bid?.record.charter.origin,
        rankOf(facts),
        link.isUp,
        replication.linkUp(),
        this.turn.isClaimed,
      ].join(),
      sentinels: [own, primary?.lead.replid, this.isSealed, this.doubt, this.refusal].join(),
    }
    this.greetings.send(now, told.servers !== this.told.servers)
    const hasChanged = told.sentinels !== this.told.sentinels
    this.told = told
    if (!hasChanged) return
    quorum.handle({ type: 'review' })
    server.authority.review()
    replication.wake()
    server.pubsub.publish(latin1Bytes(HELLO_CHANNEL), latin1Bytes(ROLE_CHANGED))
  }

  private asking({ site, state }: Facts, isLate: boolean): Asking {
    const other = partnerIn(state?.record, site)
    const outcomes = (other ? votersOf(other) : []).map(voter => this.greetings.outcomeAt(voter))
    return { isOver: isLate || !outcomes.includes('pending'), isRefused: outcomes.includes('refused') }
  }

  /**
   * Logs the time of the last write once a second. An operator who considers a forced promotion can then see
   * on the standby how old its data is.
   */
  private stampWrites({ mayAppend, state }: Facts, now: number): void {
    const { quorum, writes } = this
    const { server } = quorum
    if (!this.leads || !state?.record.standby) writes.seenAt = 0
    else if (server.dirty > writes.count || this.lastWriteAt === 0) writes.seenAt = server.keyspace.state.now
    if (writes.seenAt > 0 && mayAppend && now - writes.stampedAt >= STAMP_MS) {
      logTogether(quorum, () => server.metadata.set('site', 'written', String(writes.seenAt)))
      quorum.replication.wake()
      writes.seenAt = 0
      writes.stampedAt = now
    }
    writes.count = server.dirty
  }

  private get lastWriteAt(): number {
    return Number(this.quorum.server.metadata.get('site', 'written')) || 0
  }

  // The other servers ---------------------------------------------------------------------------------------

  /** Whether a full sync may have to remove our keys from memory; see `SyncTurn`. */
  private get mayNeedTurn(): boolean {
    const { replication, server } = this.quorum
    const { former, phase, waitsForDisk } = replication.link
    const isSyncing = phase === 'handshake' || phase === 'transfer'
    return !waitsForDisk && (former.awaits === 'turn' || (isSyncing && server.keyspace.keys() > 0))
  }

  private hasTurn(): boolean {
    const { deployment, id, site } = this.quorum.memberState
    const now = this.quorum.now()
    const peers = this.greetings.current(now).filter(each => each.deployment === deployment?.id)
    return site?.role !== 'standby' || this.turn.isOurs(id, peers, now)
  }

  /** The servers that we greet. */
  private others(): DeploymentMember[] {
    const { deployment, id, site } = this.quorum.memberState
    // Nobody greets a replica that is not in the member record yet, so it would miss a switch. It therefore
    // takes the record from its log, and greets first.
    const record = site?.record ?? (this.quorum.replication.isReplica() ? latestOf(this.observer) : null)
    if (record === null) return []
    const { active, standby } = record
    const sites = deployment ? [deployment, partnerIn(site?.record, deployment.id)] : [active, standby]
    return sites.flatMap(each => (each ? membersOf(each, 'server') : [])).filter(each => each.id !== id)
  }

  greeting(): Greeting {
    const { replication, server } = this.quorum
    const facts = this.facts()
    const { end, self, set, site, state } = facts
    const leads = this.leads && isActivePrimary(facts)
    const { preparedKeys } = this.feed.sync
    const { id: replid } = replication.history
    return {
      deployment: site,
      from: self,
      role: state?.role ?? null,
      record: state?.record ?? null,
      bid: state?.bid,
      members: unknownMembers(facts),
      isLoading: server.loading,
      isSure: facts.isSure,
      rank: rankOf(facts),
      offset: leads ? server.confirmation.commit.offset : end,
      isLinkUp: replication.linkUp(),
      claimsTurn: this.turn.isClaimed || undefined,
      lead: leads
        ? { generation: set!.generation, epoch: set!.epoch, replid, lag: this.lag, preparedKeys }
        : undefined,
    }
  }

  /**
   * The answer to SITE RECORD, which needs no login: the record's random ID serves as the secret. Null for a
   * wrong ID.
   */
  briefGreeting(id: string): Greeting | null {
    if (id !== this.observer.state?.record.id) return null
    const { bid, deployment, from, record, role } = this.greeting()
    const blank = { isLoading: true, isSure: false, isLinkUp: false, rank: NO_DATA, offset: 0 }
    return { bid, deployment, from, record, role, ...blank }
  }

  /**
   * The last greeting of each of these servers of the standby. It is undefined if its offset says nothing
   * about our log: the server is loading, is empty, or still has the log from before a forced promotion.
   */
  private progressOf(servers: readonly DeploymentMember[]): (Heard | undefined)[] {
    return servers.map(({ id = '' }) => {
      const heard = this.greetings.last.get(id)
      const { isLinkUp, isLoading, rank } = heard?.greeting ?? { isLoading: true, rank: [0] }
      const isOurLog = isLinkUp || rank[0]! >= (this.observer.state?.record.forced?.epoch ?? 1)
      return isLoading || rank[0] === 0 || !isOurLog ? undefined : heard
    })
  }

  private measure({ end, state }: Facts, now: number): Lag {
    const { standby } = state!.record
    return this.meter.of(this.progressOf(standby === null ? [] : votersOf(standby)), now, end)
  }

  /**
   * The standby's lag as the primary has last reported it, plus the time since then if it has fallen silent.
   */
  get lag(): Lag {
    const { lag, at } = this.measured ?? { lag: { ms: 0, bytes: 0 }, at: this.startedAt }
    const silentMs = at < 0 ? 0 : Math.round(this.quorum.now() - at)
    return silentMs < HEARD_MS ? lag : { ...lag, ms: lag.ms + silentMs }
  }

  /**
   * The old log that our files must keep: what the standby's servers lack or, on a deposed server, all of it
   * until the lost writes are saved.
   */
  private needs({ state }: Facts): Need[] {
    if (state?.role === 'deposed' && state.lost === undefined) return [{ offset: -1, isFollowing: false }]
    if (state?.role !== 'active' || state.record.standby === null) return []
    return this.progressOf(membersOf(state.record.standby, 'server')).map(heard => {
      const { isLinkUp = false, offset = -1 } = heard?.greeting ?? {}
      const isUp = heard?.isUp === true
      // A server that is up but has no link may be in a full sync, from an offset that we do not know.
      return { offset: isUp && !isLinkUp ? -1 : offset, isFollowing: isUp && isLinkUp }
    })
  }

  findings(): Finding[] {
    const status = this.quorum.server.loading ? null : this.status()
    const finding = status && findingOf(status, this.leads)
    return finding === null ? [] : [finding]
  }

  /** Null until this server knows a record. */
  status(): SiteStatus | null {
    const { doubt, greetings, hold, isSealed, lag, lastWriteAt, performer } = this
    const { failure } = performer
    return statusOf(this.facts(), { doubt, greetings, hold, isSealed, lag, lastWriteAt, failure })
  }
}
