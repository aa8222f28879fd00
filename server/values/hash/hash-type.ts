/** The value type for hashes. */
import { latin1Bytes } from '../../../shared/bytes/text.ts'
import { copyEntry, copyMembers } from '../table/copy-members.ts'
import { HASH_KIND } from '../table/member-table.ts'
import { type } from '../type-numbers.ts'
import { DIGEST_BYTES, mixSlice, xor } from '../value-digest.ts'
import { LARGE, VARIANT } from '../value-owner.ts'
import { HINT_MAX, type ValueType } from '../value-type.ts'
import { HashCompactor } from './compact-hash.ts'

const FIELD_EXPIRES_MARK = latin1Bytes('!!hexpire!!')

/** The digest of one field and its value. */
const pair = new Uint8Array(DIGEST_BYTES)

export const hashType: ValueType = {
  number: type.hash,
  name: 'hash',
  encoding({ meta }) {
    if ((meta & LARGE) !== 0) return 'hashtable'
    return (meta & VARIANT) !== 0 ? 'listpackex' : 'listpack'
  },
  digest(digest, { hashes }, owner) {
    const { element, value } = hashes
    hashes.open(owner)
    for (let p = hashes.walk(0); p >= 0; p = hashes.walk(p)) {
      pair.fill(0)
      mixSlice(pair, element)
      mixSlice(pair, value)
      if (hashes.expiry !== 0) xor(pair, FIELD_EXPIRES_MARK)
      xor(digest, pair)
    }
  },
  collection: {
    hasMembers: true,
    open: ({ hashes }, owner) => hashes.open(owner),
    length: ({ hashes }) => hashes.length(),
    begin({ hashes }, owner, limits, count) {
      hashes.open(owner)
      hashes.prepare(Math.min(count, Math.max(HINT_MAX, limits.hashMaxListpackEntries + 1)), 0, 0)
    },
    reserve: ({ hashes }, count) => hashes.reserve(count),
    copyLarge: ({ hashes }, detached, _others, owner) => hashes.copyLarge(owner, detached),
    copyBlocks: (copies, root) => copyMembers(copies, root, HASH_KIND),
    copyPart: (copies, ref) => copyEntry(copies, ref, HASH_KIND),
    dismantle: ({ hashes }, root, budget) => hashes.dismantle(root, budget),
    compactor: mover => new HashCompactor(mover),
    footprint: ({ hashes }, root) => hashes.footprint(root),
  },
}
