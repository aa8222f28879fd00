/**
 * The time that this server has spent on long commands. It has heard nobody meanwhile, so that time does not
 * count as the silence of a client or a peer. Time in which it was frozen does: it may have been replaced.
 */

/** One signal of a busy peer excuses so much of its silence, ms. */
export const SIGNAL_MS = 500
const SPELLS_MAX = 64

/** All times are by `steadyNow`. */
export class BusyTime {
  /** How much of the time between the last two ticks this server, or any peer, was busy. */
  heldUpMs = 0
  /** When a peer has last said that it is busy. */
  signalledAt: number = Number.NEGATIVE_INFINITY
  /** Since the start, as the watchdog has counted it. */
  readonly totalMs: () => number
  private readonly spells: { readonly from: number; readonly ms: number }[] = []
  private tickedAt = 0
  private countedMs = 0

  constructor(totalMs: () => number = () => 0) {
    this.totalMs = totalMs
  }

  tick(now: number): void {
    const ms = this.totalMs() - this.countedMs
    if (ms > 0 && this.spells.push({ from: this.tickedAt, ms }) > SPELLS_MAX) this.spells.shift()
    this.heldUpMs = this.tickedAt - this.signalledAt < SIGNAL_MS ? now - this.tickedAt : ms
    this.countedMs += ms
    this.tickedAt = now
  }

  /**
   * Whether this server has listened for more than `limitMs` between the two times. Only the two longest
   * spells are left out: what arrives during one is read before a third begins. Otherwise a primary that is
   * cut off and always busy would not miss its replicas.
   */
  exceeds(limitMs: number, since: number, now: number): boolean {
    if (now - since <= limitMs) return false
    // The requests that have waited for a long command run before the next tick.
    let longestMs = overlapMs(this.tickedAt, this.totalMs() - this.countedMs, since, now)
    let secondMs = 0
    for (const spell of this.spells) {
      const ms = overlapMs(spell.from, spell.ms, since, now)
      secondMs = Math.max(secondMs, Math.min(longestMs, ms))
      longestMs = Math.max(longestMs, ms)
    }
    return now - since - longestMs - secondMs > limitMs
  }
}

function overlapMs(from: number, ms: number, since: number, now: number): number {
  return Math.max(0, Math.min(now, from + ms) - Math.max(since, from))
}
