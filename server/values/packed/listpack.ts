/**
 * The listpack, byte for byte as in Redis's memory and RDB files: many short values in one block.
 *
 *   4 bytes  total length, little-endian
 *   2 bytes  number of entries; 65535: unknown, must be counted
 *   entries  [encoding and length][data][backlen]; the backlen allows walking backwards
 *   1 byte   0xff
 *
 * Functions take `(bytes, at)`; positions are absolute offsets in `bytes`. Each value has one canonical
 * encoding, so the value to search for is encoded once and then compared as raw bytes. (Redis decodes each
 * entry instead; the results differ only for entries that Redis itself never writes.)
 */
import { copyBytes } from '../../../shared/bytes/copy.ts'
import type { ValueOwner } from '../value-owner.ts'
import { backlenSize, bodySize, longSize, word } from './listpack-entry.ts'

export {
  INT64_TEXT_MAX,
  LP_INTEGER_MAX,
  LP_OVERHEAD,
  lpEncode,
  lpEncodedSize,
  lpEncodeInt64,
  lpEncodeInteger,
  lpEntrySize,
  lpHigh,
  lpInteger,
  lpIsInteger,
  lpLow,
  lpRead,
  writeInt64,
} from './listpack-entry.ts'

/** Bytes before the first entry. */
export const LP_HEADER = 6
/** Size of an empty listpack in bytes. */
export const LP_EMPTY = 7
export const LP_END = 0xff
/** The header's count when the entries have to be counted. */
const COUNT_UNKNOWN = 0xffff
/** Sizes of the entries of integers of 13 bits and more, by their first byte; 0 for others. */
const FIXED_SIZES = new Uint8Array(256).fill(3, 0xc0, 0xe0)
FIXED_SIZES.set([4, 5, 6, 10], 0xf1)

/** Writes an empty listpack: LP_EMPTY bytes. */
export function lpInit(bytes: Uint8Array, at: number): void {
  lpSetHeader(bytes, at, LP_EMPTY, 0)
  bytes[at + LP_HEADER] = LP_END
}

export function lpSetHeader(bytes: Uint8Array, at: number, total: number, count: number): void {
  bytes[at] = total
  bytes[at + 1] = total >>> 8
  bytes[at + 2] = total >>> 16
  bytes[at + 3] = total >>> 24
  if (count > COUNT_UNKNOWN) count = COUNT_UNKNOWN
  bytes[at + 4] = count
  bytes[at + 5] = count >>> 8
}

/** Size of the whole listpack in bytes. */
export function lpTotal(bytes: Uint8Array, at: number): number {
  return word(bytes, at) >>> 0
}

/** Number of entries; if the header did not contain it, it is stored there if it fits. */
export function lpCount(bytes: Uint8Array, at: number): number {
  const count = bytes[at + 4]! | (bytes[at + 5]! << 8)
  if (count !== COUNT_UNKNOWN) return count
  let n = 0
  for (let p = at + LP_HEADER; bytes[p] !== LP_END; p = lpNext(bytes, p)) n++
  if (n < COUNT_UNKNOWN) {
    bytes[at + 4] = n
    bytes[at + 5] = n >>> 8
  }
  return n
}

// Walking
// -----------------------------------------------------------------------------------------------------------

/** Position of the first entry, or of the end. */
export function lpFirst(at: number): number {
  return at + LP_HEADER
}

/** Position after the entry at p: the next entry, or the end (`bytes[p] === LP_END`). */
export function lpNext(bytes: Uint8Array, p: number): number {
  const c = bytes[p]!
  if (c < 0x80) return p + 2
  if (c < 0xc0) return p + (c & 0x3f) + 2
  return p + (FIXED_SIZES[c]! || longSize(bytes, p, c))
}

/** Position of the entry before p, which must not be the first; p may be the end. */
export function lpPrev(bytes: Uint8Array, p: number): number {
  const c = bytes[p - 1]!
  if (c < 0x80) return p - 1 - c
  let body = c & 0x7f
  let i = p - 2
  let b = bytes[i]!
  let unit = 128
  while (b >= 0x80) {
    body += (b & 0x7f) * unit
    unit *= 128
    b = bytes[--i]!
  }
  return i - body - b * unit
}

/** Position of the entry with this index, counted from the nearer end; -1 when there is none. */
export function lpSeek(bytes: Uint8Array, at: number, index: number): number {
  const count = lpCount(bytes, at)
  if (index < 0 || index >= count) return -1
  if (index * 2 <= count) {
    let p = at + LP_HEADER
    for (; index > 0; index--) p = lpNext(bytes, p)
    return p
  }
  let p = at + lpTotal(bytes, at) - 1
  for (; index < count; index++) p = lpPrev(bytes, p)
  return p
}

