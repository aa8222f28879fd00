/**
 * How paged values are stored: in RDB as the items of their `PagedType`; as RESTORE. All types that Redis has
 * in modules share one descriptor.
 */
import { arrayType } from '../../values/array/array-type.ts'
import { moduleType, nativeType } from '../../values/paged/module-type.ts'
import type { ValueType } from '../../values/value-type.ts'
import { type Features, NO_FEATURES } from '../dialect.ts'
import { PagedWalk } from '../paged/paged-walk.ts'
import { moduleCodecs } from '../paged/read-paged.ts'
import { writePaged } from '../paged/write-paged.ts'
import { TYPE_ARRAY, TYPE_MODULE_2 } from '../rdb-format.ts'
import type { OnMainThread, StoredType } from './stored-type.ts'

export const storedModule: StoredType = storedPaged(moduleType, TYPE_MODULE_2, NO_FEATURES)
export const storedArray: StoredType = storedPaged(nativeType(arrayType), TYPE_ARRAY, {
  ...NO_FEATURES,
  arrays: true,
})

export const pagedOnMainThread: OnMainThread = {
  codecs: moduleCodecs,
  walk: (tools, owner, head) => new PagedWalk(tools, owner, head),
}

function storedPaged(value: ValueType, typeByte: number, features: Features): StoredType {
  return {
    value,
    features: () => features,
    rdbType: () => typeByte,
    writeRdb: ({ writer, values, key }, owner) => writePaged(writer, values, owner, key),
    writeCommands: (out, owner, head) => out.restore(owner, head),
    parts: null,
  }
}
