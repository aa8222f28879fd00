/**
 * Brings blocks into the processor's cache before they are worked on. JavaScript has no instruction for it,
 * so a word of each is read: in so short a loop the cache misses overlap.
 */
import type { Arena } from './arena.ts'
import { segmentIndex, wordIndex } from './reference.ts'

/** Keeps V8 from removing the reads as dead code. */
const sink = new Int32Array(1)

/** Prefetches the blocks whose references are `refs[from, to)`. */
export function prefetchBlocks({ words }: Arena, refs: Int32Array, from: number, to: number): void {
  let sum = 0
  for (let at = from; at < to; at++) {
    const ref = refs[at]!
    sum ^= words[segmentIndex(ref)]![wordIndex(ref)]!
  }
  sink[0] = sum
}
