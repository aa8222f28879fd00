/** The sessions with one primary, and when those without a server try again. */
import type { Address } from '../config/directives.ts'
import type { Budget } from './budget.ts'
import { Departed } from './departed.ts'
import type { Hub, Inheritor } from './hub.ts'
import type { Wakefulness } from './patience.ts'
import type { ProxyPorts } from './ports.ts'
import { Reach } from './reach.ts'
import type { Session } from './session.ts'
import type { Stats } from './stats.ts'
import { Trunks } from './trunks.ts'

const RETRY_MS = 10
/** How long requests wait for other sessions' subscriptions and scripts, which they may need. */
const PRECEDENCE_MS = 100
/** The time that the sessions of all proxies get to reach a new primary, before one that `goesLast`. */
const RETURN_MS = 500

/** What all shards have of their proxy. */
export interface Common {
  readonly ports: ProxyPorts
  readonly stats: Stats
  readonly budget: Budget
  readonly usesTls: boolean
  readonly heir: Inheritor
  readonly isDraining: boolean
  readonly wakefulness: Wakefulness
  readonly inOneTurn: (deliver: () => void) => void
  /** The `deployment-id` of the cluster, or of the deployment with sentinels. */
  deploymentIdOf(isCluster: boolean): string
  /** Monotonic ms. */
  now(): number
  /** Calls `flush` when all that has arrived is handled. */
  flushSoon(holder: { flush(): void }): void
  /** Logs a warning, unless it has just done so. */
  warn(text: string): void
}

export class Shard implements Hub<Session> {
  /** Undefined outside a cluster. */
  readonly id: string | undefined
  readonly ports: ProxyPorts
  readonly stats: Stats
  readonly budget: Budget
  readonly usesTls: boolean
  readonly reach: Reach
  readonly trunks: Trunks
  readonly departed: Departed
  readonly wakefulness: Wakefulness
  readonly sessions: Set<Session> = new Set()
  /** Those that are not live. */
  readonly waiting: Set<Session> = new Set()
  readonly parked: Set<Session> = new Set()
  primary: Address | null = null
  /** The primary has been out of reach for `hold-timeout`. */
  isLost = false
  /** When it was last taken for up. */
  upAt: number
  private readonly proxy: Common
  private readonly restored = new Set<Session>()
  /** Those that go first, and are not restored yet. */
  private readonly preceding = new Set<Session>()
  /** Those that go last, and are restored; each with a token of its present wait. */
  private readonly following = new Map<Session, object>()
  private isRetryDue = false
  /** Whether the primary has taken a session since the last retry. */
  private isServing = false

  constructor(proxy: Common, id?: string) {
    this.id = id
    this.proxy = proxy
    this.ports = proxy.ports
    this.stats = proxy.stats
    this.budget = proxy.budget
    this.usesTls = proxy.usesTls
    this.reach = new Reach(proxy.ports)
    // In a cluster the replies wait for the end of the round, so that those of several shards leave together.
    this.trunks = new Trunks(proxy.ports, id === undefined ? proxy.inOneTurn : null)
    this.departed = new Departed(this)
    this.wakefulness = proxy.wakefulness
    this.upAt = proxy.now()
  }

  get deploymentId(): string {
    return this.proxy.deploymentIdOf(this.id !== undefined)
  }

  get heir(): Inheritor {
    return this.proxy.heir
  }

  get isDraining(): boolean {
    return this.proxy.isDraining
  }

  now(): number {
    return this.proxy.now()
  }

  flushSoon(session: Session): void {
    this.proxy.flushSoon(session)
  }

  warn(text: string): void {
    this.proxy.warn(text)
  }

  /** Takes a new session. */
  begin(session: Session): void {
    if (this.primary === null) this.changed(session)
    else session.connect()
  }

  changed(session: Session): void {
    const { phase } = session
    const keep = (set: Set<Session>, isIn: boolean): unknown =>
      isIn ? set.add(session) : set.delete(session)
    const isWaiting = phase !== 'live' && phase !== 'closed'
    keep(this.sessions, phase !== 'closed')
    keep(this.waiting, isWaiting)
    keep(this.parked, phase === 'parked')
    const follows = phase === 'restored' && session.goesLast
    keep(this.restored, phase === 'restored' && !follows)
    this.following.delete(session)
    if (follows) this.releaseLater(session)
    keep(this.preceding, isWaiting && phase !== 'restored' && session.goesFirst)
    if (phase === 'parked') {
      this.departed.doubt()
      this.retrySoon()
    }
    if (phase !== 'restored') return
    this.isServing = this.parked.size > 0
    if (this.preceding.size === 0) this.release()
    else if (this.restored.size === 1) this.ports.timers.after(PRECEDENCE_MS, () => this.release())
  }

  private release(): void {
    for (const session of this.restored) if (session.goesFirst) session.goLive()
    for (const session of this.restored) session.goLive()
  }

  private releaseLater(session: Session): void {
    const wait = {}
    this.following.set(session, wait)
    this.ports.timers.after(RETURN_MS, () => {
      if (this.following.get(session) === wait) session.goLive()
    })
  }

  /** One session at a time asks, so that a server in an election is not flooded. The others follow it. */
  private retrySoon(): void {
    if (this.isRetryDue || this.parked.size === 0) return
    this.isRetryDue = true
    this.ports.timers.after(RETRY_MS, () => {
      for (const session of this.parked) {
        session.connect()
        if (!this.isServing) break
      }
      this.isRetryDue = this.isServing = false
      this.retrySoon()
    })
  }

  moveTo(primary: Address): void {
    if (this.primary !== null) this.stats.primaryChanges++
    this.primary = primary
    this.reach.isHeard = true
    this.upAt = this.now()
    this.departed.moved()
    for (const session of this.sessions) session.moved()
  }

  /** The address is the same, but the process there may be another. */
  nudge(): void {
    for (const session of this.sessions) session.nudge()
  }

  /** Ten times a second, between those of `review`. */
  tick(now: number, holdMs: number): void {
    for (const session of this.waiting) session.tick(now, holdMs, false)
    this.departed.tick()
    this.ports.batch.open()
    for (const session of this.sessions) session.acknowledgeIfQuiet()
    this.ports.batch.close()
  }

  /** Every second. @param mustProbe the proxy needs to know whether it reaches the primary */
  review(now: number, holdMs: number, mustProbe: boolean): void {
    const isNeeded = mustProbe || this.sessions.values().some(({ needsPrimary }) => needsPrimary)
    this.isLost = this.reach.isLost(isNeeded ? this.primary : null, now, holdMs)
    this.trunks.tick()
    this.departed.review()
    for (const session of this.sessions) session.tick(now, holdMs, this.isLost || now - this.upAt >= holdMs)
  }
}
