/** A whole proxy over ports: takes clients for its backend, and sends what a round has caused together. */

import { freeSpares } from '../../shared/bytes/spare-buffers.ts'
import { isLoopback } from '../../shared/client/local.ts'
import type { ConfigStore } from '../../shared/config/store.ts'
import { certificateFindings } from '../../shared/health/certificates.ts'
import type { Incoming } from '../../shared/ports/network.ts'
import type { ProxyDetails, ProxyReport } from '../../shared/replication/briefing.ts'
import { hasShards } from '../config/directives.ts'
import type { Backend, Guest, Host } from './backend.ts'
import { Budget } from './budget.ts'
import { DRAIN_TICK_MS, Drain, type Listening } from './drain.ts'
import { Heir } from './heir.ts'
import { MOVING_NEEDS_MS, Numbering } from './notices.ts'
import { Wakefulness } from './patience.ts'
import type { ProxyPorts } from './ports.ts'
import { Room } from './room.ts'
import { Cluster, termsOf } from './shards/cluster.ts'
import { SingleShard } from './single-shard.ts'
import { Stats } from './stats.ts'

const TICK_MS = 100
/** For how long a proxy that stops tries to tell the primary of its last sessions. */
const REPORT_MS = 300
const WARN_AGAIN_MS = 60_000

/** The sentinels have heard by then that a proxy has left for shards. */
const FAREWELL_MS = 1000

export class ProxyNode implements Host {
  readonly ports: ProxyPorts
  readonly stats: Stats = new Stats()
  readonly wakefulness: Wakefulness = new Wakefulness()
  readonly heir: Heir
  readonly room: Room
  readonly budget: Budget
  readonly usesTls: boolean
  /** The backend that the directives name. */
  private readonly configured: Cluster | SingleShard
  /** Its deployment has grown to shards, and all its sessions have left. */
  private isOutgrown = false
  private draining: Drain | null = null
  private readonly store: ConfigStore
  private readonly runId: string
  private toFlush: { flush(): void }[] = []
  private isInTurn = false
  private readonly warned = new Set<string>()
  /** Accepted connections that are not closed yet. They may outlast their guests. */
  private readonly open = new Map<Incoming, Guest>()
  private readonly numbering: Numbering
  private ticks = 0

  constructor(store: ConfigStore, ports: ProxyPorts) {
    this.store = store
    this.ports = ports
    this.budget = new Budget(store.number('client-buffer-budget'))
    this.usesTls = store.bool('tls-replication')
    this.numbering = new Numbering(ports.clock)
    this.runId = ports.random.hex(16)
    this.heir = new Heir(
      this,
      growth => new Cluster(store, this, growth),
      (client, guest) => this.open.set(client, guest),
    )
    this.configured = hasShards(store)
      ? new Cluster(store, this, termsOf(store))
      : new SingleShard(store, this)
    this.room = new Room(store, this)
  }

  /** That for new clients. */
  get backend(): Backend {
    return this.heir.isReady ? this.heir.cluster! : this.configured
  }

  private get backends(): Backend[] {
    const { cluster } = this.heir
    return [...(this.isOutgrown ? [] : [this.configured]), ...(cluster === null ? [] : [cluster])]
  }

  start(): void {
    this.ports.timers.every(TICK_MS, () => this.tick())
    this.ports.timers.every(WARN_AGAIN_MS, () => this.warned.clear())
    this.tick()
  }

  get isDraining(): boolean {
    return this.draining !== null
  }

  /** See `Backend`. */
  get unreadiness(): string | null {
    return this.isDraining ? 'draining' : this.backend.unreadiness
  }

  deploymentIdOf(isCluster: boolean): string {
    return ((isCluster ? this.heir.cluster : null) ?? this.configured).deploymentId
  }

  report(to: Backend): ProxyReport {
    const isGone = this.isDraining || (this.isOutgrown && to === this.configured)
    return isGone ? 'gone' : to.unreadiness === null ? 'ok' : 'unready'
  }

  details(): ProxyDetails {
    const [finding] = certificateFindings(this.ports.certificates?.(), this.ports.clock.wallUs() / 1000)
    return {
      runId: this.runId,
      clients: this.backend.sessions.size,
      capacity: this.room.capacity,
      version: this.ports.version,
      machine: this.ports.machine || undefined,
      zone: this.ports.zone || undefined,
      certificate: finding && `${finding.code} ${finding.detail}`,
    }
  }

