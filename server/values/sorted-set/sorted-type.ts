/** The value type for sorted sets. */
import { formatDouble17g } from '../../../shared/bytes/double.ts'
import { latin1Bytes } from '../../../shared/bytes/text.ts'
import { copyEntry } from '../table/copy-members.ts'
import { ZSET_KIND } from '../table/member-table.ts'
import { type } from '../type-numbers.ts'
import { DIGEST_BYTES, mix, mixSlice, xor } from '../value-digest.ts'
import { LARGE } from '../value-owner.ts'
import { HINT_MAX, type ValueType } from '../value-type.ts'
import { SortedCompactor } from './compact-sorted.ts'
import { copyItems } from './copy-items.ts'

/** The digest of one member and its score. */
const item = new Uint8Array(DIGEST_BYTES)

export const sortedType: ValueType = {
  number: type.zset,
  name: 'zset',
  encoding: ({ meta }) => ((meta & LARGE) !== 0 ? 'skiplist' : 'listpack'),
  /** Scores have 17 digits here, as in Redis 7.0; Redis 7.2 formats them with fpconv. */
  digest(digest, { zsets }, owner) {
    zsets.open(owner)
    zsets.at(0)
    do {
      item.fill(0)
      mixSlice(item, zsets.element)
      mix(item, latin1Bytes(formatDouble17g(zsets.score)))
      xor(digest, item)
    } while (zsets.forward())
  },
  collection: {
    hasMembers: true,
    open: ({ zsets }, owner) => zsets.open(owner),
    length: ({ zsets }) => zsets.length(),
    begin: ({ zsets }, owner, _limits, count) => zsets.create(owner, Math.min(count, HINT_MAX), 0),
    reserve: ({ zsets }, count) => zsets.reserve(count),
    copyLarge({ zsets }, detached, others, owner) {
      const from = others.zsets
      from.open(owner)
      // Announces a member longer than any limit, which makes it a tree.
      zsets.create(detached, from.length(), Number.POSITIVE_INFINITY)
      zsets.reserve(from.length())
      from.at(0)
      do {
        const { bytes, off, len } = from.element
        zsets.add(bytes, off, len, from.score)
      } while (from.forward())
    },
    copyBlocks: copyItems,
    copyPart: (copies, ref) => copyEntry(copies, ref, ZSET_KIND),
    dismantle: ({ zsets }, root, budget) => zsets.dismantle(root, budget),
    compactor: mover => new SortedCompactor(mover),
    footprint: ({ zsets }, root) => zsets.footprint(root),
  },
}
