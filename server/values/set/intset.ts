/**
 * The intset, byte for byte as in Redis's memory and RDB files: a small sorted set of 64-bit integers.
 *
 *   4 bytes  width of a member: 2, 4 or 8 bytes, enough for the widest; never decreases
 *   4 bytes  number of members
 *   members  little-endian, ascending
 *
 * Functions take `(bytes, at)`. Members may need 64 bits, which a double cannot represent, so they are passed
 * as the two words of an `Int64`.
 */
import { isInt64Text, parseInt64, parseSafeInteger, writeInteger } from '../../../shared/bytes/integer.ts'
import { moveBytes, writeInt64 } from '../packed/listpack.ts'
import type { Slice } from '../slice.ts'
import type { ValueOwner } from '../value-owner.ts'

/** Size of the header, and of an empty intset, in bytes. */
export const INTSET_HEADER = 8
/** Redis's absolute limit, whatever the value of set-max-intset-entries. */
export const INTSET_MAX = 2 ** 30
/** Length of the shortest text whose integer may not fit a double. */
const WIDE_TEXT = 16
const TWO32 = 4294967296

/** A signed 64-bit integer. */
export class Int64 {
  low: number
  high: number

  constructor() {
    this.low = 0
    this.high = 0
  }

  /** Parses the text of an integer in canonical form; false when it is not one. */
  parse(buf: Uint8Array, off: number, len: number): boolean {
    const n = parseSafeInteger(buf, off, len)
    if (!Number.isNaN(n)) {
      this.low = n | 0
      this.high = Math.floor(n / TWO32) | 0
      return true
    }
    if (len < WIDE_TEXT || !isInt64Text(buf, off, len)) return false
    const wide = parseInt64(buf, off, len)!
    this.low = Number(BigInt.asIntN(32, wide))
    this.high = Number(wide >> 32n)
    return true
  }

  /** Number of bytes that a member with this value needs. */
  width(): number {
    const { low } = this
    if (this.high !== low >> 31) return 8
    return low === (low << 16) >> 16 ? 2 : 4
  }
}

/** Writes an empty intset: INTSET_HEADER bytes. */
export function intsetInit(bytes: Uint8Array, at: number): void {
  setHeader(bytes, at, 2, 0)
}

function setHeader(bytes: Uint8Array, at: number, width: number, length: number): void {
  setWord(bytes, at, width)
  setWord(bytes, at + 4, length)
}

export function intsetLength(bytes: Uint8Array, at: number): number {
  return word(bytes, at + 4)
}

// Reading
// ---------------------------------------------------------------------------------------------------------

/** Reads the member with this index. */
export function intsetGet(bytes: Uint8Array, at: number, index: number, value: Int64): void {
  const width = bytes[at]!
  const p = at + INTSET_HEADER + index * width
  if (width === 8) {
    value.low = word(bytes, p)
    value.high = word(bytes, p + 4)
    return
  }
  value.low = width === 4 ? word(bytes, p) : short(bytes, p)
  value.high = value.low >> 31
}

/** Reads the member with this index as text, into the slice's scratch. */
export function intsetRead(bytes: Uint8Array, at: number, index: number, slice: Slice): void {
  const width = bytes[at]!
  const p = at + INTSET_HEADER + index * width
  const { scratch } = slice
  slice.bytes = scratch
  slice.off = 0
  if (width === 2) slice.len = writeInteger(scratch, 0, short(bytes, p))
  else if (width === 4) slice.len = writeInteger(scratch, 0, word(bytes, p))
  else {
    const n = word(bytes, p + 4) * TWO32 + (word(bytes, p) >>> 0)
    slice.len = Number.isSafeInteger(n)
      ? writeInteger(scratch, 0, n)
      : writeInt64(scratch, word(bytes, p), word(bytes, p + 4))
  }
}

/**
 * Index of the member with this value; if there is none, the bitwise complement of the index where it would
 * be.
 */
export function intsetFind(bytes: Uint8Array, at: number, value: Int64): number {
  const width = bytes[at]!
  let below = 0
  let above = word(bytes, at + 4)
  if (value.width() > width) return ~(value.high < 0 ? 0 : above)
  const from = at + INTSET_HEADER
  const { low, high } = value
  // Begins with the last, because members often come in order.
  for (let middle = above - 1; below < above; middle = (below + above) >>> 1) {
    const p = from + middle * width
    let order: number
    if (width === 2) order = short(bytes, p) - low
    else if (width === 4) order = word(bytes, p) - low
    else {
      order = word(bytes, p + 4) - high
      if (order === 0) order = (word(bytes, p) >>> 0) - (low >>> 0)
    }
    if (order === 0) return middle
    if (order < 0) below = middle + 1
    else above = middle
  }
  return ~below
}

// Changing an intset that is a record's value
// ---------------------------------------------------------------------------------------------------------