  now(): number {
    return this.ports.clock.monotonicUs() / 1000
  }

  /** @param isCertified the client has shown a valid certificate */
  accept(client: Incoming, unixPath: string | null, isCertified: boolean): void {
    const keepaliveS = this.store.number('tcp-keepalive')
    if (unixPath === null && keepaliveS > 0) client.keepAlive(keepaliveS * 1000)
    this.stats.connections++
    const guest = this.backend.accept(client, {
      addr: unixPath === null ? client.addr : `${unixPath}:0`,
      laddr: unixPath === null ? client.laddr : `${unixPath}:0`,
      names: { CN: client.certificateNames('CN'), URI: client.certificateNames('URI') },
      isRemote: unixPath === null && !isLoopback(client.remoteHost ?? ''),
      lacksCertificate: this.usesTls && !isCertified,
      openedAt: this.now(),
    })
    this.open.set(client, guest)
    client.onClose(() => this.open.delete(client))
    this.draining?.add(guest, client)
  }

  /** The process ends when all connections have closed, or after `drain-timeout`. */
  drain(listening: Listening): void {
    const { backend, open, ports } = this
    const drainMs = this.store.number('drain-timeout')
    const draining = new Drain(listening, drainMs, () => this.now())
    const moveId = this.numbering.next()
    this.draining = draining
    backend.reportChange()
    ports.log.notice(`Draining ${backend.sessions.size} connections`)
    for (const [client, guest] of open) {
      draining.add(guest, client)
      if (drainMs >= MOVING_NEEDS_MS && !guest.isClosed) guest.notices.move(moveId)
    }
    ports.timers.after(drainMs, () => ports.exit(0))
    let overAt: number | undefined
    ports.timers.every(DRAIN_TICK_MS, () => {
      const closing = draining.tick()
      if (closing.length > 0) for (const departed of backend.departures) departed.announce(closing)
      if (!draining.isOver) return
      overAt ??= this.now()
      if (!backend.departures.some(({ isOwing }) => isOwing) || this.now() - overAt >= REPORT_MS)
        ports.exit(0)
    })
  }

  /** Writes that follow each other wake a sleeping peer once; between reads, each would. */
  flushSoon(holder: { flush(): void }): void {
    if (this.toFlush.push(holder) === 1 && !this.isInTurn) this.ports.timers.soon(this.flush)
  }

  /** For bytes of many sessions that have arrived together: what `deliver` causes is sent at once. */
  readonly inOneTurn = (deliver: () => void): void => {
    this.isInTurn = true
    deliver()
    this.isInTurn = false
    this.flush()
  }

  private readonly flush = (): void => {
    const wakingMs = this.wakefulness.wakingMs(this.now())
    if (wakingMs > 0) return void this.ports.timers.after(wakingMs, this.flush)
    this.ports.batch.open()
    for (const holder of this.toFlush) holder.flush()
    this.toFlush = []
    this.ports.batch.close()
  }

  private tick(): void {
    const { budget, configured } = this
    const isReview = ++this.ticks % 10 === 0
    this.room.tick()
    budget.intake.tick(budget.isTight)
    const [now, holdMs] = [this.now(), this.store.number('hold-timeout')]
    this.wakefulness.wakingMs(now)
    for (const backend of this.backends) {
      backend.tick(now, holdMs, isReview)
      for (const guest of backend.sessions) {
        if (guest.state.redisson.hasTimedOut(guest.awaitsReply)) guest.giveUp(true)
        else guest.notices.tick(now, holdMs, this.numbering)
      }
      if (isReview) for (const session of budget.excess(backend.sessions)) session.evict()
    }
    if (isReview) freeSpares()
    if (this.isOutgrown || !this.heir.isReady || configured.sessions.size > 0) return
    this.isOutgrown = true
    configured.reportChange()
    this.ports.timers.after(FAREWELL_MS, () => configured.close())
  }

  warn(text: string): void {
    if (!this.warned.has(text)) this.ports.log.warning(text)
    this.warned.add(text)
  }
}
