/** Whether a primary has fewer replicas than lately, so that one may come back and ask for old log. */
import type { ReplicaPeer } from './replica-peer.ts'

const AWAITED_MS = 600_000
/** A new primary does not know how many replicas there were. */
const USUAL_REPLICAS = 2

export class RollCall {
  private expected = USUAL_REPLICAS
  private missingSince: number | null = null

  /** A few times a second. `peers` is null on a server that does not serve as a primary. */
  isAnyMissing(peers: Iterable<ReplicaPeer> | null, now: number): boolean {
    const present = peers === null ? USUAL_REPLICAS : [...peers].filter(peer => peer.isCurrent).length
    this.missingSince ??= now
    if (peers !== null && present < this.expected && now - this.missingSince < AWAITED_MS) return true
    this.expected = present
    this.missingSince = null
    return false
  }
}
