/**
 * The type of t-digests, and their stored form. That form has no place for unmerged observations: all of our
 * list is written as merged, which for Redis is a digest like any other.
 */
import { field } from '../paged/fields.ts'
import { kind } from '../paged/kinds.ts'
import type { ItemReader, PagedType, Source } from '../paged/paged-type.ts'
import { type } from '../type-numbers.ts'
import { Centroids } from './centroids.ts'
import { COMPRESSION, COMPRESSIONS, capacityOf, copyList, createDigest, fillDigest } from './t-digest.ts'

/** Doubles that are saved or loaded in one step. */
const STEP = 1024
/** Redis counts centroids in 31 bits. */
const CAPACITY_MAX = 2 ** 31 - 1

export const tDigestType: PagedType = {
  number: type.module,
  kind: kind.tDigest,
  name: 'TDIS-TYPE',
  versions: [0],
  *save(blocks, out) {
    const list = copyList(blocks, new Centroids(0))
    const compression = field(blocks, COMPRESSION)
    for (const n of [compression, list.min, list.max]) out.double(n)
    for (const n of [capacityOf(compression), list.count, 0, field(blocks, COMPRESSIONS)]) out.integer(n)
    for (const n of [list.total, 0]) out.double(n)
    for (let i = 0; i < 2 * list.count; i++) {
      out.double(i < list.count ? list.mean(i) : list.weight(i - list.count))
      if (i % STEP === 0) yield
    }
  },
  *load(source) {
    const head = yield* source.take(readHead)
    const { compression, capacity, count, compressions } = head
    if (!Number.isInteger(compression) || compression < 1 || capacity !== capacityOf(compression))
      source.fail('an impossible compression')
    if (capacity > CAPACITY_MAX || count > capacity || !Number.isSafeInteger(compressions))
      source.fail('impossible counts')
    // Redis merges before it saves, but not a single observation, which is then only in min and max.
    const isSingle = count === 0 && head.unmergedCount === 1 && head.unmergedWeight === 1
    if (!isSingle && (head.unmergedCount !== 0 || head.unmergedWeight !== 0))
      source.fail('unmerged centroids')
    const doubles = isSingle ? [head.min, 1] : yield* takeDoubles(source, 2 * count)
    const list = listOf(doubles, head.min, head.max)
    if (!isValid(list) || list.total !== head.mergedWeight + head.unmergedWeight)
      source.fail('impossible centroids')
    const blocks = source.values.blocks.createValue(source.owner, kind.tDigest)
    createDigest(blocks, compression)
    fillDigest(blocks, list, compressions)
  },
}

function readHead(items: ItemReader) {
  return {
    compression: items.double(),
    min: items.double(),
    max: items.double(),
    capacity: items.integer(),
    count: items.integer(),
    unmergedCount: items.integer(),
    compressions: items.integer(),
    mergedWeight: items.double(),
    unmergedWeight: items.double(),
  }
}

function* takeDoubles(source: Source, count: number): Generator<void, number[]> {
  const doubles: number[] = []
  while (doubles.length < count) {
    const length = Math.min(STEP, count - doubles.length)
    doubles.push(...(yield* source.take(items => Array.from({ length }, () => items.double()))))
  }
  return doubles
}

/** `doubles` are all means, and then all weights. */
function listOf(doubles: readonly number[], min: number, max: number): Centroids {
  const count = doubles.length / 2
  const list = new Centroids(count)
  for (let i = 0; i < count; i++) {
    list.set(i, doubles[i]!, doubles[count + i]!)
    list.total += list.weight(i)
  }
  list.count = count
  return count === 0 ? list : Object.assign(list, { min, max })
}

function isValid(list: Centroids): boolean {
  for (let i = 0; i < list.count; i++) {
    const isInOrder = list.mean(i) >= (i === 0 ? list.min : list.mean(i - 1)) && list.mean(i) <= list.max
    if (!isInOrder || !Number.isInteger(list.weight(i)) || list.weight(i) < 1) return false
  }
  return Number.isSafeInteger(list.total) && Number.isFinite(list.min) && Number.isFinite(list.max)
}
