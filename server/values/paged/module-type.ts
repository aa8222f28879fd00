/**
 * The value types for paged values: one for all types that Redis has in modules, one for each other.
 */
import { latin1Bytes } from '../../../shared/bytes/text.ts'
import { type } from '../type-numbers.ts'
import { mix } from '../value-digest.ts'
import type { ValueOwner } from '../value-owner.ts'
import type { Collection, ValueType } from '../value-type.ts'
import type { Values } from '../values.ts'
import { Blocks } from './blocks.ts'
import type { ItemWriter, PagedType } from './paged-type.ts'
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
  digest: digestPaged,
  collection: pagedCollection,
}

export function nativeType({ number, name, native }: PagedType): ValueType {
  return { number, name, encoding: () => native!.encoding, digest: digestPaged, collection: pagedCollection }
}

function digestPaged(digest: Uint8Array, values: Values, owner: ValueOwner): void {
  const paged = openPaged(values, owner)
  if (paged.digest !== undefined) paged.digest(digest, values.blocks)
  else {
    mix(digest, latin1Bytes(paged.name))
    savePaged(values, owner, digestOfItems(digest))
  }
}

function digestOfItems(digest: Uint8Array): ItemWriter {
  const number = (n: number | bigint): void => mix(digest, latin1Bytes(String(n)))
  let pieces = Buffer.alloc(0)
  let filled = 0
  return {
    integer: number,
    signed: number,
    double: number,
    string: (bytes, off = 0, len = bytes.length - off) => mix(digest, bytes, off, off + len),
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
