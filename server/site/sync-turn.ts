/**
 * A full sync may have to remove a server's keys from memory first. If all servers of a standby did that at
 * once, none could be promoted quickly, so they take turns. Each claims the turn in its greetings, and the
 * lowest ID gets it. Safety does not depend on this, because the old data stays in the files.
 */
import type { Greeting } from './core/facts.ts'

/** After this time the others have answered our claim, so we know of theirs. */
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
