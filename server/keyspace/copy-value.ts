/** COPY: builds a copy of a value, in the same encoding, in the keyspace's detached record. */
import { copyBytes } from '../../shared/bytes/copy.ts'
import { collectionType } from '../rdb/types/all.ts'
import { LP_EMPTY } from '../values/packed/listpack.ts'
import { layoutOf, typeOf } from '../values/type-numbers.ts'
import { ENCODING, LARGE } from '../values/value-owner.ts'
import type { Database } from './database.ts'
import type { Keyspace } from './keyspace.ts'

/**
 * Copies the collection that is loaded in `db.records`, for key `key[off, off + len)` and with the same
 * expiry.
 */
export function copyCollection(
  keyspace: Keyspace,
  db: Database,
  key: Uint8Array,
  off: number,
  len: number,
): void {
  const { detached } = keyspace
  const { meta, expireAt, valueBytes, valueAt, valueLength } = db.records
  const typeNumber = typeOf(meta)
  if ((meta & LARGE) === 0) {
    detached.begin(typeNumber, key, off, len, expireAt, valueLength)
    const { records } = detached
    copyBytes(valueBytes, valueAt, records.valueBytes, records.valueAt, valueLength)
    detached.setEncoding(meta & ENCODING)
    return
  }
  detached.begin(typeNumber, key, off, len, expireAt, LP_EMPTY)
  collectionType(layoutOf(meta)).copyLarge(keyspace.values, detached, keyspace.others, db)
}
