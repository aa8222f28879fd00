/** All paged types, one row each. */

import { arrayType } from '../array/array-type.ts'
import { bloomType } from '../bloom/bloom-type.ts'
import { countMinType } from '../count-min/count-min-type.ts'
import { cuckooType } from '../cuckoo/cuckoo-type.ts'
import { jsonType } from '../json/json-type.ts'
import { tDigestType } from '../t-digest/t-digest-type.ts'
import { seriesType } from '../time-series/series-type.ts'
import { topKType } from '../top-k/top-k-type.ts'
import { LARGE, type ValueOwner } from '../value-owner.ts'
import type { Values } from '../values.ts'
import { vectorSetType } from '../vector-set/vector-set-type.ts'
import type { Blocks } from './blocks.ts'
import { type Kind, kind } from './kinds.ts'
import { type ItemWriter, NO_KEY, type PagedType } from './paged-type.ts'

const ROWS: { readonly [k in Kind]: PagedType } = {
  [kind.json]: jsonType,
  [kind.vectorSet]: vectorSetType,
  [kind.bloom]: bloomType,
  [kind.cuckoo]: cuckooType,
  [kind.countMin]: countMinType,
  [kind.topK]: topKType,
  [kind.tDigest]: tDigestType,
  [kind.array]: arrayType,
  [kind.timeSeries]: seriesType,
}

export const pagedTypes: readonly PagedType[] = Object.values(ROWS)

export function typeOfBlocks(blocks: Blocks): PagedType {
  return ROWS[blocks.kind as Kind]
}

/**
 * The type of the owner's value, which it opens in `values.blocks`. Only a short JSON document has no blocks:
 * its text is in its record.
 */
export function openPaged({ blocks }: Values, owner: ValueOwner): PagedType {
  return (owner.records.meta & LARGE) === 0 ? jsonType : typeOfBlocks(blocks.openValue(owner))
}

/** Writes all items of the value that `openPaged` has opened. */
export function savePaged({ blocks }: Values, { records }: ValueOwner, out: ItemWriter, key = NO_KEY): void {
  const { meta, valueBytes, valueAt, valueLength } = records
  if ((meta & LARGE) === 0) out.string(valueBytes.subarray(valueAt, valueAt + valueLength))
  else for (const _ of typeOfBlocks(blocks).save(blocks, out, key));
}
