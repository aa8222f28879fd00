/**
 * A sample of the keys that clients read, by which replicas learn what is hot (`peers/read-hints.ts`).
 *
 * The work is paid from a credit that grows with time. While there is some, every read is looked at, so a
 * quiet server misses nothing. Without it one in about 32 is, which finds the hottest keys first. A key is
 * noted again only when its access clock has changed.
 *
 * An entry has the database (4 bytes), the LFU counter or 0 (1), the key's length (2), and the key.
 */
import { ByteQueue } from '../../../shared/bytes/byte-queue.ts'
import { copyBytes } from '../../../shared/bytes/copy.ts'
import { copyOf } from '../../../shared/bytes/text.ts'
import { CLOCK_MASK, type Records } from '../records.ts'

export const HEAD_BYTES = 7
export const SAMPLE_BYTES_MAX: number = 512 * 1024
const KEY_BYTES_MAX = 4096
const NOTED_SLOTS = 1 << 15
/** The unit of the credit is one look. */
const COST = { entry: 3, delivery: 2000 }
const CREDIT_PER_MS = 4
const CREDIT_MAX = 150_000
/** A small integer also where V8 compresses pointers. */
export const NEVER: number = 2 ** 30 - 1

export class ReadSample {
  private credit = CREDIT_MAX
  private dice = 1
  private readonly entries = new ByteQueue()
  /** By hash, a fingerprint of the last key that was noted and its clock. */
  private readonly noted = new Int32Array(NOTED_SLOTS)

  /** The loaded record was read. Returns the number of reads to pass over. */
  look(db: number, hash: number, records: Records, isLfu: boolean): number {
    const { entries, noted } = this
    const { keyLength, meta } = records
    const print = hash ^ (meta & CLOCK_MASK) ^ (db << 24)
    const slot = hash & (NOTED_SLOTS - 1)
    const size = HEAD_BYTES + keyLength
    let cost = 1
    if (noted[slot] !== print && keyLength <= KEY_BYTES_MAX && entries.end + size <= SAMPLE_BYTES_MAX) {
      const at = entries.extend(size)
      const { buf } = entries
      noted[slot] = print
      buf.view.setInt32(at, db)
      buf[at + 4] = isLfu ? meta & 0xff : 0
      buf.view.setUint16(at + 5, keyLength)
      copyBytes(records.bytes, records.keyAt, buf, at + HEAD_BYTES, keyLength)
      cost += COST.entry
    }
    if (this.credit > 0) {
      this.credit -= cost
      return 0
    }
    // A fixed step would meet the same keys in each round of a loop.
    this.dice = (Math.imul(this.dice, 1_664_525) + 1_013_904_223) & NEVER
    return this.dice >> 24
  }

  earn(ms: number): void {
    this.credit = Math.min(CREDIT_MAX, this.credit + Math.floor(ms * CREDIT_PER_MS)) | 0
  }

  /** Null if there are no entries, or if they are not overdue and a delivery cannot be paid for. */
  take(isOverdue: boolean): Uint8Array | null {
    const { entries } = this
    // A trickle of reads must not spend on deliveries what the next burst needs.
    const isPaid = this.credit >= CREDIT_MAX / 2
    if (entries.end === 0 || !(isPaid || isOverdue)) return null
    if (isPaid) this.credit -= COST.delivery
    const bytes = copyOf(entries.buf, 0, entries.end)
    entries.drop(entries.end)
    return bytes
  }
}
