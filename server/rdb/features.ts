/** Finds the features that a value uses, which decide the dialect of its payload (`dialect.ts`). */

import type { ValueOwner } from '../values/value-owner.ts'
import type { Values } from '../values/values.ts'
import type { Features } from './dialect.ts'
import { storedType } from './types/all.ts'

/** Of the record that `owner` has loaded. */
export function featuresOfValue(values: Values, owner: ValueOwner): Features {
  return storedType(owner.records.meta).features(values, owner)
}
