/** Finds the features that a value uses, which decide the dialect of its payload (`dialect.ts`). */
import { type Home, VARIANT } from '../values/home.ts'
import { type, typeOf } from '../values/type-numbers.ts'
import type { Values } from '../values/values.ts'
import { type Features, NO_FEATURES } from './dialect.ts'

/** Of the record that `home` has loaded. */
export function featuresOfValue({ hashes, streams }: Values, home: Home): Features {
  const { meta } = home.records
  if (typeOf(meta) === type.stream) {
    streams.open(home)
    return { ...NO_FEATURES, idempotency: streams.ledger !== 0, nack: streams.hasReleased() }
  }
  if (typeOf(meta) !== type.hash || (meta & VARIANT) === 0) return NO_FEATURES
  hashes.open(home)
  return { ...NO_FEATURES, fieldExpiry: hashes.nextExpiry() !== 0 }
}
