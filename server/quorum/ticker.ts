/** The timer of quorum writes, which ticks eight times in a lease, and the work of each tick. */
import type { Server } from '../engine/server.ts'
import type { Replication } from '../replication/replication.ts'
import type { QuorumAdmission } from './admission.ts'
import type { Event, QuorumState } from './core/events.ts'
import { isPaired } from './core/site-state.ts'
import type { Core } from './core/step.ts'
import type { LostWrites } from './lost-writes.ts'
import type { MemberLinks } from './member-links.ts'
import type { Remedy } from './remedy.ts'
import type { SelfNomination } from './self-nomination.ts'
import type { SyncClock } from './sync-clock.ts'
import { governs, type SyncSet } from './sync-set.ts'

type Shell = Parameters<Remedy['tick']>[0] & {
  readonly server: Server
  readonly replication: Replication
  readonly admission: QuorumAdmission
  readonly links: MemberLinks
  readonly lostWrites: LostWrites
  readonly nomination: SelfNomination
  readonly remedy: Remedy
  readonly core: Core
  readonly state: QuorumState
  readonly set: SyncSet | null
  readonly enforced: boolean
  readonly isJoining: boolean
  now(): number
  after(ms: number, work: () => void): void
  handle(event: Event): void
  foundIfDue(): void
  switchOff(): void
  work(): void
}

const TICKS_PER_LEASE = 8
const TICK_MAX_MS = 250

export class Ticker {
  /** The data is loaded. */
  isStarted = false
  /** The configuration says `quorum-writes no`, which takes effect only when the second site is detached. */
  defersOff = false
  private isTicking = false
  private readonly quorum: Shell
  private readonly protocol: Core
  private readonly syncClock: SyncClock

  constructor(quorum: Shell, protocol: Core, syncClock: SyncClock) {
    this.quorum = quorum
    this.protocol = protocol
    this.syncClock = syncClock
  }

  /** Starts the timer if needed. Even without a sync set it runs after a failed save, to repeat that. */
  keepTicking(): void {
    const { quorum } = this
    const rests = quorum.state === 'off' && quorum.links.size === 0 && this.protocol.ctx.failure === null
    if (this.isTicking || !this.isStarted || rests) return
    const ms = Math.min(TICK_MAX_MS, this.leaseMs / TICKS_PER_LEASE)
    this.isTicking = true
    quorum.after(ms, () => this.tick(ms))
  }

  /** The part of a tick that a server also does at its start. */
  act(): void {
    const { quorum } = this
    this.keepTicking()
    quorum.handle({ type: 'tick' })
    quorum.foundIfDue()
    quorum.work()
  }

  private tick(ms: number): void {
    const { protocol, quorum } = this
    const { ctx, leadership } = protocol
    const { confirmation, logger, slowWork } = quorum.server
    this.isTicking = false
    quorum.links.tick(quorum.now(), 2 * this.leaseMs)
    if (this.defersOff && !governs(quorum.set) && !isPaired(ctx.state.site)) quorum.switchOff()
    quorum.handle({ type: 'retrySave' })
    quorum.handle({ type: 'review' })
    if (leadership.leader !== null) slowWork.announce(confirmation.commit.graceMs)
    if (quorum.state === 'isolated' && quorum.now() < protocol.busyUntil) slowWork.goesOn()
    if (quorum.enforced || quorum.isJoining) quorum.admission.tick(ms)
    quorum.lostWrites.review(ctx.state, quorum.replication.history.id)
    this.syncClock.tick(ctx.saved.intact && ctx.state.intact)
    quorum.remedy.tick(quorum, ms)
    if (quorum.nomination.isDue(quorum.core, ms)) {
      logger.warning('Quorum: no sentinel has chosen a new primary, so this server stands by itself.')
      quorum.handle({ type: 'stand', ordered: false })
    }
    if (quorum.state !== 'off') this.act()
    this.keepTicking()
  }

  private get leaseMs(): number {
    const { server, set } = this.quorum
    return governs(set) ? set.leaseMs : server.store.number('quorum-lease')
  }
}
