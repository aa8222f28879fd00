/** The keys that have changed at the source, and are still to be copied. */

import { detached } from '../../core/connect/values.ts'
import { nowMs } from '../../core/io/ports.ts'

/** For a key whose database is not known. */
export const ANY_DB = -1

export const BYTES_MAX: number = 32 * 1024 * 1024
export const ENTRY_BYTES = 64

export class Changes {
  /** Something has changed that only a comparison of all keys finds. */
  needsSweep = false
  wasFlushed = false
  needsDefinitions = false
  /** Whether the feed tells of all writes, with their sizes. */
  areComplete = false
  /** The least that clients have written. */
  writtenBytes = 0
  lastWriteMs: number = nowMs()
  /** Why no more changes arrive. */
  failure: unknown = null
  /** The replies to `askForEcho`; each follows all earlier notifications of its shard. */
  echoes = 0
  size = 0
  private bytes = 0
  private readonly byDb = new Map<number, Set<string>>()

  get isCrowded(): boolean {
    return this.bytes > BYTES_MAX / 2
  }

  noteWrite(bytes: number): void {
    this.writtenBytes += bytes
    this.lastWriteMs = nowMs()
  }

  add(db: number, key: string): void {
    if (this.byDb.get(db)?.has(key)) return
    if (this.bytes > BYTES_MAX) this.needsSweep = true
    else {
      this.byDb.getOrInsertComputed(db, () => new Set()).add(detached(key))
      this.count(key, 1)
    }
  }

  /** The oldest of a database; those take turns. A key that changes from now on is added again. */
  take(most: number): [db: number, keys: string[]] | null {
    for (const [db, waiting] of this.byDb) {
      const keys = waiting.values().take(most).toArray()
      for (const key of keys) {
        waiting.delete(key)
        this.count(key, -1)
      }
      this.byDb.delete(db)
      if (waiting.size > 0) this.byDb.set(db, waiting)
      return [db, keys]
    }
    return null
  }

  private count(key: string, sign: number): void {
    this.size += sign
    this.bytes += sign * (key.length + ENTRY_BYTES)
  }
}
