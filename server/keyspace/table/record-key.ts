/** Compares and hashes the key of a record in place, for the table. `records.ts` has the layout. */
import { sameBytes } from '../../../shared/bytes/copy.ts'
import { matchGlob } from '../../../shared/bytes/glob.ts'
import { hashBytes } from '../../../shared/bytes/hash.ts'
import type { Arena } from '../../memory/arena.ts'
import { BUCKET_WORDS, REFS } from '../../memory/buckets.ts'
import { segmentIndex, wordIndex } from '../../memory/reference.ts'
import { EXPIRES, LONG_KEY } from '../records.ts'

/** The hash of a record's key. */
export function hashOfKey(arena: Arena, ref: number): number {
  const segment = segmentIndex(ref)
  const words = arena.words[segment]!
  const w = wordIndex(ref)
  const meta = words[w]!
  let at = w + 2
  let length = words[w + 1]! & 0xffff
  if ((meta & LONG_KEY) !== 0) length = words[at++]!
  if ((meta & EXPIRES) !== 0) at += 3
  return hashBytes(arena.bytes[segment]!, at << 2, length)
}

/** Whether the key of record `ref` is `buf[off, off + len)`. */
export function sameKey(arena: Arena, ref: number, buf: Uint8Array, off: number, len: number): boolean {
  const segment = segmentIndex(ref)
  const words = arena.words[segment]!
  const w = wordIndex(ref)
  const meta = words[w]!
  let at = w + 2
  let length = words[w + 1]! & 0xffff
  if ((meta & LONG_KEY) !== 0) length = words[at++]!
  if (length !== len) return false
  if ((meta & EXPIRES) !== 0) at += 3
  return sameBytes(arena.bytes[segment]!, at << 2, buf, off, len)
}

/** Whether the key of record `ref` matches the glob `buf[off, off + len)`. */
export function keyMatches(arena: Arena, ref: number, buf: Uint8Array, off: number, len: number): boolean {
  const segment = segmentIndex(ref)
  const words = arena.words[segment]!
  const w = wordIndex(ref)
  const meta = words[w]!
  let at = w + 2
  let length = words[w + 1]! & 0xffff
  if ((meta & LONG_KEY) !== 0) length = words[at++]!
  if ((meta & EXPIRES) !== 0) at += 3
  return matchGlob(buf, off, len, arena.bytes[segment]!, at << 2, length, false)
}

/**
 * Reads a word of each record of the bucket at word `w`. These reads are independent, so their cache misses
 * overlap, which hashing key by key would not allow. Storing the sum keeps V8 from removing the reads.
 */
export function touchRecords(arena: Arena, words: Int32Array, w: number): number {
  let sum = 0
  for (let entry = REFS; entry < BUCKET_WORDS; entry++) {
    const ref = words[w + entry]!
    if (ref !== 0) sum ^= arena.words[segmentIndex(ref)]![wordIndex(ref)]!
  }
  return sum
}
