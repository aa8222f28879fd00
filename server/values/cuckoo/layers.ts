/**
 * The shape of a Cuckoo filter: layers of buckets, whose slots hold a fingerprint of one byte, or 0. A layer
 * has `growth` times the buckets of the one before it, and always a power of two.
 *
 *   fields   bucket size | kicks | growth | items | deletions | for each layer: buckets | first page
 */
import type { Blocks } from '../paged/blocks.ts'
import { addFields, field, fieldCount, removeFields } from '../paged/fields.ts'
import { ARRAY_BYTES_MAX, addArray, type FlatArray, removeArray } from '../paged/flat-array.ts'

export const BUCKET_SIZE = 0
export const KICKS = 1
export const GROWTH = 2
export const ITEMS = 3
export const DELETIONS = 4
export const FIRST_LAYER = 5
export const BUCKETS = 0
export const FIRST_PAGE = 1
export const LAYER_FIELDS = 2

export const BUCKET_SIZE_MAX = 255
export const KICKS_MAX = 65_535
export const GROWTH_MAX = 32_768
export const LAYERS_MAX = 65_535

/** All of a filter except its fingerprints. */
export interface FilterHeader {
  readonly layerCount: number
  /** Of the first layer. */
  readonly buckets: number
  readonly items: number
  /** Since the last compaction. */
  readonly deletions: number
  readonly bucketSize: number
  /** The most fingerprints that an insertion moves. */
  readonly kicks: number
  /** 0: there is never a second layer. */
  readonly growth: number
}

export function planShape(capacity: number, bucketSize: number, kicks: number, growth: number): FilterHeader {
  const buckets = powerOfTwoFrom(Math.floor(capacity / bucketSize))
  return { layerCount: 1, buckets, items: 0, deletions: 0, bucketSize, kicks, growth: powerOfTwoFrom(growth) }
}

export function shapeOf(blocks: Blocks): FilterHeader {
  return {
    layerCount: layerCountOf(blocks),
    buckets: field(blocks, FIRST_LAYER + BUCKETS),
    items: field(blocks, ITEMS),
    deletions: field(blocks, DELETIONS),
    bucketSize: field(blocks, BUCKET_SIZE),
    kicks: field(blocks, KICKS),
    growth: field(blocks, GROWTH),
  }
}

export function isValidShape(shape: FilterHeader): boolean {
  const { layerCount, buckets, items, deletions, bucketSize, kicks, growth } = shape
  const isWithin = (n: number, most: number): boolean => n >= 1 && n <= most
  return (
    isWithin(layerCount, LAYERS_MAX) &&
    isWithin(bucketSize, BUCKET_SIZE_MAX) &&
    isWithin(kicks, KICKS_MAX) &&
    growth <= GROWTH_MAX &&
    isWithin(layerBytes(shape, layerCount - 1), ARRAY_BYTES_MAX) &&
    [buckets, growth].every(n => n === powerOfTwoFrom(n)) &&
    [items, deletions].every(Number.isSafeInteger)
  )
}

/** The size of layer n, counted from 0. */
export function layerBytes({ buckets, bucketSize, growth }: FilterHeader, n: number): number {
  return buckets * growth ** n * bucketSize
}

/** Begins a filter in a value without blocks. It needs its layers. */
export function beginFilter(
  blocks: Blocks,
  { bucketSize, kicks, growth, items, deletions }: FilterHeader,
): void {
  addFields(blocks, [bucketSize, kicks, growth, items, deletions])
}

/** Adds a layer whose slots are the array `first`, or else empty. */
export function addLayer(blocks: Blocks, bytes: number, first: number = addArray(blocks, bytes)): void {
  addFields(blocks, [bytes / field(blocks, BUCKET_SIZE), first])
}

export function removeLastLayer(blocks: Blocks): void {
  removeArray(blocks, layerAt(blocks, fieldCount(blocks) - LAYER_FIELDS))
  removeFields(blocks, LAYER_FIELDS)
}

export function layerCountOf(blocks: Blocks): number {
  return (fieldCount(blocks) - FIRST_LAYER) / LAYER_FIELDS
}

export function layersOf(blocks: Blocks): FlatArray[] {
  return Array.from({ length: layerCountOf(blocks) }, (_, n) =>
    layerAt(blocks, FIRST_LAYER + n * LAYER_FIELDS),
  )
}

/** The layer whose fields begin at `at`. */
export function layerAt(blocks: Blocks, at: number): FlatArray {
  const bytes = field(blocks, at + BUCKETS) * field(blocks, BUCKET_SIZE)
  return { first: field(blocks, at + FIRST_PAGE), bytes }
}

/** The least one that is not below n <= 2^32; 0 for 0. */
function powerOfTwoFrom(n: number): number {
  return n === 0 ? 0 : 2 ** (32 - Math.clz32(n - 1))
}
