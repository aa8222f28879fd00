/** The descriptors of all types. If a type number is missing here, the code does not compile. */
import { moduleType } from '../../values/paged/module-type.ts'
import { openPaged, pagedTypes } from '../../values/paged/paged-types.ts'
import { type TypeNumber, type, typeOf } from '../../values/type-numbers.ts'
import type { ValueOwner } from '../../values/value-owner.ts'
import type { Collection, ValueType } from '../../values/value-type.ts'
import type { Values } from '../../values/values.ts'
import { hashOnMainThread, storedHash } from './hash.ts'
import { listOnMainThread, storedList } from './list.ts'
import { pagedOnMainThread, storedArray, storedModule } from './paged.ts'
import { setOnMainThread, storedSet } from './set.ts'
import { sortedSetOnMainThread, storedSortedSet } from './sorted-set.ts'
import type { OnMainThread, StoredType } from './stored-type.ts'
import { storedStream, streamOnMainThread } from './stream.ts'
import { storedString, stringOnMainThread } from './string.ts'

const ROWS: { readonly [n in TypeNumber]: StoredType } = {
  [type.string]: storedString,
  [type.list]: storedList,
  [type.set]: storedSet,
  [type.zset]: storedSortedSet,
  [type.hash]: storedHash,
  [type.module]: storedModule,
  [type.stream]: storedStream,
  [type.array]: storedArray,
}

/** The rest of each row. The bundler leaves out an unused function, but not a table with computed keys. */
export function onMainThread(): { readonly [n in TypeNumber]: OnMainThread } {
  return {
    [type.string]: stringOnMainThread,
    [type.list]: listOnMainThread,
    [type.set]: setOnMainThread,
    [type.zset]: sortedSetOnMainThread,
    [type.hash]: hashOnMainThread,
    [type.module]: pagedOnMainThread,
    [type.stream]: streamOnMainThread,
    [type.array]: pagedOnMainThread,
  }
}

/** The descriptor for the record with this word 0. */
export function storedType(meta: number): StoredType {
  return ROWS[typeOf(meta)]
}

/** By type number. */
const valueTypes: readonly ValueType[] = Object.values(ROWS).map(({ value }) => value)

/** The type of the record with this word 0. */
export function valueType(meta: number): ValueType {
  return valueTypes[typeOf(meta)]!
}

/** Everything that TYPE can answer for a key. */
export const typeNames: readonly string[] = [
  ...valueTypes.filter(row => row !== moduleType),
  ...pagedTypes.filter(({ number }) => number === type.module),
].map(({ name }) => name)

/** TYPE's answer for the record that `owner` has loaded. */
export function typeName(values: Values, owner: ValueOwner): string {
  const row = valueType(owner.records.meta)
  return (row === moduleType ? openPaged(values, owner) : row).name
}

/** The methods of a type whose values have elements. */
export function collectionType(number: TypeNumber): Collection {
  return valueTypes[number]!.collection!
}

/** One bit per type number: the types whose large values are tables of members. */
export const MEMBER_TABLES: number = valueTypes.reduce(
  (bits, { number, collection }) => (collection?.hasMembers ? bits | (1 << number) : bits),
  0,
)
