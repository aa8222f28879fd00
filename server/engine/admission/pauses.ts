/**
 * Reasons to pause requests: CLIENT PAUSE, a failover, the switch to shards, the end of the process. As in
 * Redis, each reason ends only its own pause, so a tool that pauses writes around a failover finds them still
 * paused afterwards.
 */
import type { Client } from '../../../shared/client/client.ts'
import type { CommandEntry } from '../../../shared/command/entry.ts'

type PauseReason = 'client' | 'failover' | 'growth' | 'shutdown'

/** While a pause lasts, the keyspace must not change: keys do not expire. */
interface Pausable {
  paused: boolean
  readonly steadyNow: number
}

interface Pause {
  /** By `steadyNow`. */
  readonly since: number
  readonly until: number
  readonly all: boolean
  /** A sentinel has asked for it, because it is about to replace this server. */
  readonly isOfSentinel: boolean
  /** It has no effect yet. */
  deferred: boolean
}

export class Pauses {
  /**
   * The pauses combined: when the last one ends (by `steadyNow`, 0 for none), and whether any covers all
   * commands.
   */
  until = 0
  all = false
  /** Called on every change; set by the gates. */
  changed: () => void = () => {}
  /**
   * Whether a request with these demands must wait for a handover, paused or not; set by replication. Every
   * request is asked about on a replica, and while `deferring`.
   */
  postpones: (client: Client, entry: CommandEntry, flags: number) => boolean = () => false
  /** True between `defer` and `enforce`. */
  deferring = false
  /** The server itself must add nothing to the log, although requests are not paused. */
  frozen = false
  private keepsKeys = false
  private readonly state: Pausable
  private readonly running = new Map<PauseReason, Pause>()

  constructor(state: Pausable) {
    this.state = state
  }

  /**
   * Pauses for `ms`, or longer if a pause for this reason does. One that covers all commands stays so.
   */
  begin(reason: PauseReason, ms: number, all: boolean, isOfSentinel = false): void {
    const before = this.running.get(reason)
    this.running.set(reason, {
      since: before?.since ?? this.state.steadyNow,
      until: Math.max(this.state.steadyNow + ms, before?.until ?? 0),
      all: all || before?.all === true,
      isOfSentinel: isOfSentinel || before?.isOfSentinel === true,
      deferred: false,
    })
    this.sum()
  }

  /** The pauses that began at this very moment take effect only with `enforce`. */
  defer(): void {
    this.deferring = true
    for (const pause of this.running.values()) pause.deferred = pause.since === this.state.steadyNow
    this.sum()
  }

  enforce(): void {
    this.deferring = false
    for (const pause of this.running.values()) pause.deferred = false
    this.sum()
  }

  end(reason: PauseReason): void {
    if (this.running.delete(reason)) this.sum()
  }

  freeze(frozen: boolean): void {
    if (frozen === this.frozen) return
    this.frozen = frozen
    this.sum()
  }

  /** While so, no key expires or is evicted, as in a pause. */
  keepKeys(keeps: boolean): void {
    if (keeps === this.keepsKeys) return
    this.keepsKeys = keeps
    this.sum()
  }

  has(reason: PauseReason): boolean {
    return this.running.has(reason)
  }

  /** While one is deferred, requests run, so their changes must get into the log. */
  private inForce(reason: PauseReason): Pause | undefined {
    const pause = this.running.get(reason)
    return pause?.deferred ? undefined : pause
  }

  /** Whether other servers are catching up with the end of the log, so that nothing may be added to it. */
  get holdsOffset(): boolean {
    return this.inForce('failover') !== undefined || this.inForce('shutdown') !== undefined
  }

  /** Whether changes of users, settings and scripts wait too, since they might be lost with this primary. */
  get holdsSettings(): boolean {
    return this.holdsOffset || this.has('growth') || this.inForce('client')?.isOfSentinel === true
  }

  /** How long the pauses still last. */
  get leftMs(): number {
    return Math.max(0, this.until - this.state.steadyNow)
  }

  /** Ends the pauses if their time is up. */
  check(): void {
    if (this.until === 0 || this.leftMs > 0) return
    for (const [reason, { deferred }] of this.running) if (!deferred) this.running.delete(reason)
    this.sum()
  }

  private sum(): void {
    const pauses = [...this.running.values()].filter(({ deferred }) => !deferred)
    this.until = Math.max(0, ...pauses.map(({ until }) => until))
    this.all = pauses.some(({ all }) => all)
    this.state.paused = this.until > 0 || this.frozen || this.keepsKeys
    this.changed()
  }
}
