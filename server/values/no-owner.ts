/**
 * An empty listpack without a record: what a flyweight points at before it is opened, or after its hash was
 * removed.
 */

import { LP_EMPTY, lpInit } from './packed/listpack.ts'
import type { ValueOwner } from './value-owner.ts'

const valueBytes = Buffer.alloc(LP_EMPTY)
lpInit(valueBytes, 0)

export const NO_OWNER: ValueOwner = {
  records: { valueBytes, valueAt: 0, valueLength: LP_EMPTY, meta: 0 },
  resizeValue() {},
  setEncoding() {},
}