// Looking for entries
// -----------------------------------------------------------------------------------------------------------

/**
 * Whether the entry at p equals the encoded one. Compares from the end, because beginnings are often alike.
 */
export function lpMatch(
  bytes: Uint8Array,
  p: number,
  encoded: Uint8Array,
  encOff: number,
  encLen: number,
): boolean {
  if (bytes[p] !== encoded[encOff]) return false
  for (let i = encLen - 1; i > 0; i--) if (bytes[p + i] !== encoded[encOff + i]) return false
  return true
}

/** Position of the first entry equal to the encoded one, examining every (skip + 1)-th; -1 when none is. */
export function lpFind(
  bytes: Uint8Array,
  at: number,
  encoded: Uint8Array,
  encOff: number,
  encLen: number,
  skip: number,
): number {
  const first = encoded[encOff]!
  // The last byte before a short backlen: where similar entries most often differ.
  const last = encLen - 2
  const lastByte = encoded[encOff + last]!
  let wait = 0
  for (let p = at + LP_HEADER; ;) {
    const c = bytes[p]!
    if (wait === 0) {
      if (c === LP_END) return -1
      if (c === first && bytes[p + last] === lastByte && lpMatch(bytes, p, encoded, encOff, encLen)) return p
      wait = skip
    } else wait--
    if (c < 0x80) p += 2
    else if (c < 0xc0) p += (c & 0x3f) + 2
    else p += FIXED_SIZES[c]! || longSize(bytes, p, c)
  }
}

// Changing a listpack that is a record's value
// -----------------------------------------------------------------------------------------------------------

/**
 * Removes `removeCount` entries of `removeBytes` bytes at `pos` (relative to the listpack's start) and makes
 * room for `addCount` entries of `addBytes` bytes there; resizes the value and updates the header. Returns
 * the absolute offset, in `owner.records.valueBytes`, where the caller must write the new entries. The
 * listpack is the part of the value from `base` on.
 */
export function lpSplice(
  owner: ValueOwner,
  pos: number,
  removeBytes: number,
  removeCount: number,
  addBytes: number,
  addCount: number,
  base = 0,
): number {
  const records = owner.records
  const total = records.valueLength - base
  const delta = addBytes - removeBytes
  const tail = total - pos - removeBytes
  if (delta > 0) owner.resizeValue(base + total + delta)
  if (delta !== 0) {
    const from = records.valueAt + base + pos + removeBytes
    moveBytes(records.valueBytes, from, from + delta, tail)
    if (delta < 0) owner.resizeValue(base + total + delta)
  }
  const bytes = records.valueBytes
  const at = records.valueAt + base
  let count = bytes[at + 4]! | (bytes[at + 5]! << 8)
  if (count !== COUNT_UNKNOWN) count += addCount - removeCount
  lpSetHeader(bytes, at, total + delta, count)
  return at + pos
}

/** Moves bytes within a buffer; the ranges may overlap. */
export function moveBytes(bytes: Uint8Array, from: number, to: number, length: number): void {
  copyBytes(bytes, from, bytes, to, length)
}

// Payloads from outside
// -----------------------------------------------------------------------------------------------------------

/** Whether `bytes[off, off + len)` is a listpack, judging by the header or, with `deep`, by every entry. */
export function lpValidate(bytes: Uint8Array, off: number, len: number, deep: boolean): boolean {
  if (len < LP_EMPTY || off + len > bytes.length) return false
  const end = off + len - 1
  if (lpTotal(bytes, off) !== len || bytes[end] !== LP_END) return false
  if (!deep) return true
  let count = 0
  let p = off + LP_HEADER
  while (p < end) {
    const c = bytes[p]!
    if (c < 0xc0) {
      const short = c < 0x80 ? 1 : (c & 0x3f) + 1
      p += short + 1
      if (p > end || bytes[p - 1] !== short) return false
      count++
      continue
    }
    const header = c === 0xf0 ? 5 : c >= 0xe0 && c < 0xf0 ? 2 : 1
    if (p + header > end) return false
    const body = bodySize(bytes, p, c)
    const size = body + backlenSize(body)
    if (body === 0 || p + size > end || !backlenSays(bytes, p + size, body)) return false
    p += size
    count++
  }
  const told = bytes[off + 4]! | (bytes[off + 5]! << 8)
  return p === end && (told === COUNT_UNKNOWN || told === count)
}

/** Whether the backlen that ends before p is `body`, in the right number of bytes. */
function backlenSays(bytes: Uint8Array, p: number, body: number): boolean {
  const size = backlenSize(body)
  for (let i = 1; i < size; i++) {
    if (bytes[p - i] !== ((body % 128) | 0x80)) return false
    body = Math.floor(body / 128)
  }
  return bytes[p - size] === body
}
