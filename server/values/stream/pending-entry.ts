/**
 * A pending entry of a group, read from where it lies:
 *
 *   0 ID | 4 delivered (ms, a double) | 6 deliveries (64 bits) | 8 the consumer | 9 whether it is released
 *
 * A released entry (XNACK) has no consumer, and in place of the time its rank in the group's queue of them.
 */
import { StreamId } from './stream-id.ts'

export const P_TIME = 4
export const P_COUNT = 6
export const P_CONSUMER = 8
export const P_RELEASED = 9
export const PENDING_BYTES = 40

export class PendingEntry {
  readonly id: StreamId
  /** Time of the last delivery, ms since 1970 (0 when it is released), and number of deliveries. */
  deliveredAt: number
  deliveries: bigint

  constructor() {
    this.id = new StreamId()
    this.deliveredAt = 0
    this.deliveries = 0n
  }

  /** Reads the entry at `words[w]`; `doubles` is the same memory. */
  load(words: Int32Array, doubles: Float64Array, w: number): void {
    this.id.load(words, w)
    this.deliveredAt = words[w + P_RELEASED] === 0 ? doubles[(w + P_TIME) >>> 1]! : 0
    this.deliveries = readInt64(words, w + P_COUNT)
  }
}

export function readInt64(words: Int32Array, w: number): bigint {
  return (BigInt(words[w + 1]!) << 32n) | BigInt(words[w]! >>> 0)
}

export function writeInt64(words: Int32Array, w: number, n: bigint): void {
  words[w] = Number(BigInt.asIntN(32, n))
  words[w + 1] = Number(BigInt.asIntN(32, n >> 32n))
}
