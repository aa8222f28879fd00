/** A member of a check, as the primary sees it in the current round. */
import type { Sums } from '../digest/tally.ts'
import { nameOf } from '../peers/address.ts'
import type { ReplicaPeer } from '../replication/replica-peer.ts'
import { OTHER_SNAPSHOT, type Report } from './messages.ts'
import { standbysOf } from './orders.ts'
import type { VerifyParts } from './parts.ts'

/** A replica acknowledges every second. */
const SILENCE_MS = 10_000
const LINK_LOST = 'it has lost its link to the primary'
const SYNCING = 'it is in a full sync'

export class Seat {
  /** Null for the primary itself. */
  readonly peer: ReplicaPeer | null
  readonly address: string
  runId = ''
  sums: Sums | null = null
  /** Why it has none. */
  reason: string | null = null
  private readonly parts: VerifyParts
  private hasBegun = false
  /** Its last sign of progress, and when that was new. */
  private sign = -1
  private signAt = 0

  constructor(parts: VerifyParts, peer: ReplicaPeer | null) {
    this.parts = parts
    this.peer = peer
    // A standby's server has no port as a replica.
    const listed = peer?.isStandby && standbysOf(parts).find(({ id }) => id === peer.memberId)
    this.address = listed ? nameOf(listed) : (peer?.name ?? '')
  }

  /** Only a new link brings a full sync, so this also says that its data has not been replaced. */
  get isLinked(): boolean {
    return this.peer === null || this.parts.replication.primary.peers.has(this.peer)
  }

  get isDisturbed(): boolean {
    return this.reason === LINK_LOST || this.reason === SYNCING || this.reason === OTHER_SNAPSHOT
  }

  /** A round begins. A member that has dropped out for good is not waited for again. */
  expect(): void {
    if (this.isDisturbed) this.reason = null
    this.sums = null
    this.hasBegun = false
    this.sign = -1
  }

  hear({ runId, sums, refusal }: Report): void {
    if (this.reason !== null) return
    this.hasBegun = true
    this.runId = runId
    this.sums = sums
    this.reason = refusal
  }

  /** Gives it a reason if its sums will not come. `offset` is the end of the order. */
  isAwaited(offset: number): boolean {
    if (this.sums === null && this.peer !== null) this.reason ??= this.obstacle(this.peer, offset)
    return this.sums === null && this.reason === null
  }

  private obstacle(peer: ReplicaPeer, offset: number): string | null {
    if (!this.isLinked) return LINK_LOST
    if (peer.state !== 'online') return SYNCING
    // Its first report would have come before that acknowledgement.
    if (!this.hasBegun && peer.ackOffset >= offset) return 'its release cannot compare data'
    const now = this.parts.now() - this.parts.server.busyTime.totalMs()
    const sign = this.hasBegun ? peer.ackAt : peer.ackOffset
    if (sign !== this.sign) this.signAt = now
    this.sign = sign
    return now - this.signAt > SILENCE_MS ? 'it does not answer the primary' : null
  }
}
