/** A whole proxy over ports: its sessions, and when those without a server try again. */

import { freeSpares } from '../../shared/bytes/spare-buffers.ts'
import { isLoopback } from '../../shared/client/local.ts'
import type { ConfigStore } from '../../shared/config/store.ts'
import type { Accepted } from '../../shared/ports/network.ts'
import type { Address } from '../config/directives.ts'
import { Budget } from './budget.ts'
import { Departed } from './departed.ts'
import type { ProxyPorts } from './ports.ts'
import { Reach } from './reach.ts'
import { Room } from './room.ts'
import type { Sentinels } from './sentinels.ts'
import { type Hub, Session } from './session.ts'
import { DETACHED, Sites } from './sites.ts'
import { Stats } from './stats.ts'
import { Trunks } from './trunks.ts'

const TICK_MS = 100
const RETRY_MS = 10
/** How long requests wait for other sessions' subscriptions and scripts, which they may need. */
const PRECEDENCE_MS = 100
const WARN_AGAIN_MS = 60_000

export class ProxyNode implements Hub {
  readonly ports: ProxyPorts
  readonly stats: Stats = new Stats()
  /** Those of its own site. */
  readonly sentinels: Sentinels
  readonly reach: Reach
  readonly trunks: Trunks
  readonly room: Room
  readonly departed: Departed = new Departed()
  readonly budget: Budget
  readonly usesTls: boolean
  readonly sessions: Set<Session> = new Set()
  /** Those that are not live. */
  readonly waiting: Set<Session> = new Set()
  primary: Address | null = null
  isDraining = false
  /** The primary has been out of reach for `hold-timeout`. */
  isCutOff = false
  private readonly store: ConfigStore
  private readonly sites: Sites
  private readonly parked = new Set<Session>()
  private readonly restored = new Set<Session>()
  /** Those that go first, and are not restored yet. */
  private readonly preceding = new Set<Session>()
  private toFlush: Session[] = []
  private isInTurn = false
  private readonly warned = new Set<string>()
  /** Accepted connections that are not closed yet, with or without a session. */
  private open = 0
  private isRetryDue = false
  /** Whether the primary has taken a session since the last retry. */
  private isServing = false
  /** When the sentinels last took the primary for up. */
  private upAt: number
  private ticks = 0

  constructor(store: ConfigStore, ports: ProxyPorts) {
    this.store = store
    this.ports = ports
    this.budget = new Budget(store.number('client-buffer-budget'))
    this.reach = new Reach(ports)
    this.usesTls = store.bool('tls-replication')
    this.trunks = new Trunks(ports, this.usesTls ? null : this.inOneTurn)
    this.upAt = this.now()
    this.room = new Room(store, this)
    const runId = ports.random.hex(16)
    this.sites = new Sites(store, ports, {
      details: () => ({
        runId,
        clients: this.sessions.size,
        capacity: this.room.capacity,
        version: ports.version,
        machine: ports.machine || undefined,
      }),
      report: () => (this.isDraining ? 'gone' : this.unreadiness === null ? 'ok' : 'unready'),
      moved: () => this.moved(),
      stuck: (tag, number) => {
        for (const { suspects } of this.sessions) if (suspects.tag === tag) suspects.name(number)
      },
      restarted: () => {
        for (const session of this.sessions) session.nudge()
      },
    })
    this.sentinels = this.sites.own
  }

  start(): void {
    this.ports.timers.every(TICK_MS, () => this.tick())
    this.ports.timers.every(WARN_AGAIN_MS, () => this.warned.clear())
    this.tick()
  }

  /** Why new clients should go elsewhere. A failover is no reason: holding clients is what it is for. */
  get unreadiness(): string | null {
    if (this.isDraining) return 'draining'
    if (this.sentinels.membership.briefing?.drained) return 'drained'
    const { halt } = this.sites
    if (halt !== null) return halt
    if (this.sentinels.refuseLogin) return 'the sentinels refuse its login; restart it with their password'
    if (this.isCutOff) return 'the primary is out of reach'
    return this.primary === null ? 'no sentinel has named a primary' : null
  }

  get deploymentId(): string {
    return this.sentinels.membership.id
  }

  now(): number {
    return this.ports.clock.monotonicUs() / 1000
  }

