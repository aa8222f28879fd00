/** The row in `types.ts` for all types that Redis has in modules. */
import { latin1Bytes } from '../../../shared/bytes/text.ts'
import { type } from '../type-numbers.ts'
import { mix } from '../value-digest.ts'
import type { Collection, ValueType } from '../value-type.ts'
import { Blocks } from './blocks.ts'
import type { ItemWriter } from './paged-type.ts'
import { openPaged, savePaged } from './paged-types.ts'

const pagedCollection: Collection = {
  hasMembers: false,
  open: (values, owner) => void openPaged(values, owner),
  length: ({ blocks }) => blocks.count,
  // There is no empty form: the type's `load` makes the value.
  begin() {},
  copyLarge({ blocks }, detached, others, owner) {
    const original = others.blocks.openValue(owner)
    blocks.createValue(detached, original.kind).copy(original)
  },
  copyBlocks: () => false,
  copyPart: () => false,
  dismantle: ({ blocks }, root, budget) => blocks.open(root).dismantle(budget),
  compactor: Blocks.compactor,
  footprint: ({ blocks }, root) => blocks.open(root).footprint,
}

export const moduleType: ValueType = {
  number: type.module,
  name: 'module',
  encoding: () => 'raw',
  digest(digest, values, owner) {
    mix(digest, latin1Bytes(openPaged(values, owner).name))
    savePaged(values, owner, digestOfItems(digest))
  },
  collection: pagedCollection,
}

function digestOfItems(digest: Uint8Array): ItemWriter {
  const number = (n: number | bigint): void => mix(digest, latin1Bytes(String(n)))
  let pieces = Buffer.alloc(0)
  let filled = 0
  return {
    integer: number,
    double: number,
    string: bytes => mix(digest, bytes),
    beginString(length) {
      pieces = Buffer.alloc(length)
      filled = 0
    },
    raw(bytes) {
      pieces.set(bytes, filled)
      filled += bytes.length
      if (filled === pieces.length) mix(digest, pieces)
    },
  }
}
