/**
 * Validates packed values from outside. Redis checks only the header (unless `sanitize-dump-payload` is yes);
 * here everything is checked, because the code for values trusts its input: the structure, canonical entries,
 * no duplicate keys, scores that are numbers and in order.
 */

import { sameBytes } from '../../../shared/bytes/copy.ts'
import { parseDouble } from '../../../shared/bytes/double.ts'
import { hashBytes } from '../../../shared/bytes/hash.ts'
import { isInt64Text } from '../../../shared/bytes/integer.ts'
import { viewedBuffer } from '../../../shared/bytes/view.ts'
import { widened } from '../../values/packed/edges.ts'
import {
  LP_END,
  LP_OVERHEAD,
  lpEncode,
  lpEncodedSize,
  lpEncodeInteger,
  lpEntrySize,
  lpFirst,
  lpInteger,
  lpIsInteger,
  lpMatch,
  lpNext,
  lpRead,
  lpValidate,
} from '../../values/packed/listpack.ts'
import { isEdge } from '../../values/packed/listpack-entry.ts'
import { Slice } from '../../values/slice.ts'
import type { ByteSlice } from './rdb-cursor.ts'

/** Results of `listpack` besides a count. */
const DAMAGED = -1
export const DUPLICATE = -2

/** Texts of up to this length may be integers. */
const INTEGER_TEXT_MAX = 20
/** Up to this many keys are compared with each other one by one. */
const FEW = 12
const NINE = 0x39

export class PackedCheck {
  /**
   * Whether every entry is encoded as our own code would encode it; if not, the value has to be built anew.
   */
  canonical = true
  private readonly slice = new Slice()
  private readonly before = new Slice()
  private readonly encoded: Uint8Array
  /** Positions of many keys by hash; open addressing, -1 for none. */
  private places = new Int32Array(0)

  private readonly builder: { isDisputed: boolean }

  constructor(builder: { isDisputed: boolean }) {
    this.builder = builder
    this.encoded = viewedBuffer(INTEGER_TEXT_MAX + LP_OVERHEAD)
  }

  /**
   * Widens and validates the listpack, in which every `step`-th entry is a key (0: none is).
   * Returns the number of entries, DAMAGED or DUPLICATE, and sets `canonical`. If the entries are not
   * canonical, duplicates may go unnoticed here.
   */
  listpack(string: ByteSlice, step: number): number {
    widen(string)
    const { bytes, off, len } = string
    this.canonical = true
    if (!lpValidate(bytes, off, len, true)) return DAMAGED
    let count = 0
    for (let p = lpFirst(off); bytes[p] !== LP_END; p = lpNext(bytes, p)) {
      // Most entries are short texts that do not begin like a number.
      const isWord = (bytes[p]! & 0xc0) === 0x80 && bytes[p + 1]! > NINE
      if (!isWord && !this.isCanonical(bytes, p)) this.canonical = false
      count++
    }
    if (step > 0 && count % step !== 0) return DAMAGED
    if (step > 0 && this.repeats(bytes, off, step, count / step)) return DUPLICATE
    return count
  }

  /** Calls `visit` with each entry of a valid listpack, as text. */
  each(bytes: Uint8Array, off: number, visit: (entry: Slice) => void): void {
    const { slice } = this
    for (let p = lpFirst(off); bytes[p] !== LP_END; p = lpNext(bytes, p)) {
      lpRead(bytes, p, slice)
      visit(slice)
    }
  }

  private isCanonical(bytes: Uint8Array, p: number): boolean {
    const { slice } = this
    const integer = lpIsInteger(bytes, p)
    const n = lpInteger(bytes, p)
    if (!Number.isNaN(n)) return lpEncodeInteger(this.encoded, 0, n) === lpEntrySize(bytes, p)
    lpRead(bytes, p, slice)
    // Each type has its own way to keep an edge out of the listpacks that it writes.
    if (isEdge(slice.len)) {
      this.builder.isDisputed = true
      return false
    }
    if (!integer && slice.len > INTEGER_TEXT_MAX)
      return lpEntrySize(bytes, p) === lpEncodedSize(bytes, slice.off, slice.len)
    if (!integer && bytes[p]! < 0xc0) return !isInt64Text(slice.bytes, slice.off, slice.len)
    const size = lpEncode(this.encoded, 0, slice.bytes, slice.off, slice.len)
    return size === lpEntrySize(bytes, p) && lpMatch(bytes, p, this.encoded, 0, size)
  }

