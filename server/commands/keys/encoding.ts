/** The encoding and reference count of a value in Redis's terms, for OBJECT and DEBUG OBJECT. */
import { parseSafeInteger } from '../../../shared/bytes/integer.ts'
import type { Settings } from '../../config/settings.ts'
import type { Records } from '../../keyspace/records.ts'
import { valueType } from '../../rdb/types/all.ts'
import { UNSHARED } from '../../values/string/string-forms.ts'

const SHARED_INTEGERS = 10_000
/** Redis's reference count of shared objects, which are never counted. */
const SHARED_REFERENCES = 2147483647

/** The encoding of the loaded record's value. */
export function encodingOf(records: Records): string {
  return valueType(records.meta).encoding(records)
}

/**
 * References to the value of the loaded record. Redis shares the integers 0 to 9999 among keys, unless
 * eviction by LRU, LFU or LRM needs an access clock for each key.
 */
export function refcountOf(records: Records, { maxmemoryBytes, maxmemoryPolicy }: Settings): number {
  const ownClocks = maxmemoryBytes > 0 && /-(lru|lfu|lrm)$/.test(maxmemoryPolicy)
  if (ownClocks || (records.meta & UNSHARED) === UNSHARED || encodingOf(records) !== 'int') return 1
  const n = parseSafeInteger(records.valueBytes, records.valueAt, records.valueLength)
  return n >= 0 && n < SHARED_INTEGERS ? SHARED_REFERENCES : 1
}
