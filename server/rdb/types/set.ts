/**
 * How sets are stored: in RDB an intset as it is in memory, others member by member; as SADD.
 *
 * Departs from Redis in the order of members, which is that of the table. Also, a small set of texts, a
 * listpack in memory, is written as a plain set, because Redis 7.2's own type for it is newer than 7.0.
 */
import { setType } from '../../values/set/set-type.ts'
import type { Slice } from '../../values/slice.ts'
import { MemberWalk } from '../../values/table/member-walk.ts'
import { VARIANT } from '../../values/value-owner.ts'
import { NO_FEATURES } from '../dialect.ts'
import { TYPE_SET, TYPE_SET_INTSET, TYPE_SET_LISTPACK } from '../rdb-format.ts'
import { intsetSet, listpackSet, plainSet } from '../read/read-set.ts'
import { formCodecs } from '../read/value-reading.ts'
import { ElementWalk } from '../write/element-walk.ts'
import { shapeOfElements } from '../write/image.ts'
import type { CommandOutput, RdbOutput } from '../write/outputs.ts'
import type { OnMainThread, StoredType } from './stored-type.ts'

export const storedSet: StoredType = {
  value: setType,
  features: () => NO_FEATURES,
  rdbType: meta => ((meta & VARIANT) !== 0 ? TYPE_SET_INTSET : TYPE_SET),
  writeRdb(out, owner) {
    const { meta, valueBytes, valueAt, valueLength } = owner.records
    if ((meta & VARIANT) !== 0) {
      out.writer.string(valueBytes, valueAt, valueLength)
      return false
    }
    const { sets } = out.values
    sets.open(owner)
    out.writer.length(sets.length())
    for (let p = sets.walk(0); p >= 0; p = sets.walk(p)) writeMember(out, sets.element)
    return false
  },
  writeCommands(out, owner, head) {
    const { sets } = out.values
    sets.open(owner)
    out.elements.begin(head, sets.length())
    for (let p = sets.walk(0); p >= 0; p = sets.walk(p)) addMember(out, sets.element)
    return false
  },
  parts: {
    writeRdb(out, { sets }, ref) {
      sets.loadEntry(ref)
      writeMember(out, sets.element)
    },
    writeCommands(out, { sets }, ref) {
      sets.loadEntry(ref)
      addMember(out, sets.element)
    },
  },
}

export const setOnMainThread: OnMainThread = {
  codecs: (reading, onValue) =>
    formCodecs(reading, onValue, [
      [TYPE_SET, plainSet],
      [TYPE_SET_INTSET, intsetSet],
      [TYPE_SET_LISTPACK, listpackSet],
    ]),
  walk(tools, owner, head) {
    const { sets } = tools.values
    sets.open(owner)
    const shape = shapeOfElements(head, sets.length())
    return new ElementWalk(tools, owner, shape, (root, save) => new MemberWalk(tools.sets, root, save))
  },
}

function writeMember({ writer }: RdbOutput, { bytes, off, len }: Slice): void {
  writer.string(bytes, off, len)
}

function addMember({ elements, writer }: CommandOutput, { bytes, off, len }: Slice): void {
  elements.next('SADD', 1)
  writer.bytes(bytes, off, len)
}
