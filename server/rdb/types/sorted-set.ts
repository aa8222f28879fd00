/** How sorted sets are stored: in RDB a listpack as it is in memory, others member by member; as ZADD. */
import type { SortedSets } from '../../values/sorted-set/sorted-set.ts'
import { sortedType } from '../../values/sorted-set/sorted-type.ts'
import { SortedWalk } from '../../values/sorted-set/sorted-walk.ts'
import { LARGE } from '../../values/value-owner.ts'
import { NO_FEATURES } from '../dialect.ts'
import { TYPE_ZSET, TYPE_ZSET_2, TYPE_ZSET_LISTPACK, TYPE_ZSET_ZIPLIST } from '../rdb-format.ts'
import { binaryScores, listpackSortedSet, textScores, ziplistSortedSet } from '../read/read-sorted-set.ts'
import { formCodecs } from '../read/value-reading.ts'
import { ElementWalk } from '../write/element-walk.ts'
import { shapeOfElements } from '../write/image.ts'
import type { CommandOutput, RdbOutput } from '../write/outputs.ts'
import type { OnMainThread, StoredType } from './stored-type.ts'

export const storedSortedSet: StoredType = {
  value: sortedType,
  features: () => NO_FEATURES,
  rdbType: meta => ((meta & LARGE) !== 0 ? TYPE_ZSET_2 : TYPE_ZSET_LISTPACK),
  writeRdb(out, owner) {
    const { meta, valueBytes, valueAt, valueLength } = owner.records
    if ((meta & LARGE) === 0) {
      out.writer.string(valueBytes, valueAt, valueLength)
      return false
    }
    const { zsets } = out.values
    zsets.open(owner)
    const length = zsets.length()
    out.writer.length(length)
    // The last member comes first, as in Redis: the reader then inserts each at the front.
    zsets.at(length - 1)
    do writeItem(out, zsets)
    while (zsets.backward())
    return false
  },
  writeCommands(out, owner, head) {
    const { zsets } = out.values
    zsets.open(owner)
    out.elements.begin(head, zsets.length())
    for (let p = zsets.walk(0); p >= 0; p = zsets.walk(p)) addItem(out, zsets)
    return false
  },
  parts: {
    writeRdb(out, { zsets }, ref) {
      zsets.loadEntry(ref)
      writeItem(out, zsets)
    },
    writeCommands(out, { zsets }, ref) {
      zsets.loadEntry(ref)
      addItem(out, zsets)
    },
  },
}

export const sortedSetOnMainThread: OnMainThread = {
  codecs: (reading, onValue) =>
    formCodecs(reading, onValue, [
      [TYPE_ZSET, textScores],
      [TYPE_ZSET_2, binaryScores],
      [TYPE_ZSET_ZIPLIST, ziplistSortedSet],
      [TYPE_ZSET_LISTPACK, listpackSortedSet],
    ]),
  walk(tools, owner, head) {
    const { values, items, tree } = tools
    values.zsets.open(owner)
    const shape = shapeOfElements(head, values.zsets.length())
    return new ElementWalk(tools, owner, shape, (root, save) => new SortedWalk(items, tree, root, save))
  },
}

function writeItem({ writer }: RdbOutput, { element, score }: SortedSets): void {
  writer.string(element.bytes, element.off, element.len)
  writer.binaryDouble(score)
}

function addItem({ elements, writer }: CommandOutput, { element, score }: SortedSets): void {
  elements.next('ZADD', 2)
  writer.double(score)
  writer.bytes(element.bytes, element.off, element.len)
}
