/*
 * What the journals of acknowledged writes prove. Every write appends a value of its own to one list, so the
 * list of the primary shows which writes were lost and which ran twice.
 */

export const listKey = 'writes'

/** An acknowledged write. Times are those of clock.ts. */
export interface Write {
  /** Unique: the writer's name, a colon and a number. */
  value: string
  sent: number
  acknowledged: number
  /** The address of the server that acknowledged it. */
  server: string
}

/** Consecutive writes that one server acknowledged, without a refusal between them. */
export interface Span {
  server: string
  /** The server was writable no later than this. */
  firstAcknowledged: number
  /** It was still writable at this time or later. A reply that is merely late proves nothing. */
  lastSent: number
}

/** For how many ms two servers were provably writable at once; at least 1 for any overlap. */
export function timeWithTwoPrimaries(spans: readonly Span[]): number {
  let sum = 0
  for (const [at, a] of spans.entries()) {
    for (const b of spans.slice(at + 1)) {
      if (a.server === b.server) continue
      if (a.lastSent <= b.firstAcknowledged || b.lastSent <= a.firstAcknowledged) continue
      sum += Math.max(
        1,
        Math.min(a.lastSent, b.lastSent) - Math.max(a.firstAcknowledged, b.firstAcknowledged),
      )
    }
  }
  return sum
}

/** The longest time after `since` in which none of the writes was acknowledged, up to the last of them. */
export function longestPause(writes: readonly Write[], since: number): number {
  const times = writes.map(write => write.acknowledged).filter(time => time > since)
  times.sort((a, b) => a - b)
  return times.reduce((longest, time, at) => Math.max(longest, time - (times[at - 1] ?? since)), 0)
}

/** The elements of the list from an index to its end. */
export type ReadList = (from: number) => Promise<string[]>

/** Compares acknowledged writes with the list, again and again, and reports each finding once. */
export class Audit {
  /** The writes that were in the list at the last check. */
  private kept: Write[] = []
  private list: string[] = []
  private values = new Set<string>()
  private readonly repeated = new Set<string>()

  /** @param writes acknowledged since the last check, and before the list is read */
  async check(writes: readonly Write[], read: ReadList): Promise<{ lost: Write[]; duplicated: number }> {
    // The list only grows, so if its last known element is in place, only the rest needs to be read.
    const [last, ...rest] = this.list.length === 0 ? [] : await read(this.list.length - 1)
    let [added, due] = [rest, writes]
    if (last === undefined || last !== this.list.at(-1)) {
      added = await read(0)
      due = [...this.kept, ...writes]
      this.kept = []
      this.list = []
      this.values = new Set()
    }
    const repeatedBefore = this.repeated.size
    for (const value of added) {
      if (this.values.has(value)) this.repeated.add(value)
      this.values.add(value)
      this.list.push(value)
    }
    const lost: Write[] = []
    for (const write of due) (this.values.has(write.value) ? this.kept : lost).push(write)
    return { lost, duplicated: this.repeated.size - repeatedBefore }
  }
}
