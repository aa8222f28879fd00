/**
 * The codecs with which the RDB reader reads values of all types except plain strings, for all versions up to
 * 12.
 */
import { type TypeNumber, type } from '../../values/type-numbers.ts'
import { pagedCodecs } from '../paged/read-paged.ts'
import {
  TYPE_HASH,
  TYPE_HASH_2,
  TYPE_HASH_LISTPACK,
  TYPE_HASH_LISTPACK_EX,
  TYPE_HASH_METADATA,
  TYPE_HASH_ZIPLIST,
  TYPE_HASH_ZIPMAP,
  TYPE_LIST,
  TYPE_LIST_QUICKLIST,
  TYPE_LIST_QUICKLIST_2,
  TYPE_LIST_ZIPLIST,
  TYPE_SET,
  TYPE_SET_INTSET,
  TYPE_SET_LISTPACK,
  TYPE_STREAM_LISTPACKS,
  TYPE_STREAM_LISTPACKS_2,
  TYPE_STREAM_LISTPACKS_3,
  TYPE_STREAM_LISTPACKS_4,
  TYPE_STREAM_LISTPACKS_5,
  TYPE_ZSET,
  TYPE_ZSET_2,
  TYPE_ZSET_LISTPACK,
  TYPE_ZSET_ZIPLIST,
} from '../rdb-format.ts'
import { StreamRun } from '../stream/read-stream.ts'
import type { ValueBuilder } from './build-value.ts'
import type { RdbEntry, RdbTypeCodec } from './rdb-reader.ts'
import {
  listpackHash,
  plainHash,
  timedHash,
  timedListpackHash,
  valkeyHash,
  ziplistHash,
  zipmapHash,
} from './read-hash.ts'
import { plainList, quicklist, quicklist2, ziplistList } from './read-list.ts'
import { intsetSet, listpackSet, plainSet } from './read-set.ts'
import { binaryScores, listpackSortedSet, textScores, ziplistSortedSet } from './read-sorted-set.ts'
import { ElementsRun, PackedRun, Reading, type ValueForm } from './value-reading.ts'

/** Elements or a packed string; or a reader of its own. */
type Form = ValueForm | typeof StreamRun

/** The forms of each type, by type byte. */
const FORMS: { readonly [n in TypeNumber]: readonly (readonly [typeByte: number, form: Form])[] } = {
  // `rdb-reader.ts` reads strings itself.
  [type.string]: [],
  [type.list]: [
    [TYPE_LIST, plainList],
    [TYPE_LIST_ZIPLIST, ziplistList],
    [TYPE_LIST_QUICKLIST, quicklist],
    [TYPE_LIST_QUICKLIST_2, quicklist2],
  ],
  [type.set]: [
    [TYPE_SET, plainSet],
    [TYPE_SET_INTSET, intsetSet],
    [TYPE_SET_LISTPACK, listpackSet],
  ],
  [type.zset]: [
    [TYPE_ZSET, textScores],
    [TYPE_ZSET_2, binaryScores],
    [TYPE_ZSET_ZIPLIST, ziplistSortedSet],
    [TYPE_ZSET_LISTPACK, listpackSortedSet],
  ],
  [type.hash]: [
    [TYPE_HASH, plainHash],
    [TYPE_HASH_ZIPMAP, zipmapHash],
    [TYPE_HASH_ZIPLIST, ziplistHash],
    [TYPE_HASH_LISTPACK, listpackHash],
    [TYPE_HASH_2, valkeyHash],
    [TYPE_HASH_METADATA, timedHash],
    [TYPE_HASH_LISTPACK_EX, timedListpackHash],
  ],
  // Read by `pagedCodecs`.
  [type.module]: [],
  [type.array]: [],
  [type.stream]: [
    [TYPE_STREAM_LISTPACKS, StreamRun],
    [TYPE_STREAM_LISTPACKS_2, StreamRun],
    [TYPE_STREAM_LISTPACKS_3, StreamRun],
    [TYPE_STREAM_LISTPACKS_4, StreamRun],
    [TYPE_STREAM_LISTPACKS_5, StreamRun],
  ],
}

/**
 * Codecs that build values with `builder` and call `onValue` for each complete one. The owner then takes it
 * from the workbench; after an error or a truncated stream, the owner discards what `builder` holds. Empty
 * collections, which old bugs of Redis left in files, are skipped and reported to `onEmpty`; when that is
 * null, they are an error.
 */
export function valueCodecs(
  builder: ValueBuilder,
  onValue: (entry: RdbEntry) => void,
  onEmpty: ((entry: RdbEntry) => void) | null = null,
): ReadonlyMap<number, RdbTypeCodec> {
  const reading = new Reading(builder, onEmpty)
  const codecOf = (form: Form): RdbTypeCodec => {
    if (typeof form === 'function') {
      const OwnRun = form
      return { open: entry => new OwnRun(reading, entry, onValue) }
    }
    const Run = form.packed === undefined ? ElementsRun : PackedRun
    return { open: entry => new Run(form, reading, entry, onValue) }
  }
  const codecs = pagedCodecs(builder, onValue)
  for (const [typeByte, form] of Object.values(FORMS).flat()) codecs.set(typeByte, codecOf(form))
  return codecs
}
