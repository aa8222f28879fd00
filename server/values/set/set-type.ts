/** The value type for sets. */

import { latin1Bytes } from '../../../shared/bytes/text.ts'
import { cloneMembers } from '../table/clone-members.ts'
import { MemberCompactor } from '../table/compact-members.ts'
import { copyEntry, copyMembers } from '../table/copy-members.ts'
import { SET_KIND } from '../table/member-table.ts'
import { type } from '../type-numbers.ts'
import { xor } from '../value-digest.ts'
import { LARGE, VARIANT } from '../value-owner.ts'
import { HINT_MAX, type ValueType } from '../value-type.ts'
import { SET_INTSET, SET_TABLE } from './set.ts'

const MEMBER_EXPIRES_MARK = latin1Bytes('!!sexpire!!')

export const setType: ValueType = {
  number: type.set,
  name: 'set',
  encoding({ meta }) {
    if ((meta & LARGE) !== 0) return 'hashtable'
    return (meta & VARIANT) !== 0 ? 'intset' : 'listpack'
  },
  digest(digest, { sets }, owner) {
    const { element } = sets
    sets.open(owner)
    for (let p = sets.walk(0); p >= 0; p = sets.walk(p)) {
      xor(digest, element.bytes, element.off, element.off + element.len)
      if (sets.expiry === 0) continue
      xor(
        digest,
        Buffer.concat([MEMBER_EXPIRES_MARK, element.bytes.subarray(element.off, element.off + element.len)]),
      )
    }
  },
  collection: {
    hasMembers: true,
    open: ({ sets }, owner) => sets.open(owner),
    length: ({ sets }) => sets.length(),
    begin({ sets }, owner, limits, count) {
      // An intset becomes a listpack with the first text.
      const table = count > limits.setMaxIntsetEntries
      sets.begin(owner, table ? SET_TABLE : SET_INTSET, Math.min(count, HINT_MAX))
    },
    reserve({ sets }, count) {
      if (sets.encoding === SET_TABLE) sets.table.reserve(count)
    },
    copyLarge: ({ sets }, detached, _others, owner) => cloneMembers(sets.arena, owner, detached, false, 0),
    copyBlocks: (copies, root) => copyMembers(copies, root, SET_KIND),
    copyPart: (copies, ref) => copyEntry(copies, ref, SET_KIND),
    dismantle: ({ sets }, root, budget) => sets.dismantle(root, budget),
    compactor: mover => new MemberCompactor(mover, SET_KIND, 0),
    footprint: ({ sets }, root) => sets.footprint(root),
  },
}
