/**
 * Tells this server's SCAN cursors from all others. A position means something only under the hash seed of
 * one process, so clients get it added to a random origin. That alone would be a weak mark, because a cursor
 * should fit 31 bits. So a bitmap also notes the positions that were given out. It never forgets one.
 */
import type { Random } from '../../../shared/ports/random.ts'

/** Above the cursors of Redis and Valkey, and with room for a table of 500 million. */
const ORIGIN_MIN = 2 ** 28
const ORIGIN_MAX = 2 ** 31 - 2 ** 26
/** A prime, so that the positions of a larger table spread over all of them. */
const BITS = 4_194_301

export class GivenCursors {
  private readonly random: Random
  private origin = 0
  private highest = 0
  private bitmap = new Uint8Array(0)

  constructor(random: Random) {
    this.random = random
  }

  /** The cursor for a position above 0. */
  give(position: number): number {
    if (this.origin === 0) {
      this.origin = ORIGIN_MIN + this.random.below(ORIGIN_MAX - ORIGIN_MIN)
      this.bitmap = new Uint8Array(Math.ceil(BITS / 8))
    }
    const bit = position % BITS
    this.bitmap[bit >> 3]! |= 1 << (bit & 7)
    this.highest = Math.max(this.highest, position)
    return this.origin + position
  }

  /** 0 if this server has not given that cursor. */
  positionOf(cursor: number): number {
    const position = cursor - this.origin
    if (position <= 0 || position > this.highest) return 0
    const bit = position % BITS
    return (this.bitmap[bit >> 3]! & (1 << (bit & 7))) === 0 ? 0 : position
  }
}
