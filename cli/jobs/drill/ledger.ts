/**
 * The account of one key of a drill. Each write appends its own number and is sent once, so the key's value
 * tells what has become of it. Only an acknowledged write can be lost: one whose reply never came may have
 * been applied or not, and both are correct.
 */

/** The key's first value. If it is gone, so was the whole key. */
export const OPENING = 'drill'

/** A longer time between two acknowledgements is a pause. */
export const PAUSE_MS = 100

export interface Tally {
  readonly acknowledged: number
  readonly lost: number
  readonly doubled: number
  /** They got an error reply. */
  readonly refused: number
  readonly unanswered: number
  /** Those of `unanswered` that the key has. */
  readonly applied: number
  /** Acknowledged, and gone with their whole key while the servers were evicting. */
  readonly evicted: number
}

export interface Pause {
  /** From the first acknowledgement. */
  readonly atMs: number
  readonly ms: number
}

type Fate = 'acknowledged' | 'refused' | 'unanswered'

export class Ledger {
  readonly pauses: Pause[] = []
  acknowledged = 0
  longestGapMs = 0
  private readonly fates: Fate[] = []
  private firstMs = 0
  private lastMs = 0

  /** What the next write appends. */
  get entry(): string {
    return ` ${this.fates.length}`
  }

  note(fate: Fate, nowMs: number): void {
    this.fates.push(fate)
    if (fate !== 'acknowledged') return
    if (this.acknowledged++ === 0) this.firstMs = this.lastMs = nowMs
    const ms = Math.round(nowMs - this.lastMs)
    if (ms > PAUSE_MS) this.pauses.push({ atMs: Math.round(this.lastMs - this.firstMs), ms })
    this.longestGapMs = Math.max(this.longestGapMs, ms)
    this.lastMs = nowMs
  }

  /** @param hasEvicted whether a server has evicted any key since the drill began */
  tally(value: string, hasEvicted: boolean): Tally {
    const [opening, ...entries] = value.split(' ')
    const times = this.fates.map(() => 0)
    for (const entry of entries) times[Number(entry)]!++
    const evictedBelow = hasEvicted && opening !== OPENING ? Number(entries[0] ?? Infinity) : 0
    const count = (fate: Fate, holds = (_: number): boolean => true): number =>
      this.fates.filter((each, at) => each === fate && holds(at)).length
    return {
      acknowledged: this.acknowledged,
      lost: count('acknowledged', at => times[at] === 0 && at >= evictedBelow),
      doubled: times.filter(each => each > 1).length,
      refused: count('refused'),
      unanswered: count('unanswered'),
      applied: count('unanswered', at => times[at]! > 0),
      evicted: count('acknowledged', at => at < evictedBelow),
    }
  }
}
