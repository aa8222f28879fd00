/**
 * Buckets of the hash tables (the keyspace's and those of members): one cache line of sixteen words each.
 *
 *   words 0-2    twelve tag bytes: 0x80 | seven bits of hash, 0 for an empty entry
 *   word 3       defined by the table: the number of entries stored further on, and more
 *   words 4-15   twelve references
 *
 * Seven tag bits rule out 99% of mismatches without following a reference.
 */
import { advanced } from './reference.ts'

export const BUCKET_ENTRIES = 12
export const BUCKET_WORDS = 16
export const BUCKET_BYTES = 64
/** Index of a bucket's first reference. */
export const REFS = 4
/** A segment has up to 2^MAX_BITS buckets; this many low bits of a key's hash select its home bucket. */
export const MAX_BITS = 8
const HIGH_BITS = 0x80808080 | 0

/** The reference of a hash's home bucket in a segment of 2^bits buckets. */
export function homeBucket(segment: number, bits: number, hash: number): number {
  return advanced(segment, ((hash & 0xff) >>> (MAX_BITS - bits)) * BUCKET_BYTES)
}

/** The tag of a hash, repeated in each byte of a word. */
export function tagsOf(hash: number): number {
  return Math.imul(((hash >>> 8) & 0x7f) | 0x80, 0x01010101)
}

/**
 * Compares the tags of four entries with `tags`; sets a bit for each that is equal. A match may be false:
 * only the key behind the reference is proof.
 */
export function matchTags(word: number, tags: number): number {
  const x = word ^ tags
  return (x - 0x01010101) & ~x & HIGH_BITS
}

/** The entry (0 to 3) of the lowest bit in a result of `matchTags`. */
export function lowestEntry(match: number): number {
  return (31 - Math.clz32(match & -match)) >>> 3
}

/** The first reference in the bucket at word `w` whose tag matches the hash; 0 for none. */
export function candidate(words: Int32Array, w: number, hash: number): number {
  const tags = tagsOf(hash)
  for (let i = 0; i < 3; i++) {
    const match = matchTags(words[w + i]!, tags)
    if (match !== 0) return words[w + REFS + (i << 2) + lowestEntry(match)]!
  }
  return 0
}

/** The first empty entry of the bucket at word `w`; -1 when the bucket is full. */
export function emptyEntry(words: Int32Array, w: number): number {
  for (let i = 0; i < 3; i++) {
    const empty = ~words[w + i]! & HIGH_BITS
    if (empty !== 0) return (i << 2) + lowestEntry(empty)
  }
  return -1
}

/** A bit for each word of the bucket at word `w` that holds a reference. */
export function occupiedWords(words: Int32Array, w: number): number {
  return (topBits(words[w]!) << 4) | (topBits(words[w + 1]!) << 8) | (topBits(words[w + 2]!) << 12)
}

/** The top bits of four tags, side by side. */
function topBits(tags: number): number {
  return Math.imul(tags & HIGH_BITS, 0x204081) >>> 28
}

/** Puts a reference in an empty entry of the bucket at word `w`. */
export function occupy(words: Int32Array, w: number, entry: number, hash: number, ref: number): void {
  words[w + (entry >> 2)]! |= (((hash >>> 8) & 0x7f) | 0x80) << ((entry & 3) << 3)
  words[w + REFS + entry] = ref
}

/** Empties an entry of the bucket at word `w`. */
export function vacate(words: Int32Array, w: number, entry: number): void {
  words[w + (entry >> 2)]! &= ~(0xff << ((entry & 3) << 3))
  words[w + REFS + entry] = 0
}
