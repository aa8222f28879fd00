/**
 * The table of members, for sets, hashes and sorted sets that are too large for their packed form. One object
 * serves all values of a type, one after the other. `member-segments.ts` has the structure, `member-entry.ts`
 * the parts of an entry:
 *
 *   [score, 8 bytes: sorted sets] length of the key [expiry, 12 bytes: EXPIRING] key [the rest: hashes]
 *
 * A length of up to 125 is stored in seven bits of one byte; 126 and 127 mean that two or four bytes follow.
 * The top bit of that byte is EXPIRING, for fields of a hash that have an expiry: ms since 1970 as a double,
 * and a word for the hash. The rest of a hash's entry is the length of the value, in the same form, and the
 * value.
 */

import { assert } from '../../../shared/bytes/assert.ts'
import { copyBytes, sameBytes } from '../../../shared/bytes/copy.ts'
import { hashBytes } from '../../../shared/bytes/hash.ts'
import type { Random } from '../../../shared/ports/random.ts'
import type { Arena } from '../../memory/arena.ts'
import {
  BUCKET_ENTRIES,
  BUCKET_WORDS,
  lowestEntry,
  MAX_BITS,
  matchTags,
  occupiedWords,
  REFS,
  tagsOf,
} from '../../memory/buckets.ts'
import { byteIndex, segmentIndex, wordIndex } from '../../memory/reference.ts'
import type { Walks } from '../../memory/walks.ts'
import { contentAt, EXPIRY_BYTES, entryBytes, lengthBytes, readLength, writeLength } from './member-entry.ts'
import { AHEAD_WORDS, DIRECTORY, MemberSegments, PROGRESS, ROOT_BYTES } from './member-segments.ts'

export const SET_KIND = 0
export const HASH_KIND = 1
export const ZSET_KIND = 2

/** One more than the highest hash. */
export const HASHES = 4294967296
/** After this many failed attempts, `sample` returns the next entry it finds. */
const DRAWS_MAX = 4096
/** A position of `walk` is a prefix times this, plus the index of a word in its segment. */
const PREFIX_UNIT = 4096

export class MemberTable extends MemberSegments {
  /** The entry that `walk` found, 0 at the end. */
  walked: number
  /** Set by `load`: the entry's bytes, its key, and a hash's value (in the same bytes). */
  keyBytes: Uint8Array
  keyAt: number
  keyLength: number
  valueAt: number
  valueLength: number
  private readonly isHash: boolean
  private readonly walks: Walks

  constructor(arena: Arena, kind: number) {
    super(arena, kind === ZSET_KIND ? 8 : 0)
    this.walked = 0
    this.keyBytes = Buffer.alloc(0)
    this.keyAt = 0
    this.keyLength = 0
    this.valueAt = 0
    this.valueLength = 0
    this.isHash = kind === HASH_KIND
    this.walks = arena.walks
  }

  // Finding
  // -------------------------------------------------------------------------------------------------------

  /** The entry whose key is `buf[off, off + len)`, or 0. */
  find(buf: Uint8Array, off: number, len: number): number {
    return this.findHashed(hashBytes(buf, off, len), buf, off, len)
  }

  findHashed(hash: number, buf: Uint8Array, off: number, len: number): number {
    this.hash = hash
    const segment = this.segmentOf(hash)
    if (segment === 0) return 0
    const words = this.arena.words[segmentIndex(segment)]!
    const base = wordIndex(segment)
    const tags = tagsOf(hash)
    const mask = (1 << this.bits) - 1
    let bucket = (hash & 0xff) >>> (MAX_BITS - this.bits)
    for (let probes = 0; probes <= mask; probes++) {
      const w = base + (bucket << 4)
      for (let i = 0; i < 3; i++) {
        let match = matchTags(words[w + i]!, tags)
        while (match !== 0) {
          const entry = (i << 2) + lowestEntry(match)
          const ref = words[w + REFS + entry]!
          if (this.hasKey(ref, buf, off, len)) {
            this.foundWords = words
            this.foundBucket = w
            this.foundEntry = entry
            return ref
          }
          match &= match - 1
        }
      }
      if (words[w + 3] === 0) return 0
      bucket = (bucket + 1) & mask
    }
    return 0
  }