  private repeats(bytes: Uint8Array, off: number, step: number, keys: number): boolean {
    return keys <= FEW ? repeatsAmongFew(bytes, off, step) : this.repeatsAmongMany(bytes, off, step, keys)
  }

  private repeatsAmongMany(bytes: Uint8Array, off: number, step: number, keys: number): boolean {
    let room = 64
    while (room < keys * 2) room *= 2
    if (this.places.length < room || this.places.length > 65536) this.places = new Int32Array(room)
    const { places } = this
    places.fill(-1, 0, room)
    for (let p = lpFirst(off); bytes[p] !== LP_END; p = skip(bytes, p, step)) {
      const size = lpEntrySize(bytes, p)
      let i = hashBytes(bytes, p, size) & (room - 1)
      for (; places[i]! >= 0; i = (i + 1) & (room - 1)) {
        if (sameBytes(bytes, places[i]!, bytes, p, size)) return true
      }
      places[i] = p
    }
    return false
  }

  /**
   * Whether the scores in a valid listpack of members and scores are numbers, in order (by member when
   * equal).
   */
  scored(bytes: Uint8Array, off: number): { numbers: boolean; ordered: boolean } {
    const { slice, before } = this
    let ordered = true
    let previous = -Infinity
    let previousMember = -1
    for (let p = lpFirst(off); bytes[p] !== LP_END;) {
      const at = lpNext(bytes, p)
      const score = this.score(bytes, at)
      if (Number.isNaN(score)) return { numbers: false, ordered: false }
      if (score < previous) ordered = false
      else if (score === previous && previousMember >= 0 && ordered) {
        lpRead(bytes, previousMember, before)
        lpRead(bytes, p, slice)
        ordered = isBefore(before, slice)
      }
      previous = score
      previousMember = p
      p = lpNext(bytes, at)
    }
    return { numbers: true, ordered }
  }

  /** The entry at p as a score; NaN when it is not a number. */
  score(bytes: Uint8Array, p: number): number {
    const n = lpInteger(bytes, p)
    if (!Number.isNaN(n)) return n
    const { slice } = this
    lpRead(bytes, p, slice)
    return parseDouble(slice.bytes, slice.off, slice.len)
  }
}

/** Makes the string, which may be any listpack of a peer, one with wide edges (`packed/edges.ts`). */
export function widen(string: ByteSlice): void {
  const copy = widened(string.bytes, string.off, string.len)
  if (copy === null) return
  string.bytes = copy
  string.off = 0
  string.len = copy.length
}

function skip(bytes: Uint8Array, p: number, step: number): number {
  for (; step > 0; step--) p = lpNext(bytes, p)
  return p
}

/** Positions of the keys that `repeatsAmongFew` has passed. */
const earlier = new Uint32Array(FEW)

function repeatsAmongFew(bytes: Uint8Array, off: number, step: number): boolean {
  let count = 0
  for (let p = lpFirst(off); bytes[p] !== LP_END; p = skip(bytes, p, step)) {
    const size = lpEntrySize(bytes, p)
    const last = bytes[p + size - 2]
    for (let i = 0; i < count; i++) {
      const q = earlier[i]!
      if (bytes[q + size - 2] === last && sameBytes(bytes, q, bytes, p, size)) return true
    }
    earlier[count++] = p
  }
  return false
}

function isBefore(a: Slice, b: Slice): boolean {
  const len = Math.min(a.len, b.len)
  for (let i = 0; i < len; i++) {
    const d = a.bytes[a.off + i]! - b.bytes[b.off + i]!
    if (d !== 0) return d < 0
  }
  return a.len < b.len
}
