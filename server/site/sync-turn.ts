/**
 * The servers of a standby take turns at full syncs for which their keys must leave the memory, so that the
 * others can be promoted at once. Each claims the turn in its greetings, and the lowest ID gets it. No data
 * depends on this, because the files keep it.
 */
import type { Greeting } from './core/facts.ts'

/** By then the others have answered the greeting with our claim. */
const ANSWERED_MS = 200
/** A server that never finishes must not keep the others from following. */
const WAIT_MS_MAX = 10 * 60_000

export class SyncTurn {
  /** Monotonic ms. */
  private claimedAt: number | null = null

  get isClaimed(): boolean {
    return this.claimedAt !== null
  }

  review(claims: boolean, now: number): void {
    this.claimedAt = claims ? (this.claimedAt ?? now) : null
  }

  /** @param peers the other servers of our site that are up */
  isOurs(id: string, peers: readonly Greeting[], now: number): boolean {
    const waitedMs = now - (this.claimedAt ?? now)
    const goesFirst = ({ claimsTurn, from, isLoading }: Greeting): boolean =>
      claimsTurn === true && (isLoading || from.id < id)
    return waitedMs > WAIT_MS_MAX || (waitedMs >= ANSWERED_MS && !peers.some(goesFirst))
  }
}
