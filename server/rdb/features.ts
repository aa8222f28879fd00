/** Finds the features that a value uses, which decide the dialect of its payload (`dialect.ts`). */
import { type Home, VARIANT } from '../values/home.ts'
import { type, typeOf } from '../values/type-numbers.ts'
import type { Values } from '../values/values.ts'
import { type Features, NO_FEATURES } from './dialect.ts'

/** Of the record that `home` has loaded. */
export function featuresOfValue(_values: Values, home: Home): Features {
  const { meta } = home.records
  return { ...NO_FEATURES, fieldExpiry: typeOf(meta) === type.hash && (meta & VARIANT) !== 0 }
}
