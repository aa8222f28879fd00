/**
 * The items of a Top-K sketch (Gong et al., "HeavyKeeper"). An item has one bucket in each row. Where another
 * item holds that bucket, each occurrence lowers its count with the probability decay^count, and takes the
 * bucket at 0.
 *
 * Redis asks the C library for those chances, so its replicas drift. Here they come from a generator whose
 * state is part of the value and of its stored form, and are computed by multiplication alone: the same
 * commands give the same sketch on every server.
 */

import { murmur32 } from '../../../shared/bytes/murmur.ts'
import { Rows } from '../count-min/rows.ts'
import type { Blocks } from '../paged/blocks.ts'
import { field, setField } from '../paged/fields.ts'
import { editWord, wordAt } from '../paged/flat-array.ts'
import { work } from '../work.ts'
import { addName, type Heap, NO_NAME } from './heap.ts'
import { BUCKETS, DECAY, DEPTH, DRAWS, WIDTH } from './layout.ts'

const FINGERPRINT_SEED = 1919
const COUNT_MAX = 2 ** 32 - 1
const DRAW_RANGE = 2 ** 30
export const DRAWS_PER_STEP = 8

const rows = new Rows(BUCKETS, 2)

/** Returns the name that has left the heap, whose block the caller must remove; or NO_NAME. */
export function addItem(heap: Heap, bytes: Uint8Array, off: number, len: number, amount: number): number {
  const { blocks } = heap
  const depth = field(blocks, DEPTH) | 0
  rows.locate(blocks, field(blocks, WIDTH) | 0, depth, bytes, off, len)
  const fingerprint = murmur32(bytes, off, len, FINGERPRINT_SEED)
  let count = 0
  for (let row = 0; row < depth; row++) {
    count = Math.max(count, addToBucket(blocks, rows.cell(row), fingerprint, amount))
  }
  if (count < heap.count(0)) return NO_NAME
  const entry = heap.find(fingerprint, bytes, off, len)
  if (entry >= 0) {
    heap.sink(entry, fingerprint, count, heap.name(entry))
    return NO_NAME
  }
  const expelled = heap.name(0)
  heap.sink(0, fingerprint, count, addName(blocks, bytes, off, len))
  return expelled
}

export function isListed(heap: Heap, bytes: Uint8Array, off: number, len: number): boolean {
  return heap.find(murmur32(bytes, off, len, FINGERPRINT_SEED), bytes, off, len) >= 0
}

/**
 * The greatest count in the item's buckets. As in Redis, 0 for a listed item that is below the list's least.
 */
export function countOf(heap: Heap, bytes: Uint8Array, off: number, len: number): number {
  const { blocks } = heap
  const depth = field(blocks, DEPTH) | 0
  rows.locate(blocks, field(blocks, WIDTH) | 0, depth, bytes, off, len)
  const fingerprint = murmur32(bytes, off, len, FINGERPRINT_SEED)
  let count = 0
  for (let row = 0; row < depth; row++) {
    const bucket = rows.cell(row)
    if (wordAt(blocks, BUCKETS, bucket) === fingerprint)
      count = Math.max(count, wordAt(blocks, BUCKETS, bucket + 1) >>> 0)
  }
  return count > 0 && count < heap.count(0) && heap.find(fingerprint, bytes, off, len) >= 0 ? 0 : count
}

/** Returns the bucket's count if the item holds it now, and otherwise 0. */
function addToBucket(blocks: Blocks, bucket: number, fingerprint: number, amount: number): number {
  const at = editWord(blocks, BUCKETS, bucket)
  const { words } = blocks
  let count = words[at + 1]! >>> 0
  let left = amount
  if (count > 0 && words[at] !== fingerprint) {
    const decay = field(blocks, DECAY)
    let draws = field(blocks, DRAWS) | 0
    for (let chance = chanceOf(decay, count); left > 0 && chance > 0; left--) {
      draws = (draws + 0x9e3779b9) | 0
      if (drawOf(draws ^ fingerprint) >= chance) continue
      if (--count === 0) break
      work.steps++
      chance = chanceOf(decay, count)
    }
    work.steps += (amount - left) / DRAWS_PER_STEP
    setField(blocks, DRAWS, draws)
    words[at + 1] = count
    if (count > 0) return 0
  }
  count = Math.min(count + left, COUNT_MAX)
  words[at] = fingerprint
  words[at + 1] = count
  return count
}

/** decay^count, in parts of DRAW_RANGE. `**` may round differently from one system to another. */
function chanceOf(decay: number, count: number): number {
  let chance = DRAW_RANGE
  for (let bits = count, power = decay; bits !== 0 && chance >= 1; bits >>>= 1, power *= power)
    if ((bits & 1) !== 0) chance *= power
  return chance | 0
}

/** A number below DRAW_RANGE, in which every bit of `state` affects every bit. */
function drawOf(state: number): number {
  const once = Math.imul(state ^ (state >>> 16), 0x85ebca6b)
  const twice = Math.imul(once ^ (once >>> 13), 0xc2b2ae35)
  return (twice ^ (twice >>> 16)) >>> 2
}
