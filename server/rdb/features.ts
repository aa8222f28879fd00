/** Finds the features that a value uses, which decide the dialect of its payload (`dialect.ts`). */

import { type, typeOf } from '../values/type-numbers.ts'
import { VARIANT, type ValueOwner } from '../values/value-owner.ts'
import type { Values } from '../values/values.ts'
import { type Features, NO_FEATURES } from './dialect.ts'

/** Of the record that `owner` has loaded. */
export function featuresOfValue({ hashes, streams }: Values, owner: ValueOwner): Features {
  const { meta } = owner.records
  if (typeOf(meta) === type.array) return { ...NO_FEATURES, arrays: true }
  if (typeOf(meta) === type.stream) {
    streams.open(owner)
    return { ...NO_FEATURES, idempotency: streams.ledger !== 0, nack: streams.hasReleased() }
  }
  if (typeOf(meta) !== type.hash || (meta & VARIANT) === 0) return NO_FEATURES
  hashes.open(owner)
  return { ...NO_FEATURES, fieldExpiry: hashes.nextExpiry() !== 0 }
}
