/**
 * The failovers that this server has seen, for INFO failovers. It only listens, and decides nothing. Every
 * server keeps its own account, so a failover is still known after the new primary has died too;
 * shared/health/failovers.ts joins the accounts.
 *
 * An outage does not end with the first sign of life: a primary that thaws is often heard, or even confirms a
 * write, just before it is replaced.
 */
import type { Cause, Witness } from '../../shared/health/failovers.ts'

const KEPT = 32
/** The signs of one handover or outage are at most this far apart. */
const SIGNS_MS = 2000
/** Signs of service are never this far apart while writes succeed and this server runs. */
const GAP_MS = 1100
/** Clients that have written this shortly before an outage are taken to be waiting for its end. */
const BUSY_MS = 500
/** They are back within this time, unless they have had nothing to write. */
const RETURN_MS = 5000
/** A handover follows the decision to leave a disk within this time. */
const RELIEF_MS = 10_000

interface Outage {
  /** The old primary, '' for this server; and its replication ID. */
  readonly from: string
  readonly replid: string
  readonly cause: Cause
  readonly since: number
  /** The primary was last heard at `since`, and may have been merely idle for a while. */
  readonly isBound: boolean
  /** This server has only just joined, and the outage may have begun before. */
  readonly isPartial: boolean
}

interface Account extends Omit<Outage, 'replid'> {
  /** The new primary, '' for this server; its replication ID names the failover. */
  readonly to: string
  readonly id: string
  readonly witness: Witness
  /** Unix ms. */
  readonly at: number
  until: number
  /** How much later its clients wrote again, if they were busy before. */
  lateMs?: number
}

interface Time {
  readonly now: number
  readonly steadyNow: number
}

export class FailoverLog {
  /** The oldest first. */
  readonly accounts: Account[] = []
  private readonly time: Time
  private readonly history: { readonly id: string }
  private outage: Outage | null = null
  private awaitsLease: Account | null = null
  private awaitsWrite: Account | null = null
  private changes = 0
  private changedAt = -Infinity
  private heartbeatAt = -Infinity
  private servedAt = -Infinity
  /** The last gap between signs of service. */
  private stoppedAt = -Infinity
  private resumedAt = -Infinity
  private reliefAt = -Infinity
  private plannedSince = -Infinity
  private plannedAt = -Infinity

  constructor(time: Time, history: { readonly id: string }) {
    this.time = time
    this.history = history
  }

  /** Of the leader of a sync set, which has waited so long for a write to be confirmed. */
  heartbeat(stalledMs: number): void {
    this.heartbeatAt = this.time.steadyNow
    if (stalledMs < GAP_MS) this.serves()
  }

  /** A sign that writes succeed. Without a sync set, a replica knows only that it runs itself. */
  serves(): void {
    const now = this.time.steadyNow
    if (now - this.servedAt > GAP_MS) {
      this.stoppedAt = this.stoppedSince
      this.resumedAt = now
    }
    this.servedAt = now
  }

  /** Takes the server's count of changes, before each `serves` of a tick and before a promotion. */
  count(changes: number): void {
    if (changes === this.changes) return
    const account = this.awaitsWrite
    if (account && this.servedAt - account.until < RETURN_MS) account.lateMs = this.servedAt - account.until
    this.changes = changes
    this.changedAt = this.time.steadyNow
    this.awaitsWrite = null
  }

  /** Now, if nothing speaks of an outage; -Infinity if its beginning is unknown. */
  private get stoppedSince(): number {
    const now = this.time.steadyNow
    if (this.servedAt - this.resumedAt < SIGNS_MS) return this.stoppedAt
    return now - this.servedAt > GAP_MS ? this.servedAt : now
  }

  /** This primary is about to hand over because of its disk. */
  leavesDisk(): void {
    this.reliefAt = this.time.steadyNow
  }

  /** A handover from or to this server is under way. */
  planned(): void {
    if (!this.isPlanned) this.plannedSince = this.time.steadyNow
    this.plannedAt = this.time.steadyNow
  }

  private get isPlanned(): boolean {
    return this.time.steadyNow - this.plannedAt < SIGNS_MS
  }

  /** A link that worked has ended; by the other side if `isClosed`. */
  linkLost(from: string, lastIo: number, isClosed: boolean): void {
    const now = this.time.steadyNow
    const hasHeartbeats = this.heartbeatAt > lastIo - SIGNS_MS
    const heardAt = Math.max(lastIo, this.heartbeatAt)
    const hasEnded = isClosed && !(hasHeartbeats && now - heardAt > SIGNS_MS)
    const cause = this.isPlanned ? 'handover' : hasEnded ? 'closed' : 'silent'
    const since = Math.min(hasEnded ? now : heardAt, this.isPlanned ? this.plannedSince : now)
    this.outage ??= this.outageOf(from, cause, since, !hasEnded && !hasHeartbeats)
  }

  /** A primary that was replaced unasked knows neither when nor why. */
  demoted(): void {
    if (!this.isPlanned) return
    const cause = this.time.steadyNow - this.reliefAt < RELIEF_MS ? 'disk' : 'handover'
    this.outage = this.outageOf('', cause, this.plannedSince, false)
  }

  private outageOf(from: string, cause: Cause, since: number, isBound: boolean): Outage {
    const isPartial = this.stoppedSince === -Infinity
    if (!isPartial) since = Math.min(since, this.stoppedSince)
    return { from, replid: this.history.id, cause, since, isBound, isPartial }
  }

  /** After a full sync, `to` may be a stranger to the old primary. */
  linked(to: string, hasContinued: boolean): void {
    const outage = this.end()
    if (outage === null || !hasContinued || outage.from === to || outage.replid === this.history.id) return
    this.add(outage, to, outage.from === '' ? 'old' : 'replica')
  }

  promoted(needsLease: boolean): void {
    const outage = this.end()
    if (outage === null || outage.from === '') return
    const account = this.add(outage, '', 'new')
    if (needsLease) this.awaitsLease = account
    if (outage.since - this.changedAt < BUSY_MS) this.awaitsWrite = account
  }

  gotLease(): void {
    if (this.awaitsLease !== null) this.awaitsLease.until = this.time.steadyNow
    this.awaitsLease = null
  }

  private end(): Outage | null {
    const { outage } = this
    this.outage = this.awaitsLease = this.awaitsWrite = null
    this.plannedAt = this.reliefAt = -Infinity
    return outage
  }

  private add(outage: Outage, to: string, witness: Witness): Account {
    const { now, steadyNow } = this.time
    const account = { ...outage, to, id: this.history.id, witness, at: now, until: steadyNow }
    this.servedAt = steadyNow
    this.resumedAt = -Infinity
    if (this.accounts.push(account) > KEPT) this.accounts.shift()
    return account
  }
}
