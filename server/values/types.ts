/**
 * All types of values, one row each. If a type is missing here, the code does not compile; and code that
 * depends on the type of a value has no default branch.
 */

import { arrayType } from './array/array-type.ts'
import { hashType } from './hash/hash-type.ts'
import { listType } from './list/list-type.ts'
import { moduleType, nativeType } from './paged/module-type.ts'
import { openPaged, pagedTypes } from './paged/paged-types.ts'
import { setType } from './set/set-type.ts'
import { sortedType } from './sorted-set/sorted-type.ts'
import { streamType } from './stream/stream-type.ts'
import { stringType } from './string/string-type.ts'
import { type TypeNumber, type, typeOf } from './type-numbers.ts'
import type { ValueOwner } from './value-owner.ts'
import type { Collection, ValueType } from './value-type.ts'
import type { Values } from './values.ts'

const ROWS: { readonly [n in TypeNumber]: ValueType } = {
  [type.string]: stringType,
  [type.list]: listType,
  [type.set]: setType,
  [type.zset]: sortedType,
  [type.hash]: hashType,
  [type.module]: moduleType,
  [type.stream]: streamType,
  [type.array]: nativeType(arrayType),
}

const valueTypes: readonly ValueType[] = Object.values(ROWS)

/** The type of the record with this word 0. */
export function valueType(meta: number): ValueType {
  return ROWS[typeOf(meta)]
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

/** The row of a type whose values have elements. */
export function collectionType(number: TypeNumber): Collection {
  return ROWS[number].collection!
}

/** One bit per type number: the types whose large values are tables of members. */
export const MEMBER_TABLES: number = valueTypes.reduce(
  (bits, { number, collection }) => (collection?.hasMembers ? bits | (1 << number) : bits),
  0,
)