  private hasKey(ref: number, buf: Uint8Array, off: number, len: number): boolean {
    const bytes = this.arena.bytes[segmentIndex(ref)]!
    const at = byteIndex(ref) + this.prefix
    if (readLength(bytes, at) !== len) return false
    return sameBytes(bytes, contentAt(bytes, at), buf, off, len)
  }

  /** Makes an entry that is known to be in the table the found one. */
  findRef(ref: number): void {
    this.hash = this.hashOf(ref)
    const segment = this.segmentOf(this.hash)
    const words = this.arena.words[segmentIndex(segment)]!
    const base = wordIndex(segment)
    const mask = (1 << this.bits) - 1
    let bucket = (this.hash & 0xff) >>> (MAX_BITS - this.bits)
    for (let probes = 0; probes <= mask; probes++) {
      const w = base + (bucket << 4)
      for (let entry = 0; entry < BUCKET_ENTRIES; entry++) {
        if (words[w + REFS + entry] !== ref) continue
        this.foundWords = words
        this.foundBucket = w
        this.foundEntry = entry
        return
      }
      bucket = (bucket + 1) & mask
    }
    assert(false, 'an entry is in its table')
  }

  /** Loads the key and value of an entry into the properties. */
  load(ref: number): void {
    const bytes = this.arena.bytes[segmentIndex(ref)]!
    const at = byteIndex(ref) + this.prefix
    const keyAt = contentAt(bytes, at)
    const length = readLength(bytes, at)
    this.keyBytes = bytes
    this.keyAt = keyAt
    this.keyLength = length
    if (!this.isHash) return
    const rest = keyAt + length
    this.valueAt = contentAt(bytes, rest)
    this.valueLength = readLength(bytes, rest)
  }

  /** Size of an entry as it was requested, in bytes. */
  entrySize(ref: number): number {
    const start = byteIndex(ref)
    return entryBytes(this.arena.bytes[segmentIndex(ref)]!, start, this.prefix, this.isHash)
  }

  // Changing
  // ------------------------------------------------------------------------------------------------------

  /**
   * Adds the key that `find` just missed: a new entry with `rest` bytes after the key, which the caller must
   * write (and the score before it, or the expiry if `flag` is EXPIRING). The key is loaded. Returns the
   * entry's reference.
   */
  insert(buf: Uint8Array, off: number, len: number, rest: number, flag = 0): number {
    const ref = this.newEntry(buf, off, len, rest, flag)
    this.addBytes(this.arena.goodSize(this.headBytes(len, flag) + len + rest))
    this.link(ref)
    if (this.walks.size !== 0) this.walks.entered(this.root, ref)
    return ref
  }

  /** `insert` without `find`, for a member that is known to be missing. */
  insertHashed(hash: number, buf: Uint8Array, off: number, len: number): void {
    this.hash = hash
    this.insert(buf, off, len, 0)
  }

  /** Creates an entry that is in no table yet; see `insert` and `replace`. */
  newEntry(buf: Uint8Array, off: number, len: number, rest: number, flag = 0): number {
    const head = this.headBytes(len, flag)
    const ref = this.arena.alloc(head + len + rest)
    const bytes = this.arena.bytes[segmentIndex(ref)]!
    const at = byteIndex(ref)
    writeLength(bytes, at + this.prefix, len)
    bytes[at + this.prefix]! |= flag
    const keyAt = at + head
    copyBytes(buf, off, bytes, keyAt, len)
    this.keyBytes = bytes
    this.keyAt = keyAt
    this.keyLength = len
    return ref
  }

  private headBytes(len: number, flag: number): number {
    return this.prefix + lengthBytes(len) + (flag === 0 ? 0 : EXPIRY_BYTES)
  }

  /** Replaces the found entry by a complete one with the same key; the caller frees the old one. */
  replace(ref: number): void {
    const at = this.foundBucket + REFS + this.foundEntry
    const old = this.foundWords[at]!
    if (this.walks.size !== 0) {
      this.walks.changing(this.root, old)
      this.walks.entered(this.root, ref)
    }
    this.addBytes(this.arena.goodSize(this.entrySize(ref)) - this.arena.goodSize(this.entrySize(old)))
    this.foundWords[at] = ref
  }

  /** Must be called before an entry changes in place. */
  touch(ref: number): void {
    if (this.walks.size !== 0) this.walks.changing(this.root, ref)
  }

