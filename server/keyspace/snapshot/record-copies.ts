/**
 * Copies of small records, one after the other, with everything that a snapshot writes: the form in which the
 * thread that changes records passes them to the thread that writes them. Per record, aligned to four bytes:
 *
 *   6 words   database; word 0; expiry in ms since 1970, low and high word (-1, -1: none); length of the key
 *             (its complement if the key is blessed), of the value
 *   key bytes, value bytes
 */
import { copyBytes } from '../../../shared/bytes/copy.ts'
import { withView } from '../../../shared/bytes/view.ts'
import type { EntryHead } from '../../rdb/write/image.ts'
import { TYPE_BITS } from '../../values/type-numbers.ts'
import { LARGE, type ValueOwner, type View } from '../../values/value-owner.ts'
import type { Records } from '../records.ts'

const HEAD_BYTES = 24
const TWO32 = 4294967296
/** The most bytes that the key and value of a copied record may have. */
export const COPIED_MAX: number = 64 * 1024

export class RecordCopies {
  readonly memory: ArrayBuffer
  readonly bytes: Buffer & { view: DataView }
  readonly words: Int32Array
  /** Bytes in use, and number of records. */
  used: number
  count: number

  constructor(memory: ArrayBuffer, used = 0, count = 0) {
    this.memory = memory
    this.bytes = withView(Buffer.from(memory))
    this.words = new Int32Array(memory)
    this.used = used
    this.count = count
  }

  /** Whether there is room for any record that may be copied. */
  get hasRoom(): boolean {
    return this.used + HEAD_BYTES + COPIED_MAX <= this.bytes.length
  }

  /** Copies the loaded record; returns the position of the value's copy. */
  add(db: number, records: Records): number {
    const { words, bytes, used } = this
    const { keyLength, valueLength, expireAt } = records
    const w = used >>> 2
    words[w] = db
    words[w + 1] = records.meta
    words[w + 2] = expireAt < 0 ? -1 : (expireAt % TWO32) | 0
    words[w + 3] = expireAt < 0 ? -1 : Math.floor(expireAt / TWO32)
    words[w + 4] = records.isBlessed ? ~keyLength : keyLength
    words[w + 5] = valueLength
    const at = used + HEAD_BYTES
    copyBytes(records.bytes, records.keyAt, bytes, at, keyLength)
    copyBytes(records.valueBytes, records.valueAt, bytes, at + keyLength, valueLength)
    this.used = (at + keyLength + valueLength + 3) & ~3
    this.count++
    return at + keyLength
  }
}

/** Whether the loaded record may be copied: it is not long, and no collection with a structure of its own. */
export function isCopied(records: Records): boolean {
  return !hasStructure(records) && records.keyLength + records.valueLength <= COPIED_MAX
}

/** Whether a record's value is a collection with a structure of its own. */
export function hasStructure({ meta }: { readonly meta: number }): boolean {
  return (meta & LARGE) !== 0 && (meta & TYPE_BITS) !== 0
}

/** Shows one copy at a time, read-only. */
export class CopiedRecord implements EntryHead, View, ValueOwner {
  db: number
  meta: number
  expireAt: number
  isBlessed: boolean
  bytes: Buffer
  keyAt: number
  keyLength: number
  valueBytes: Buffer
  valueAt: number
  valueLength: number

  constructor() {
    this.db = 0
    this.meta = 0
    this.expireAt = -1
    this.isBlessed = false
    this.bytes = Buffer.alloc(0)
    this.keyAt = 0
    this.keyLength = 0
    this.valueBytes = this.bytes
    this.valueAt = 0
    this.valueLength = 0
  }

  get records(): View {
    return this
  }

  /** Shows the copy that begins at byte `at`; returns the position of the next one. */
  load({ words, bytes }: RecordCopies, at: number): number {
    const w = at >>> 2
    this.db = words[w]!
    this.meta = words[w + 1]!
    const high = words[w + 3]!
    this.expireAt = high < 0 ? -1 : (words[w + 2]! >>> 0) + high * TWO32
    this.isBlessed = words[w + 4]! < 0
    this.keyLength = this.isBlessed ? ~words[w + 4]! : words[w + 4]!
    this.valueLength = words[w + 5]!
    this.bytes = bytes
    this.valueBytes = bytes
    this.keyAt = at + HEAD_BYTES
    this.valueAt = this.keyAt + this.keyLength
    return (this.valueAt + this.valueLength + 3) & ~3
  }

  resizeValue(): void {
    throw new Error('a copy is not changed')
  }

  setEncoding(): void {
    throw new Error('a copy is not changed')
  }
}
