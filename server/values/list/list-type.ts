/** The value type for lists. */

import { type } from '../type-numbers.ts'
import { mixSlice } from '../value-digest.ts'
import { LARGE } from '../value-owner.ts'
import type { ValueType } from '../value-type.ts'
import { ListCompactor } from './compact-list.ts'
import { copyNode, copyNodes } from './copy-nodes.ts'

export const listType: ValueType = {
  number: type.list,
  name: 'list',
  encoding: ({ meta }) => ((meta & LARGE) !== 0 ? 'quicklist' : 'listpack'),
  digest(digest, { lists }, owner) {
    lists.open(owner)
    lists.seekEnd(true)
    do {
      lists.read()
      mixSlice(digest, lists.element)
    } while (lists.next())
  },
  collection: {
    hasMembers: false,
    open: ({ lists }, owner) => lists.open(owner),
    length: ({ lists }) => lists.length(),
    begin: ({ lists }, owner) => lists.open(owner),
    /** Copies node by node, with the original fill and compress depth. */
    copyLarge({ lists }, detached, others, owner) {
      const { quicklist } = others.lists
      const { node } = quicklist
      others.lists.open(owner)
      lists.begin(detached)
      lists.toQuicklist(quicklist.fill, quicklist.depth)
      for (let ref = quicklist.head; ref !== 0; ref = node.next) {
        node.load(ref)
        lists.quicklist.appendEntries(node.bytes, node.low, node.high, node.count)
      }
    },
    copyBlocks: copyNodes,
    copyPart: copyNode,
    dismantle: ({ lists }, root, budget) => lists.dismantle(root, budget),
    compactor: mover => new ListCompactor(mover),
    footprint: ({ lists }, root) => lists.footprint(root),
  },
}
