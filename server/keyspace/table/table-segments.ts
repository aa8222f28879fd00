/** Passes over the segments of a table (`table.ts`) that move no record. A segment has 2^`bits` buckets. */
import type { Arena } from '../../memory/arena.ts'
import { BUCKET_ENTRIES, BUCKET_WORDS, MAX_BITS, REFS } from '../../memory/buckets.ts'
import { prefetchBlocks } from '../../memory/prefetch-blocks.ts'
import { segmentIndex, wordIndex } from '../../memory/reference.ts'
import { OVERFLOW_MASK } from './bucket-claim.ts'
import type { Directory } from './directory.ts'
import { hashOfKey } from './record-key.ts'

/** So many records are prefetched together. */
const BATCH = 128
/** Room for them; null while a pass uses it, whose `visit` may begin another. */
let spare: Int32Array | null = null

/** Calls `visit` for every record of a segment. */
export function eachRecord(arena: Arena, segment: number, bits: number, visit: (ref: number) => void): void {
  const words = arena.words[segmentIndex(segment)]!
  const base = wordIndex(segment)
  const refs = spare ?? new Int32Array(BATCH + BUCKET_ENTRIES)
  spare = null
  for (let w = base, end = base + (BUCKET_WORDS << bits); w < end;) {
    let count = 0
    for (; w < end && count < BATCH; w += BUCKET_WORDS) {
      for (let entry = REFS; entry < BUCKET_WORDS; entry++) {
        const ref = words[w + entry]!
        if (ref !== 0) refs[count++] = ref
      }
    }
    prefetchBlocks(arena, refs, 0, count)
    for (let i = 0; i < count; i++) visit(refs[i]!)
  }
  spare = refs
}

/** Calls `emit` for every record of a segment whose search begins in bucket `home`. */
export function emitHome(
  arena: Arena,
  segment: number,
  bits: number,
  home: number,
  emit: (ref: number) => void,
): void {
  const words = arena.words[segmentIndex(segment)]!
  const base = wordIndex(segment)
  const mask = (1 << bits) - 1
  // Unless the bucket before overflows, all records in this one are at home, and need no hashing.
  let allHome = (words[base + (((home - 1) & mask) << 4) + 3]! & OVERFLOW_MASK) === 0
  let bucket = home
  for (let probes = 0; probes <= mask; probes++) {
    const w = base + (bucket << 4)
    for (let entry = 0; entry < BUCKET_ENTRIES; entry++) {
      const ref = words[w + REFS + entry]!
      if (ref !== 0 && (allHome || (hashOfKey(arena, ref) & 0xff) >>> (MAX_BITS - bits) === home)) emit(ref)
    }
    if ((words[w + 3]! & OVERFLOW_MASK) === 0) return
    bucket = (bucket + 1) & mask
    allHome = false
  }
}

/** Counts each bucket of a segment in `counts`, whose index is the number of the bucket's records. */
export function countFill(arena: Arena, segment: number, bits: number, counts: Int32Array): void {
  const words = arena.words[segmentIndex(segment)]!
  const base = wordIndex(segment)
  for (let w = base, end = base + (BUCKET_WORDS << bits); w < end; w += BUCKET_WORDS) {
    let n = 0
    for (let entry = REFS; entry < BUCKET_WORDS; entry++) if (words[w + entry] !== 0) n++
    counts[n]!++
  }
}

/**
 * Erases the claims of one bucket in every segment. Versions repeat, and abandoned snapshots leave old
 * claims. So the end of each snapshot erases those of the next bucket: no claim lasts until its version
 * returns.
 */
export function eraseClaims(arena: Arena, segments: Int32Array, bucket: number): void {
  // Runs in the interpreter, where an iterator costs more than the rest.
  for (let i = 0; i < segments.length; i++) {
    if (segments[i] !== 0) eraseClaim(arena, segments[i]!, bucket)
  }
}

/** `eraseClaims` for one segment. */
export function eraseClaim(arena: Arena, segment: number, bucket: number): void {
  const w = wordIndex(segment) + bucket * BUCKET_WORDS
  arena.words[segmentIndex(segment)]![w + 3]! &= OVERFLOW_MASK
}

/** `Table.sample` for a table that has records. */
export function sampleRecord(arena: Arena, directory: Directory, bits: number, a: number, b: number): number {
  const length = directory.length
  let i = a % length
  let at = b % (BUCKET_ENTRIES << bits)
  for (let steps = 0; ; steps++) {
    const segment = directory.segments[i]!
    const words = arena.words[segmentIndex(segment)]!
    const base = wordIndex(segment)
    const end = BUCKET_ENTRIES << bits
    for (; at < end; at++) {
      const ref = words[base + (((at / BUCKET_ENTRIES) | 0) << 4) + REFS + (at % BUCKET_ENTRIES)]!
      if (ref !== 0) return ref
      // Stepping on would favour keys after gaps; while the table is well filled, draw again instead.
      if (steps++ < 32) {
        a = (Math.imul(a, 1664525) + 1013904223) >>> 0
        b = (Math.imul(b, 22695477) + 1) >>> 0
        i = (a >>> 3) % length
        at = (b >>> 3) % end
        break
      }
    }
    if (at >= end) {
      at = 0
      i = directory.rangeEnd(i) % length
    }
  }
}

/** Up to `most` records of a directory's segments. */
export function recordsIn(arena: Arena, directory: Directory, bits: number, most: number): number[] {
  const found: number[] = []
  const keep = (ref: number): void => {
    if (found.length < most) found.push(ref)
  }
  for (let i = 0; i < directory.length && found.length < most; i = directory.rangeEnd(i))
    if (directory.segments[i] !== 0) eachRecord(arena, directory.segments[i]!, bits, keep)
  return found
}
