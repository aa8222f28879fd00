/**
 * The layout of a Top-K sketch.
 *
 *   fields    k | width | depth | decay | draws | the first page of the heap
 *   buckets   `depth` rows of `width` buckets: fingerprint | count
 *   heap      k fingerprints, then k counts, then k numbers of the blocks with the names; 0 for no name
 *   a name    the item's bytes, and a zero
 */
import type { Blocks } from '../paged/blocks.ts'
import { addFields, field, setField } from '../paged/fields.ts'
import { addArray } from '../paged/flat-array.ts'

export const K = 0
export const WIDTH = 1
export const DEPTH = 2
export const DECAY = 3
/** The state of the random numbers, as int32. */
export const DRAWS = 4
export const HEAP = 5
/** The first page of the buckets. */
export const BUCKETS = 1

const BUCKET_BYTES = 8
/** Of a heap's entry in the stored form, which is more than in memory. */
export const STORED_ENTRY_BYTES = 24
const ENTRY_BYTES = 12

export interface SketchParameters {
  readonly k: number
  readonly width: number
  readonly depth: number
  readonly decay: number
}

export function bucketBytes({ width, depth }: SketchParameters): number {
  return BUCKET_BYTES * width * depth
}

/** Begins a sketch in a value without blocks. It needs its heap. */
export function addBuckets(blocks: Blocks, shape: SketchParameters): void {
  addShape(blocks, shape)
  addArray(blocks, bucketBytes(shape))
}

/** `addBuckets` without the buckets, which must be the next array. */
export function addShape(blocks: Blocks, { k, width, depth, decay }: SketchParameters): void {
  addFields(blocks, [k, width, depth, decay, 0, 0])
}

export function addHeap(blocks: Blocks, k: number): void {
  setField(blocks, HEAP, addArray(blocks, ENTRY_BYTES * k))
}

export function shapeOf(blocks: Blocks): SketchParameters {
  const [k, width, depth] = [field(blocks, K), field(blocks, WIDTH), field(blocks, DEPTH)]
  return { k, width, depth, decay: field(blocks, DECAY) }
}
