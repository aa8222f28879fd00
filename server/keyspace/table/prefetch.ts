/**
 * Prefetching for commands with many keys. In a large table each look-up waits for two cache misses, the
 * bucket's and the record's. Reading these first, in short loops of independent reads, lets the misses of
 * several keys overlap. `engine/lookahead.ts` does the same for the first keys of a pipeline's requests.
 *
 * Nothing is decided or changed here: a wrong guess only costs a read.
 */
import { hashBytes } from '../../../shared/bytes/hash.ts'
import type { Args } from '../../../shared/resp/args.ts'
import type { Arena } from '../../memory/arena.ts'
import { candidate } from '../../memory/buckets.ts'
import { segmentIndex, wordIndex } from '../../memory/reference.ts'
import type { Table } from './table.ts'

/** A table with fewer entries is expected to be in the processor's cache. */
export const ENTRIES_MIN = 16384
const KEYS_MIN = 3
/** More would push the first ones out of the cache before the command reads them. */
const KEYS_MAX = 4096
const BATCH = 32
/** Two cache lines of a record or an entry are read. */
export const LINE_WORDS = 16

const hashes = new Int32Array(BATCH)
/** One reference per key: a bucket, later a record; 0 for none. */
const refs = new Int32Array(BATCH)
/** Keeps V8 from removing the reads as dead code. */
const read = new Int32Array(1)

/** Prefetches the keys at the arguments `from`, `from + step` and so on, before `end`. */
export function prefetchKeys(table: Table, args: Args, from: number, step: number, end = args.argc): void {
  if (end - from < KEYS_MIN * step || table.count < ENTRIES_MIN) return
  const { arena } = table
  const { buf, off, len } = args
  const stop = Math.min(end, from + KEYS_MAX * step)
  for (let i = from; i < stop;) {
    let count = 0
    for (; count < BATCH && i < stop; count++, i += step) {
      const hash = hashBytes(buf, off[i]!, len[i]!)
      hashes[count] = hash
      refs[count] = table.homeOf(hash, buf, off[i]!, len[i]!)
    }
    touch(arena, refs, count, 0)
    toCandidates(arena, refs, hashes, count)
    touch(arena, refs, count, LINE_WORDS)
  }
}

/** Replaces each bucket in `refs` by the reference that will probably be found there. */
export function toCandidates({ words }: Arena, refs: Int32Array, hashes: Int32Array, count: number): void {
  for (let i = 0; i < count; i++) {
    const ref = refs[i]!
    if (ref !== 0) refs[i] = candidate(words[segmentIndex(ref)]!, wordIndex(ref), hashes[i]!)
  }
}

/** Reads a word at each reference, and one that is `further` words on. */
export function touch({ words }: Arena, refs: Int32Array, count: number, further: number): void {
  let sum = 0
  for (let i = 0; i < count; i++) {
    const ref = refs[i]!
    const segment = words[segmentIndex(ref)]!
    const w = wordIndex(ref)
    sum ^= segment[w]! ^ segment[w + further]!
  }
  read[0] = sum
}