  /** Frees an entry that `replace` removed. */
  freeEntry(ref: number): void {
    this.arena.free(ref, this.entrySize(ref))
  }

  /** Removes the found entry and frees it. */
  remove(): void {
    const ref = this.foundWords[this.foundBucket + REFS + this.foundEntry]!
    if (this.walks.size !== 0) this.walks.changing(this.root, ref)
    const size = this.entrySize(ref)
    this.addBytes(-this.arena.goodSize(size))
    this.unlink()
    this.arena.free(ref, size)
  }

  // Walks
  // ---------------------------------------------------------------------------------------------------------

  /** A random entry; the table must not be empty. */
  sample(random: Random): number {
    const entries = BUCKET_ENTRIES << this.bits
    let state = random.below(HASHES)
    for (let draws = 0; draws < DRAWS_MAX; draws++) {
      state = (state + 0x9e3779b9) | 0
      const draw = mix(state)
      const i = this.depth === 0 ? 0 : draw >>> (32 - this.depth)
      // A segment with several prefixes counts only for the first, or it would be chosen more often.
      if (this.first(i) !== i) continue
      const ref = this.at(i, (mix(draw) >>> 0) % entries)
      if (ref !== 0) return ref
    }
    this.walk(random.below(1 << this.depth) * PREFIX_UNIT + random.below(BUCKET_WORDS << this.bits))
    if (this.walked === 0) this.walk(0)
    return this.walked
  }

  private at(i: number, entry: number): number {
    const segment = this.segmentAt(i)
    if (segment === 0) return 0
    const bucket = (entry / BUCKET_ENTRIES) | 0
    const w = wordIndex(segment) + (bucket << 4)
    return this.arena.words[segmentIndex(segment)]![w + REFS + entry - bucket * BUCKET_ENTRIES]!
  }

  /**
   * Sets `walked` to the next entry at or after a position, 0 when there is none; returns the position after
   * it. A walk begins at 0 and is valid while the table does not change.
   */
  walk(position: number): number {
    const end = BUCKET_WORDS << this.bits
    let w = position & (PREFIX_UNIT - 1)
    let i = (position - w) / PREFIX_UNIT
    for (; i < 1 << this.depth; i = this.rangeEnd(i), w = 0) {
      const segment = this.segmentAt(i)
      if (segment === 0) continue
      const words = this.arena.words[segmentIndex(segment)]!
      const base = wordIndex(segment)
      w = this.nextWord(words, base, w)
      if (w === end) continue
      this.walked = words[base + w]!
      // After the last entry comes the next segment, not the next prefix: several may lead to this one.
      return w + 1 < end ? i * PREFIX_UNIT + w + 1 : this.rangeEnd(i) * PREFIX_UNIT
    }
    this.walked = 0
    return i * PREFIX_UNIT
  }

  /**
   * A `walk` in larger steps: lists up to AHEAD_WORDS entries in `refs`, and returns their number. Entries
   * must be left.
   */
  gatherAt(position: number, refs: Int32Array): number {
    const segment = this.segmentAt(Math.floor(position / PREFIX_UNIT))
    const from = wordIndex(segment) + (position & (PREFIX_UNIT - 1))
    return this.gather(this.arena.words[segmentIndex(segment)]!, from, refs)
  }

  afterGathered(position: number): number {
    const next = position + AHEAD_WORDS
    return next % PREFIX_UNIT > 0 ? next : this.rangeEnd(next / PREFIX_UNIT - 1) * PREFIX_UNIT
  }

  /** The first word from `w` on that holds a reference, in the segment at word `base`; or its end. */
  private nextWord(words: Int32Array, base: number, w: number): number {
    for (const end = BUCKET_WORDS << this.bits; w < end; w = (w | (BUCKET_WORDS - 1)) + 1) {
      if ((w & (AHEAD_WORDS - 1)) === 0) this.prefetch(words, base + w)
      const rest = occupiedWords(words, base + (w & -BUCKET_WORDS)) >>> (w & (BUCKET_WORDS - 1))
      if (rest !== 0) return w + 31 - Math.clz32(rest & -rest)
    }
    return w
  }

