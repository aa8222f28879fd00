/**
 * Prefetching for commands with many keys. In a large table each look-up waits for two cache misses, the
 * bucket's and the record's. Reading these first, in short loops of independent reads, lets the misses of
 * several keys overlap. `engine/lookahead.ts` does the same for the first keys of a pipeline's requests.
 *
 * Nothing is decided or changed here: a wrong guess only costs a read.
 */
import { hashBytes } from '../../shared/bytes/hash.ts'
import type { Args } from '../../shared/resp/args.ts'
import { type Arena, SEGMENT_MASK, SEGMENT_SHIFT } from '../memory/arena.ts'
import { candidate } from '../memory/buckets.ts'
import type { Table } from './table.ts'

/** A table with fewer keys is expected to be in the processor's cache. */
const TABLE_MIN = 16384
const KEYS_MIN = 3
/** More would push the first ones out of the cache before the command reads them. */
const KEYS_MAX = 4096
const BATCH = 32
/** Two cache lines of a record are read. */
const LINE_WORDS = 16

const hashes = new Int32Array(BATCH)
/** One reference per key: a bucket, later a record; 0 for none. The last element takes what was read. */
const refs = new Int32Array(BATCH + 1)

/** Prefetches the keys at the arguments `from`, `from + step` and so on, before `end`. */
export function prefetchKeys(table: Table, args: Args, from: number, step: number, end = args.argc): void {
  if (end - from < KEYS_MIN * step || table.count < TABLE_MIN) return
  const { arena } = table
  const { buf, off, len } = args
  const stop = Math.min(end, from + KEYS_MAX * step)
  for (let i = from; i < stop; ) {
    let count = 0
    for (; count < BATCH && i < stop; count++, i += step) {
      const hash = hashBytes(buf, off[i]!, len[i]!)
      hashes[count] = hash
      refs[count] = table.homeOf(hash, buf, off[i]!, len[i]!)
    }
    touch(arena, count, 0)
    for (let k = 0; k < count; k++) {
      const ref = refs[k]!
      if (ref === 0) continue
      refs[k] = candidate(arena.words[ref >>> SEGMENT_SHIFT]!, (ref & SEGMENT_MASK) << 1, hashes[k]!)
    }
    touch(arena, count, LINE_WORDS)
  }
}

/** Reads a word at each reference, and one that is `further` words on. */
function touch({ words }: Arena, count: number, further: number): void {
  let sum = 0
  for (let k = 0; k < count; k++) {
    const ref = refs[k]!
    const segment = words[ref >>> SEGMENT_SHIFT]!
    const w = (ref & SEGMENT_MASK) << 1
    sum ^= segment[w]! ^ segment[w + further]!
  }
  // Keeps V8 from removing the reads as dead code.
  refs[BATCH] = sum
}
