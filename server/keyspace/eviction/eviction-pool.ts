/** The best candidates for eviction among the keys that were sampled so far. Their memory is reused. */
import { copyBytes, sameBytes } from '../../../shared/bytes/copy.ts'
import { viewedBuffer } from '../../../shared/bytes/view.ts'

const SIZE = 16
/** A longer key gets memory of its own, until its place is used again. */
const KEY_BYTES = 256

export class Candidate {
  score = 0
  db = 0
  /** The key is `key[0, length)`. */
  key: Uint8Array = NO_KEY
  length = 0

  set(score: number, db: number, buf: Uint8Array, off: number, len: number): void {
    const size = Math.max(len, KEY_BYTES)
    if (this.key.length !== size) this.key = viewedBuffer(size)
    copyBytes(buf, off, this.key, 0, len)
    this.score = score
    this.db = db
    this.length = len
  }
}

const NO_KEY: Uint8Array = viewedBuffer(0)

export class EvictionPool {
  /** The first `count` are in use, ascending by score. */
  private readonly places: Candidate[] = Array.from({ length: SIZE }, () => new Candidate())
  private count = 0

  clear(): void {
    this.count = 0
  }

  /** Whether there is room, or this score beats the worst one. */
  wants(score: number): boolean {
    return this.count < SIZE || this.places[0]!.score < score
  }

  /** Adds the key `buf[off, off + len)`, whose score is wanted, unless it is in the pool. */
  add(score: number, db: number, buf: Uint8Array, off: number, len: number): void {
    const { places, count } = this
    let worse = 0
    for (let i = 0; i < count; i++) {
      const held = places[i]!
      if (held.length === len && held.db === db && sameBytes(held.key, 0, buf, off, len)) return
      if (held.score < score) worse = i + 1
    }
    const isFull = count === SIZE
    const free = places[isFull ? 0 : this.count++]!
    if (isFull) for (let i = 1; i < worse; i++) places[i - 1] = places[i]!
    else for (let i = count; i > worse; i--) places[i] = places[i - 1]!
    places[isFull ? worse - 1 : worse] = free
    free.set(score, db, buf, off, len)
  }

  /** Removes the best candidate, which is valid until the next `add`; null if there is none. */
  take(): Candidate | null {
    return this.count === 0 ? null : this.places[--this.count]!
  }
}
