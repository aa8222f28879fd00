/** How lists are stored: in RDB node by node, a small list as one node; as RPUSH. */

import { listType } from '../../values/list/list-type.ts'
import { NodeWalk } from '../../values/list/node-walk.ts'
import { lpNext, lpRead } from '../../values/packed/listpack.ts'
import type { Slice } from '../../values/slice.ts'
import { LARGE } from '../../values/value-owner.ts'
import { NO_FEATURES } from '../dialect.ts'
import { TYPE_LIST, TYPE_LIST_QUICKLIST, TYPE_LIST_QUICKLIST_2, TYPE_LIST_ZIPLIST } from '../rdb-format.ts'
import { plainList, quicklist, quicklist2, ziplistList } from '../read/read-list.ts'
import { formCodecs } from '../read/value-reading.ts'
import { ElementWalk } from '../write/element-walk.ts'
import { UNTIMED } from '../write/image.ts'
import { countNodes, countPieces, writeNode, writePackedList } from '../write/list-nodes.ts'
import type { CommandOutput } from '../write/outputs.ts'
import type { OnMainThread, StoredType } from './stored-type.ts'

export const storedList: StoredType = {
  value: listType,
  features: () => NO_FEATURES,
  rdbType: () => TYPE_LIST_QUICKLIST_2,
  writeRdb(out, owner) {
    const { writer } = out
    const { meta, valueBytes, valueAt, valueLength } = owner.records
    if ((meta & LARGE) === 0) {
      writePackedList(out, valueBytes, valueAt, valueLength)
      return false
    }
    const { lists } = out.values
    lists.open(owner)
    const { node, head } = lists.quicklist
    writer.length(countNodes(lists.quicklist))
    for (let ref = head; ref !== 0; ref = node.next) writeNode(out, node, ref)
    return false
  },
  writeCommands(out, owner, head) {
    const { lists } = out.values
    lists.open(owner)
    out.elements.begin(head, lists.length())
    lists.seekEnd(true)
    do {
      lists.read()
      push(out, lists.element)
    } while (lists.next())
    return false
  },
  parts: {
    writeRdb: (out, { lists }, ref) => writeNode(out, lists.quicklist.node, ref),
    writeCommands(out, { lists }, ref) {
      const { node } = lists.quicklist
      node.load(ref)
      const { bytes, high } = node
      for (let p = node.low; p < high; p = lpNext(bytes, p)) {
        lpRead(bytes, p, lists.element)
        push(out, lists.element)
      }
    },
    shapeOf({ lists }, head, refs) {
      const { node } = lists.quicklist
      let elements = 0
      let parts = 0
      for (const ref of refs) {
        parts += countPieces(node, ref)
        elements += node.count
      }
      return { head, parts, elements, earliest: UNTIMED }
    },
  },
}

export const listOnMainThread: OnMainThread = {
  codecs: (reading, onValue) =>
    formCodecs(reading, onValue, [
      [TYPE_LIST, plainList],
      [TYPE_LIST_ZIPLIST, ziplistList],
      [TYPE_LIST_QUICKLIST, quicklist],
      [TYPE_LIST_QUICKLIST_2, quicklist2],
    ]),
  walk(tools, owner, head) {
    const { lists } = tools.values
    lists.open(owner)
    const shape = { head, parts: countNodes(lists.quicklist), elements: lists.length(), earliest: UNTIMED }
    return new ElementWalk(tools, owner, shape, () => new NodeWalk(lists.quicklist))
  },
}

function push({ elements, writer }: CommandOutput, { bytes, off, len }: Slice): void {
  elements.next('RPUSH', 1)
  writer.bytes(bytes, off, len)
}