  /** @param isCertified the client has shown a valid certificate */
  accept(client: Accepted, unixPath: string | null, isCertified: boolean): void {
    const session = new Session(this, client, {
      addr: unixPath === null ? client.addr : `${unixPath}:0`,
      names: { CN: client.certificateNames('CN'), URI: client.certificateNames('URI') },
      isRemote: unixPath === null && !isLoopback(client.remoteHost ?? ''),
      lacksCertificate: this.usesTls && !isCertified,
    })
    const keepaliveS = this.store.number('tcp-keepalive')
    if (unixPath === null && keepaliveS > 0) client.keepAlive(keepaliveS * 1000)
    this.stats.connections++
    this.open++
    this.sessions.add(session)
    client.onClose(() => this.open--)
    client.open(session)
    if (this.isDraining) session.drain()
    else if (this.primary === null) this.changed(session)
    else session.connect()
  }

  /** The process ends when all connections have closed, or after `drain-timeout`. */
  drain(): void {
    this.isDraining = true
    this.sentinels.reportChange()
    this.ports.log.notice(`Draining ${this.sessions.size} connections`)
    this.ports.timers.after(this.store.number('drain-timeout'), () => this.ports.exit(0))
    for (const session of this.sessions) session.drain()
  }

  /** Writes that follow each other wake a sleeping peer once; between reads, each would. */
  flushSoon(session: Session): void {
    if (this.toFlush.push(session) === 1 && !this.isInTurn) this.ports.timers.soon(this.flush)
  }

  /** For bytes of many sessions that have arrived together: what `deliver` causes is sent at once. */
  readonly inOneTurn = (deliver: () => void): void => {
    this.isInTurn = true
    deliver()
    this.isInTurn = false
    this.flush()
  }

  private readonly flush = (): void => {
    this.ports.batch.open()
    for (const session of this.toFlush) session.flush()
    this.toFlush = []
    this.ports.batch.close()
  }

  changed(session: Session): void {
    const { phase } = session
    const keep = (set: Set<Session>, isIn: boolean): unknown =>
      isIn ? set.add(session) : set.delete(session)
    const isWaiting = phase !== 'live' && phase !== 'closed'
    keep(this.sessions, phase !== 'closed')
    keep(this.waiting, isWaiting)
    keep(this.parked, phase === 'parked')
    keep(this.restored, phase === 'restored')
    keep(this.preceding, isWaiting && phase !== 'restored' && session.goesFirst)
    if (phase === 'parked') this.retrySoon()
    if (phase !== 'restored') return
    this.isServing = this.parked.size > 0
    if (this.preceding.size === 0) this.release()
    else if (this.restored.size === 1) this.ports.timers.after(PRECEDENCE_MS, () => this.release())
  }

  private release(): void {
    for (const session of this.restored) if (session.goesFirst) session.goLive()
    for (const session of this.restored) session.goLive()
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

  private moved(): void {
    if (this.primary !== null) this.stats.primaryChanges++
    this.primary = this.sites.primary
    this.reach.isHeard = true
    this.upAt = this.now()
    for (const session of this.sessions) session.moved()
  }

  private tick(): void {
    const now = this.now()
    const holdMs = this.store.number('hold-timeout')
    this.room.tick()
    this.sites.tick(this.parked.size > 0)
    if (!this.sites.isDown) this.upAt = now
    this.budget.intake.tick(this.budget.isTight)
    if (this.waiting.size > 0 && this.sites.halt === DETACHED)
      for (const session of this.waiting)
        session.close('hold-timeout', `MASTERDOWN The proxy has no primary (${DETACHED})`)
    if (++this.ticks % 10 === 0) {
      const isNeeded =
        this.isCutOff ||
        this.sentinels.connected === 0 ||
        this.sessions.values().some(({ needsPrimary }) => needsPrimary)
      const isLost = this.reach.isLost(isNeeded ? this.primary : null, now, holdMs)
      // Another deployment may answer where the active site was.
      this.isCutOff = isLost || (this.sites.isPassive && now - this.upAt >= holdMs)
      this.trunks.tick()
      if (this.primary !== null) this.departed.report(this.trunks, this.primary)
      for (const session of this.sessions) session.tick(now, holdMs, isLost || now - this.upAt >= holdMs)
      freeSpares()
      for (const session of this.budget.excess(this.sessions)) session.evict()
    } else for (const session of this.waiting) session.tick(now, holdMs, false)
    if (this.isDraining && this.open === 0) this.ports.exit(0)
  }

  warn(text: string): void {
    if (!this.warned.has(text)) this.ports.log.warning(text)
    this.warned.add(text)
  }
}