/** Adds a member; false when it already exists. */
export function intsetAdd(owner: ValueOwner, value: Int64): boolean {
  const { records } = owner
  const width = records.valueBytes[records.valueAt]!
  if (value.width() > width) {
    addWider(owner, value)
    return true
  }
  const found = intsetFind(records.valueBytes, records.valueAt, value)
  if (found >= 0) return false
  const length = intsetLength(records.valueBytes, records.valueAt)
  owner.resizeValue(INTSET_HEADER + (length + 1) * width)
  const bytes = records.valueBytes
  const from = records.valueAt + INTSET_HEADER
  const p = from + ~found * width
  moveBytes(bytes, p, p + width, from + length * width - p)
  setMember(bytes, p, width, value)
  setWord(bytes, records.valueAt + 4, length + 1)
  return true
}

/** Adds a member that is wider than all others, and therefore belongs before or after all of them. */
function addWider(owner: ValueOwner, value: Int64): void {
  const { records } = owner
  const length = intsetLength(records.valueBytes, records.valueAt)
  const old = records.valueBytes[records.valueAt]!
  const width = value.width()
  owner.resizeValue(INTSET_HEADER + (length + 1) * width)
  const bytes = records.valueBytes
  const from = records.valueAt + INTSET_HEADER
  const shift = value.high < 0 ? 1 : 0
  for (let i = length - 1; i >= 0; i--) {
    moved.low = old === 2 ? short(bytes, from + i * 2) : word(bytes, from + i * 4)
    moved.high = moved.low >> 31
    setMember(bytes, from + (i + shift) * width, width, moved)
  }
  setMember(bytes, from + (shift === 1 ? 0 : length) * width, width, value)
  setHeader(bytes, records.valueAt, width, length + 1)
}

const moved = new Int64()

/** Removes the member with this index. */
export function intsetRemoveAt(owner: ValueOwner, index: number): void {
  const { records } = owner
  const bytes = records.valueBytes
  const width = bytes[records.valueAt]!
  const length = intsetLength(bytes, records.valueAt)
  const p = records.valueAt + INTSET_HEADER + index * width
  moveBytes(bytes, p + width, p, (length - index - 1) * width)
  setWord(bytes, records.valueAt + 4, length - 1)
  owner.resizeValue(INTSET_HEADER + (length - 1) * width)
}

/** Replaces the value by an intset of these members: low and high words in turn, ascending. */
export function intsetFill(owner: ValueOwner, words: Int32Array): void {
  const length = words.length >>> 1
  let width = 2
  for (let i = 0; i < length; i++) {
    moved.low = words[i * 2]!
    moved.high = words[i * 2 + 1]!
    width = Math.max(width, moved.width())
  }
  owner.resizeValue(INTSET_HEADER + length * width)
  const bytes = owner.records.valueBytes
  const at = owner.records.valueAt
  setHeader(bytes, at, width, length)
  for (let i = 0; i < length; i++) {
    moved.low = words[i * 2]!
    moved.high = words[i * 2 + 1]!
    setMember(bytes, at + INTSET_HEADER + i * width, width, moved)
  }
}

// Payloads from outside
// ---------------------------------------------------------------------------------------------------------

/**
 * Whether `bytes[off, off + len)` is a non-empty intset, judging by the header or, with `deep`, also by the
 * order of members.
 */
export function intsetValidate(bytes: Uint8Array, off: number, len: number, deep: boolean): boolean {
  if (len < INTSET_HEADER || off + len > bytes.length) return false
  const width = word(bytes, off)
  const length = word(bytes, off + 4) >>> 0
  if (width !== 2 && width !== 4 && width !== 8) return false
  if (length === 0 || INTSET_HEADER + length * width !== len) return false
  if (!deep) return true
  const a = new Int64()
  const b = new Int64()
  for (let i = 1; i < length; i++) {
    intsetGet(bytes, off, i - 1, a)
    intsetGet(bytes, off, i, b)
    if (a.high > b.high || (a.high === b.high && a.low >>> 0 >= b.low >>> 0)) return false
  }
  return true
}

function setMember(bytes: Uint8Array, p: number, width: number, value: Int64): void {
  const { low } = value
  bytes[p] = low
  bytes[p + 1] = low >>> 8
  if (width === 2) return
  bytes[p + 2] = low >>> 16
  bytes[p + 3] = low >>> 24
  if (width === 8) setWord(bytes, p + 4, value.high)
}

function short(bytes: Uint8Array, p: number): number {
  return ((bytes[p]! | (bytes[p + 1]! << 8)) << 16) >> 16
}

function word(bytes: Uint8Array, p: number): number {
  return bytes[p]! | (bytes[p + 1]! << 8) | (bytes[p + 2]! << 16) | (bytes[p + 3]! << 24)
}

function setWord(bytes: Uint8Array, p: number, value: number): void {
  bytes[p] = value
  bytes[p + 1] = value >>> 8
  bytes[p + 2] = value >>> 16
  bytes[p + 3] = value >>> 24
}
