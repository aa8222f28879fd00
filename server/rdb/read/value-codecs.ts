/** The codecs with which the RDB reader reads values of all types except plain strings. */
import { onMainThread } from '../types/all.ts'
import type { ValueBuilder } from './build-value.ts'
import type { RdbEntry, RdbTypeCodec } from './rdb-codec.ts'
import { Reading } from './value-reading.ts'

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
  return new Map(Object.values(onMainThread()).flatMap(row => [...row.codecs(reading, onValue)]))
}
