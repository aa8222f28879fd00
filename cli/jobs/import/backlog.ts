/**
 * The changed keys that wait until the source can spare them. A key is read whole after any change, so a
 * queue would be read again for each job. Instead, each byte that clients write allows a few to be read.
 */
import { BYTES_MAX, ENTRY_BYTES } from './changes.ts'

export const READ_PER_WRITTEN = 10
const FIRST_CREDIT_BYTES = 64 * 1024
export const QUIET_MS = 5000

interface Waiting {
  readonly db: number
  readonly key: string
  readonly sinceMs: number
  bytes: number
}

export class Backlog {
  private readonly waiting = new Map<string, Waiting>()
  private nameBytes = 0
  /** How many bytes may be read; negative after an estimate that was too low. */
  private credit = FIRST_CREDIT_BYTES
  /** After this time without a write, all keys are read. Each pause that was not the last doubles it. */
  private quietMs = QUIET_MS
  private excusedAfterMs: number | null = null

  get size(): number {
    return this.waiting.size
  }

  /** A key that does not fit is left to the last comparison. */
  add(db: number, key: string, bytes: number, nowMs: number): void {
    const known = this.waiting.get(`${db} ${key}`)
    if (known !== undefined) known.bytes = bytes
    else if (this.nameBytes < BYTES_MAX) {
      this.waiting.set(`${db} ${key}`, { db, key, bytes, sinceMs: nowMs })
      this.nameBytes += 2 * (key.length + ENTRY_BYTES)
    }
  }

  delete(db: number, key: string): void {
    if (this.waiting.delete(`${db} ${key}`)) this.nameBytes -= 2 * (key.length + ENTRY_BYTES)
  }

  earn(writtenBytes: number): void {
    this.credit += READ_PER_WRITTEN * writtenBytes
  }

  /** For what has been read beyond the estimates. */
  charge(bytes: number): void {
    this.credit -= Math.max(0, bytes)
  }

  /** What nothing has needed is not saved up for a burst. */
  fade(): void {
    if (this.size === 0) this.credit = Math.min(this.credit, Math.max(FIRST_CREDIT_BYTES, this.credit / 2))
  }

  /** Those that may be read now. The longest wait for each byte comes first, so no size shuts out another. */
  take(nowMs: number, lastWriteMs: number): Waiting[] {
    if ((this.excusedAfterMs ?? lastWriteMs) !== lastWriteMs) {
      this.quietMs *= 2
      this.excusedAfterMs = null
    }
    const isQuiet = nowMs - lastWriteMs >= this.quietMs
    const urgency = ({ sinceMs, bytes }: Waiting): number => (1 + nowMs - sinceMs) / (1 + bytes)
    const taken: Waiting[] = []
    for (const each of [...this.waiting.values()].sort((a, b) => urgency(b) - urgency(a))) {
      if (each.bytes <= this.credit) this.credit -= each.bytes
      else if (isQuiet) this.excusedAfterMs = lastWriteMs
      else break
      this.delete(each.db, each.key)
      taken.push(each)
    }
    return taken
  }
}
