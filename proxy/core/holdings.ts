/** What a client holds from its server that no request can set up on the next: an ID, cursors, a pause. */
import type { Notable } from './notable.ts'

const SCANS_MAX = 16
const LAST_STEP = '*2\r\n$1\r\n0\r\n'

export class Holdings {
  /** Which the next server is asked to keep; 0 if this one has named none. */
  clientId = 0
  private knowsId = false
  private pausedUntil = 0
  /** The keys of its latest unfinished iterations; null for that of SCAN. */
  private readonly scans = new Set<string | null>()
  private readonly now: () => number

  constructor(now: () => number) {
    this.now = now
  }

  /** It counts on a CLIENT PAUSE, which ends with its server. */
  get isPausing(): boolean {
    return this.now() < this.pausedUntil
  }

  /** Redis and Valkey take any cursor for their own, and number their clients alike. */
  get areMisreadByRedis(): boolean {
    return this.scans.size > 0 || (this.knowsId && this.clientId === 0)
  }

  /** A subcommand of CLIENT has succeeded. */
  noteClient(sub: string, argument: string): void {
    if (sub === 'ID') this.knowsId = true
    else if (sub === 'PAUSE') this.pausedUntil = Math.max(this.pausedUntil, this.now() + Number(argument))
    else if (sub === 'UNPAUSE') this.pausedUntil = 0
  }

  /** @param head the first bytes of its reply */
  noteScan({ name, words }: Notable, head: string): void {
    const { scans } = this
    const key = name === 'SCAN' ? null : words[1]!
    if (head.startsWith(LAST_STEP)) scans.delete(key)
    else if (scans.add(key).size > SCANS_MAX) scans.delete(scans.values().next().value!)
  }
}
