/**
 * FAILOVER: a planned change of roles without data loss. Writes are paused until a replica has everything;
 * then PSYNC ... FAILOVER tells it to take over, and this server becomes its replica. Every step can be
 * undone. What clients see of it depends on whether they are wound down first (`WindDown`).
 */

import type { Primary } from './primary.ts'
import type { PrimaryLink } from './primary-link.ts'
import type { ReplicaPeer } from './replica-peer.ts'
import type { WindDown } from './wind-down.ts'
import type { Wiring } from './wiring.ts'

/** With INFO's names. */
export type FailoverState = 'no-failover' | 'waiting-for-sync' | 'failover-in-progress'

/** The pause has no time limit of its own: it ends with the failover. */
const PAUSE_MS = 1e12

export class Failover {
  state: FailoverState
  private readonly wiring: Wiring
  private readonly primary: Primary
  private readonly link: PrimaryLink
  private readonly windDown: WindDown
  /** Makes this server a replica of a host and port. */
  private readonly stepDown: (host: string, port: number) => void
  /** Makes this server a primary again. */
  private readonly stepUp: () => void
  /** The replica that must take over; null for the first one that is ready. */
  private target: { host: string; port: number } | null
  private force: boolean
  private deadline: number
  /** Whether the replicas were asked for their offsets since writes are paused. */
  private asked: boolean

  constructor(
    wiring: Wiring,
    primary: Primary,
    link: PrimaryLink,
    windDown: WindDown,
    stepDown: (host: string, port: number) => void,
    stepUp: () => void,
  ) {
    this.state = 'no-failover'
    this.wiring = wiring
    this.primary = primary
    this.link = link
    this.windDown = windDown
    this.stepDown = stepDown
    this.stepUp = stepUp
    this.target = null
    this.force = false
    this.asked = false
    this.deadline = Number.POSITIVE_INFINITY
  }

  get running(): boolean {
    return this.state !== 'no-failover'
  }

  /** The replica that announced this address, or undefined. */
  find(host: string, port: number): ReplicaPeer | undefined {
    return [...this.primary.peers].find(peer => peer.ip === host && peer.port === port)
  }

  /** `timeout` in ms, 0 for none. */
  begin(target: { host: string; port: number } | null, timeout: number, force: boolean): void {
    const { wiring } = this
    this.state = 'waiting-for-sync'
    this.target = target
    wiring.server.logger.notice(`FAILOVER requested to ${this.targetName}.`)
    this.force = force
    this.deadline = timeout > 0 ? wiring.now() + timeout : Number.POSITIVE_INFINITY
    wiring.server.pauses.begin('failover', PAUSE_MS, false)
    this.asked = false
    wiring.wake()
    if (timeout > 0) wiring.world.later(timeout)
  }

  /** FAILOVER ABORT. */
  abort(): void {
    this.undo('Failover manually aborted')
  }

  private get targetName(): string {
    return this.target === null ? 'any replica' : `${this.target.host}:${this.target.port}`
  }

  /** Called at the end of a turn. */
  work(): void {
    if (this.state === 'no-failover' || this.windDown.awaitsConsumers) return
    if (!this.asked) this.primary.requestAcks()
    this.asked = true
    const { wiring } = this
    wiring.failovers.planned()
    const late = wiring.now() >= this.deadline
    if (this.state === 'failover-in-progress') {
      if (late && !this.force) this.undo('Failover target did not answer in time')
      return
    }
    const ready = this.ready()
    if (ready !== undefined) {
      this.target = { host: ready.ip, port: ready.port }
      wiring.server.logger.notice(`Failover target ${this.targetName} is synced, failing over.`)
      this.handOver(this.target)
    } else if (late && this.force && this.target !== null) {
      wiring.server.logger.notice(`FAILOVER to ${this.targetName} time out exceeded, failing over.`)
      this.handOver(this.target)
    } else if (late) this.undo('Replica never caught up before timeout')
  }

  private ready(): ReplicaPeer | undefined {
    const { confirmation, replicationLog } = this.wiring.server
    const { end } = replicationLog
    if (confirmation.commit.waiting > 0) return undefined
    const { target } = this
    return [...this.primary.peers].find(peer => {
      if (peer.state !== 'online' || peer.isReader || peer.ackOffset < end) return false
      if (!this.maySucceed(peer, target !== null)) return false
      return target === null || (peer.ip === target.host && peer.port === target.port)
    })
  }

  /** No record can list Redis or Valkey, so naming one is the only way back to them. */
  maySucceed(peer: ReplicaPeer, isNamed: boolean): boolean {
    const { consensus } = this.wiring
    return (isNamed && !peer.knowsQuorum && !consensus.governs) || consensus.maySucceed(peer)
  }

  private handOver({ host, port }: { host: string; port: number }): void {
    this.state = 'failover-in-progress'
    if (this.wiring.consensus.governs) return this.wiring.consensus.transferLeadership({ host, port })
    this.link.failover = true
    this.stepDown(host, port)
  }

  /** The target has replied to PSYNC ... FAILOVER. */
  answered(taken: boolean): void {
    if (this.state !== 'failover-in-progress') return
    if (taken) this.end()
    else this.undo('Failover target rejected psync request')
  }

  cancel(reason: string): void {
    if (this.running) this.undo(reason)
  }

  /** Another server was elected. */
  superseded(): void {
    if (this.running) this.end()
  }

  private undo(reason: string): void {
    this.wiring.server.logger.notice(`FAILOVER to ${this.targetName} aborted: ${reason}`)
    const inProgress = this.state === 'failover-in-progress'
    this.end()
    this.windDown.end()
    if (inProgress && this.wiring.consensus.governs) this.wiring.consensus.stand()
    else if (inProgress) this.stepUp()
  }

  private end(): void {
    this.link.failover = false
    this.state = 'no-failover'
    this.target = null
    this.deadline = Number.POSITIVE_INFINITY
    this.wiring.server.pauses.end('failover')
    this.wiring.wake()
  }
}