  /**
   * Collects in `refs` the entries of the segment for hash `from`, except those with a lower hash; returns
   * their number.
   */
  collect(from: number, refs: Int32Array): number {
    const i = this.prefixOf(from)
    const segment = this.segmentAt(i)
    if (segment === 0) return 0
    const words = this.arena.words[segmentIndex(segment)]!
    const base = wordIndex(segment)
    const whole = this.hashAt(this.first(i)) === from
    let count = 0
    for (let w = base, end = base + (BUCKET_WORDS << this.bits); w < end; w += BUCKET_WORDS) {
      for (let entry = REFS; entry < BUCKET_WORDS; entry++) {
        const ref = words[w + entry]!
        if (ref !== 0 && (whole || this.hashOf(ref) >>> 0 >= from)) refs[count++] = ref
      }
    }
    return count
  }

  /** The hash after the last one that leads to the same segment as `hash`; HASHES after the last of all. */
  segmentEnd(hash: number): number {
    return this.hashAt(this.rangeEnd(this.prefixOf(hash)))
  }

  private prefixOf(hash: number): number {
    return this.depth === 0 ? 0 : hash >>> (32 - this.depth)
  }

  /** The first hash with a prefix. */
  private hashAt(prefix: number): number {
    return prefix * 2 ** (32 - this.depth)
  }

  /** One step of SSCAN and similar commands: see `Table.scan` in the keyspace, whose cursors these are. */
  scan(cursor: number, emit: (ref: number) => void): number {
    const low = Math.floor(cursor / HASHES) & 0xff
    const i = this.depth === 0 ? 0 : (cursor % HASHES) >>> (32 - this.depth)
    const bucket = low >>> (MAX_BITS - this.bits)
    const segment = this.segmentAt(i)
    if (segment !== 0) this.emitHome(segment, bucket, emit)
    const next = this.rangeEnd(i)
    if (next < 1 << this.depth) return low * HASHES + ((next << (32 - this.depth)) >>> 0)
    const nextLow = (bucket + 1) << (MAX_BITS - this.bits)
    return nextLow < 256 ? nextLow * HASHES : 0
  }

  private emitHome(segment: number, home: number, emit: (ref: number) => void): void {
    const words = this.arena.words[segmentIndex(segment)]!
    const base = wordIndex(segment)
    const mask = (1 << this.bits) - 1
    // Unless entries were stored past the bucket before, all in this one are at home.
    const pure = words[base + (((home - 1) & mask) << 4) + 3] === 0
    let bucket = home
    for (let probes = 0; probes <= mask; probes++) {
      const w = base + (bucket << 4)
      for (let entry = REFS; entry < BUCKET_WORDS; entry++) {
        const ref = words[w + entry]!
        if (ref === 0) continue
        if ((pure && probes === 0) || (this.hashOf(ref) & 0xff) >>> (MAX_BITS - this.bits) === home) emit(ref)
      }
      if (words[w + 3] === 0) return
      bucket = (bucket + 1) & mask
    }
  }

  /**
   * Frees up to `budget` entries of a table without an owner; true when nothing is left, including the root.
   * `extra` is what it was created with.
   */
  dismantle(root: number, budget: number, extra: number): boolean {
    this.open(root)
    const { rootWords, rootAt, depth } = this
    const end = BUCKET_WORDS << this.bits
    let left = budget
    let w = rootWords[rootAt + PROGRESS]! & (PREFIX_UNIT - 1)
    let i = ((rootWords[rootAt + PROGRESS]! >>> 0) - w) / PREFIX_UNIT
    for (; i < 1 << depth; i = this.rangeEnd(i), w = 0) {
      const segment = this.segmentAt(i)
      if (segment === 0) continue
      const words = this.arena.words[segmentIndex(segment)]!
      const base = wordIndex(segment)
      for (; (w = this.nextWord(words, base, w)) < end; w++) {
        if (left-- === 0) {
          rootWords[rootAt + PROGRESS] = i * PREFIX_UNIT + w
          return false
        }
        this.freeEntry(words[base + w]!)
      }
      this.freeSegment(segment, this.bits)
    }
    if (depth > 0) this.arena.free(rootWords[rootAt + DIRECTORY]!, 8 << depth)
    this.arena.free(root, ROOT_BYTES + extra)
    return true
  }
}

/** Murmur3's finaliser: every bit of the input affects every bit of the output. */
function mix(x: number): number {
  x = Math.imul(x ^ (x >>> 16), 0x85ebca6b)
  x = Math.imul(x ^ (x >>> 13), 0xc2b2ae35)
  return x ^ (x >>> 16)
}
