/**
 * The failovers that this server has seen, for INFO failovers. It only listens, and decides nothing. Every
 * server keeps its own account, so a failover is still known after the new primary has died too;
 * shared/health/failovers.ts joins the accounts.
 */
import type { Cause, Witness } from '../../shared/health/failovers.ts'

const KEPT = 32
/** The signs of one handover are at most this far apart. */
const SIGNS_MS = 2000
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
}

interface Account extends Omit<Outage, 'replid'> {
  /** The new primary, '' for this server; its replication ID names the failover. */
  readonly to: string
  readonly id: string
  readonly witness: Witness
  /** Unix ms. */
  readonly at: number
  until: number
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
  private heartbeatAt = -Infinity
  private reliefAt = -Infinity
  private plannedSince = -Infinity
  private plannedAt = -Infinity

  constructor(time: Time, history: { readonly id: string }) {
    this.time = time
    this.history = history
  }

  /** Of the leader of a sync set. */
  heartbeat(): void {
    this.heartbeatAt = this.time.steadyNow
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
    this.outage ??= {
      from,
      replid: this.history.id,
      cause: this.isPlanned ? 'handover' : hasEnded ? 'closed' : 'silent',
      since: Math.min(hasEnded ? now : heardAt, this.isPlanned ? this.plannedSince : now),
      isBound: !hasEnded && !hasHeartbeats,
    }
  }

  /** A primary that was replaced unasked knows neither when nor why. */
  demoted(): void {
    if (!this.isPlanned) return
    const cause = this.time.steadyNow - this.reliefAt < RELIEF_MS ? 'disk' : 'handover'
    this.outage = { from: '', replid: this.history.id, cause, since: this.plannedSince, isBound: false }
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
  }

  gotLease(): void {
    if (this.awaitsLease !== null) this.awaitsLease.until = this.time.steadyNow
    this.awaitsLease = null
  }

  private end(): Outage | null {
    const { outage } = this
    this.outage = this.awaitsLease = null
    this.plannedAt = this.reliefAt = -Infinity
    return outage
  }

  private add(outage: Outage, to: string, witness: Witness): Account {
    const { now, steadyNow } = this.time
    const account = { ...outage, to, id: this.history.id, witness, at: now, until: steadyNow }
    if (this.accounts.push(account) > KEPT) this.accounts.shift()
    return account
  }
}
