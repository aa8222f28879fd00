/** The descriptors of all types. If a type number is missing here, the code does not compile. */
import { type TypeNumber, type, typeOf } from '../../values/type-numbers.ts'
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

/** The rest of each row. It is a function, because the bundler leaves out only a function that is unused. */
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
