/**
 * The items of a Cuckoo filter (Fan et al., "Cuckoo Filter: Practically Better Than Bloom"). An item's
 * fingerprint is in one of two buckets of some layer: its hash names one, and bucket and fingerprint together
 * name the other. Nothing is random, and every choice of a slot is RedisBloom's, so the same commands leave
 * the same bytes in both. A `layer` here is the place of its fields.
 */

import { Murmur } from '../../../shared/bytes/murmur.ts'
import type { Blocks } from '../paged/blocks.ts'
import { addToField, field, fieldCount, setField } from '../paged/fields.ts'
import { byteAt, editByte, findByte, findUsedByte } from '../paged/flat-array.ts'
import { work } from '../work.ts'
import {
  BUCKET_SIZE,
  BUCKETS,
  DELETIONS,
  FIRST_LAYER,
  FIRST_PAGE,
  ITEMS,
  KICKS,
  LAYER_FIELDS,
  layerAt,
  removeLastLayer,
} from './layers.ts'

const EMPTY = 0
/** A filter of several layers is compacted when its deletions exceed this share of its items. */
const DELETED_SHARE = 0.1

/** What a filter knows of an item. */
export class Item {
  /** The lower half, which is all that chooses a bucket. */
  hash = 0
  fingerprint = 0
  private readonly murmur = new Murmur()

  of(bytes: Uint8Array, off: number, len: number): this {
    this.murmur.hash(bytes, off, len, 0)
    const { high, low } = this.murmur
    this.hash = low
    // The whole hash modulo 255, in which 2^16 is 1.
    this.fingerprint = (((high >>> 16) + (high & 0xffff) + (low >>> 16) + (low & 0xffff)) % 255) + 1
    return this
  }
}

export function hasItem(blocks: Blocks, { hash, fingerprint }: Item): boolean {
  for (let layer = lastLayer(blocks); layer >= FIRST_LAYER; layer -= LAYER_FIELDS)
    if (findSlot(blocks, layer, hash, fingerprint, fingerprint) >= 0) return true
  return false
}

/** Where an item's two buckets are the same, its fingerprints count twice, as in Redis. */
export function countItem(blocks: Blocks, { hash, fingerprint }: Item): number {
  let count = 0
  for (let layer = lastLayer(blocks); layer >= FIRST_LAYER; layer -= LAYER_FIELDS) {
    count += countIn(blocks, layer, hash, fingerprint)
    count += countIn(blocks, layer, otherHash(hash, fingerprint), fingerprint)
  }
  return count
}

/** False if there is no room: the filter is unchanged then. */
export function addItem(blocks: Blocks, { hash, fingerprint }: Item): boolean {
  let layer = lastLayer(blocks)
  while (layer >= FIRST_LAYER && !replace(blocks, layer, hash, fingerprint, EMPTY)) layer -= LAYER_FIELDS
  if (layer < FIRST_LAYER && !kickIn(blocks, lastLayer(blocks), hash, fingerprint)) return false
  addToField(blocks, ITEMS, 1)
  return true
}

export function deleteItem(blocks: Blocks, { hash, fingerprint }: Item): boolean {
  let layer = lastLayer(blocks)
  while (layer >= FIRST_LAYER && !replace(blocks, layer, hash, fingerprint, fingerprint))
    layer -= LAYER_FIELDS
  if (layer < FIRST_LAYER) return false
  // Loaded chunks may hold more fingerprints than their header has counted.
  const items = Math.max(0, field(blocks, ITEMS) - 1)
  setField(blocks, ITEMS, items)
  addToField(blocks, DELETIONS, 1)
  if (lastLayer(blocks) > FIRST_LAYER && field(blocks, DELETIONS) > items * DELETED_SHARE)
    compact(blocks, false)
  return true
}

/**
 * Moves fingerprints to older layers, and removes the last layers that become empty. Unless `isThorough`, it
 * ends at the first layer that stays.
 */
export function compact(blocks: Blocks, isThorough: boolean): void {
  for (let layer = lastLayer(blocks); layer > FIRST_LAYER; layer -= LAYER_FIELDS) {
    if (drain(blocks, layer) && layer === lastLayer(blocks)) removeLastLayer(blocks)
    else if (!isThorough) break
  }
  setField(blocks, DELETIONS, 0)
}

