/**
 * A t-digest as a value.
 *
 *   fields    compression | count | total | min | max | merged count, weight | compressions | waiting | stamp
 *   block 1   the centroids, with room for a few more
 *
 * Redis buffers new observations, and merges them when the buffer is full and at every read or save, so its
 * answers depend on who has read when. Here each observation is a centroid of the ordered list, and only a
 * write that finds the list full compresses it. A read compresses a copy, and a save writes the list as it
 * is. So the same writes give the same digest on every server.
 */
import type { Blocks } from '../paged/blocks.ts'
import { addFields, addToField, field, setField } from '../paged/fields.ts'
import { Centroids } from './centroids.ts'
import { Copies } from './copies.ts'

export const COMPRESSION = 0
export const COUNT = 1
export const TOTAL = 2
export const MIN = 3
export const MAX = 4
/** The list after its last compression or load: only for TDIGEST.INFO. */
export const MERGED_COUNT = 5
export const MERGED_WEIGHT = 6
export const COMPRESSIONS = 7
/** The newest observations, at the end of the block: they go to their places in the list together. */
const WAITING = 8
/** New after each change, and unique in this process: tells whether a compressed copy is current. */
const STAMP = 9
const LIST = 1

const CENTROID_BYTES = 16
/** The block grows by this many centroids. */
const ROOM_STEP = 32
/** The most observations that are sorted at a time. */
const BATCH = 8192
const WAITING_MAX = 32

let lastStamp = 0
const stored = new Centroids(0)
const compressed = new Centroids(0)
const batch = new Centroids(BATCH)
const sorted = new Float64Array(BATCH)
const copies = new Copies()

/** A list is full with one centroid less. */
export function capacityOf(compression: number): number {
  return 6 * compression + 10
}

export function listBytes(count: number): number {
  return CENTROID_BYTES * count
}

/** Makes an empty digest of a value without blocks. */
export function createDigest(blocks: Blocks, compression: number): void {
  addFields(blocks, [compression, ...new Array<number>(STAMP).fill(0)])
  blocks.add(CENTROID_BYTES)
  clearDigest(blocks)
}

export function clearDigest(blocks: Blocks): void {
  fillDigest(blocks, new Centroids(0), 0)
}

/** Gives a digest a copy of a list, all of which counts as merged. */
export function fillDigest(blocks: Blocks, list: Centroids, compressions: number): void {
  const at = blocks.resize(LIST, listBytes(Math.max(1, list.count)))
  blocks.doubles.set(list.contents(), at >> 3)
  setField(blocks, COMPRESSIONS, compressions)
  setField(blocks, WAITING, 0)
  noteMerged(blocks, list)
  noteChange(blocks, list)
}

/** Makes `copy`, which has memory of its own, the digest's whole list. */
export function copyList(blocks: Blocks, copy: Centroids): Centroids {
  copy.copy(storedList(blocks))
  placeWaiting(copy, field(blocks, WAITING) | 0)
  return copy
}

/** The list that estimates are made from; valid until the next call. */
export function compressedList(blocks: Blocks): Centroids {
  const stamp = field(blocks, STAMP)
  const known = copies.find(stamp)
  if (known !== undefined) return known
  copyList(blocks, compressed).compress(field(blocks, COMPRESSION))
  return copies.keep(stamp, compressed)
}

/** Adds `values[0, count)`, which are finite. */
export function addValues(blocks: Blocks, values: Float64Array, count: number): void {
  const full = capacityOf(field(blocks, COMPRESSION)) - 1
  for (let done = 0; done < count;) {
    if (field(blocks, COUNT) >= full) compressStored(blocks)
    const waiting = field(blocks, WAITING)
    const length = Math.min(count - done, Math.max(1, full - field(blocks, COUNT)), BATCH - waiting)
    const bytes = listBytes(Math.ceil((field(blocks, COUNT) + length) / ROOM_STEP) * ROOM_STEP)
    if (blocks.size(LIST) === bytes) blocks.edit(LIST)
    else blocks.resize(LIST, bytes)
    const list = storedList(blocks)
    // With 0 added, -0 becomes 0: equal observations are then alike in every way.
    for (const end = done + length; done < end; done++) list.append(values[done]! + 0)
    const isDue = waiting + length >= WAITING_MAX
    if (isDue) placeWaiting(list, (waiting + length) | 0)
    setField(blocks, WAITING, isDue ? 0 : waiting + length)
    noteChange(blocks, list)
  }
}

function compressStored(blocks: Blocks): void {
  blocks.edit(LIST)
  const list = storedList(blocks)
  placeWaiting(list, field(blocks, WAITING) | 0)
  list.compress(field(blocks, COMPRESSION))
  setField(blocks, WAITING, 0)
  addToField(blocks, COMPRESSIONS, 1)
  noteMerged(blocks, list)
  noteChange(blocks, list)
}

/** The block as it is, in place; valid until the next call. */
function storedList(blocks: Blocks): Centroids {
  stored.count = field(blocks, COUNT) | 0
  stored.total = field(blocks, TOTAL)
  stored.min = field(blocks, MIN)
  stored.max = field(blocks, MAX)
  stored.at = blocks.read(LIST) >> 3
  stored.doubles = blocks.doubles
  return stored
}

/** Puts a list in order that ends with so many appended observations. */
function placeWaiting(list: Centroids, waiting: number): void {
  if (waiting === 0) return
  list.count -= waiting
  list.total -= waiting
  for (let i = 0; i < waiting; i++) sorted[i] = list.mean(list.count + i)
  sorted.subarray(0, waiting).sort()
  for (let i = 0; i < waiting; i++) batch.set(i, sorted[i]!, 1)
  list.insert(batch, 0, waiting)
}

function noteMerged(blocks: Blocks, { count, total }: Centroids): void {
  setField(blocks, MERGED_COUNT, count)
  setField(blocks, MERGED_WEIGHT, total)
}

function noteChange(blocks: Blocks, list: Centroids): void {
  setField(blocks, COUNT, list.count)
  setField(blocks, TOTAL, list.total)
  setField(blocks, MIN, list.min)
  setField(blocks, MAX, list.max)
  setField(blocks, STAMP, ++lastStamp)
}