/** Moves each fingerprint of a layer to the oldest one that has room; true if none is left. */
function drain(blocks: Blocks, layer: number): boolean {
  const slots = layerAt(blocks, layer)
  const size = field(blocks, BUCKET_SIZE)
  let isEmpty = true
  for (let slot = findUsedByte(blocks, slots, 0); slot >= 0; slot = findUsedByte(blocks, slots, slot + 1)) {
    const fingerprint = byteAt(blocks, slots.first, slot)
    // An older layer has no more buckets, so the number of this one has all the bits of the hash that count.
    const bucket = (slot / size) | 0
    let older = FIRST_LAYER
    while (older < layer && !replace(blocks, older, bucket, fingerprint, EMPTY)) older += LAYER_FIELDS
    if (older < layer) swap(blocks, layer, slot, EMPTY)
    else isEmpty = false
  }
  return isEmpty
}

/**
 * Puts a fingerprint in the place of another, which goes to its other bucket, and so on. If that finds no
 * empty slot in time, all go back.
 */
function kickIn(blocks: Blocks, layer: number, hash: number, fingerprint: number): boolean {
  const size = field(blocks, BUCKET_SIZE) | 0
  const kicks = field(blocks, KICKS) | 0
  let homeless = fingerprint
  let bucket = hash
  for (let kick = 0; kick < kicks; kick++) {
    homeless = swap(blocks, layer, bucketStart(blocks, layer, bucket) + (kick % size), homeless)
    bucket = otherHash(bucket, homeless)
    const slot = findIn(blocks, layer, bucket, EMPTY)
    if (slot < 0) continue
    swap(blocks, layer, slot, homeless)
    return true
  }
  work.steps += 2 * kicks
  for (let kick = kicks - 1; kick >= 0; kick--) {
    bucket = otherHash(bucket, homeless)
    homeless = swap(blocks, layer, bucketStart(blocks, layer, bucket) + (kick % size), homeless)
  }
  return false
}

/** Finds `old`, the fingerprint or EMPTY, in the two buckets, and puts the other of the two in its place. */
function replace(blocks: Blocks, layer: number, hash: number, fingerprint: number, old: number): boolean {
  const slot = findSlot(blocks, layer, hash, fingerprint, old)
  if (slot >= 0) swap(blocks, layer, slot, old === EMPTY ? fingerprint : EMPTY)
  return slot >= 0
}

/** The first slot of the two buckets that holds `wanted`, or -1. */
function findSlot(blocks: Blocks, layer: number, hash: number, fingerprint: number, wanted: number): number {
  const slot = findIn(blocks, layer, hash, wanted)
  return slot >= 0 ? slot : findIn(blocks, layer, otherHash(hash, fingerprint), wanted)
}

function findIn(blocks: Blocks, layer: number, hash: number, wanted: number): number {
  const start = bucketStart(blocks, layer, hash)
  const size = field(blocks, BUCKET_SIZE)
  work.steps += 1 + (size >> 4)
  return findByte(blocks, firstPage(blocks, layer), start, start + size, wanted)
}

function countIn(blocks: Blocks, layer: number, hash: number, fingerprint: number): number {
  const first = firstPage(blocks, layer)
  const start = bucketStart(blocks, layer, hash)
  let count = 0
  for (let slot = start + field(blocks, BUCKET_SIZE) - 1; slot >= start; slot--)
    if (byteAt(blocks, first, slot) === fingerprint) count++
  return count
}

/** Returns what the slot held. */
function swap(blocks: Blocks, layer: number, slot: number, fingerprint: number): number {
  const at = editByte(blocks, firstPage(blocks, layer), slot)
  const { bytes } = blocks
  const old = bytes[at]!
  bytes[at] = fingerprint
  return old
}

function otherHash(hash: number, fingerprint: number): number {
  return hash ^ Math.imul(fingerprint, 0x5bd1e995)
}

function bucketStart(blocks: Blocks, layer: number, hash: number): number {
  return (hash & (field(blocks, layer + BUCKETS) - 1)) * field(blocks, BUCKET_SIZE)
}

function firstPage(blocks: Blocks, layer: number): number {
  return field(blocks, layer + FIRST_PAGE) | 0
}

function lastLayer(blocks: Blocks): number {
  return fieldCount(blocks) - LAYER_FIELDS
}
