/**
 * How sets are stored: in RDB an intset as it is in memory, others member by member; as SADD.
 *
 * Departs from Redis in the order of members, which is that of the table. Also, a small set of texts, a
 * listpack in memory, is written as a plain set, because Redis 7.2's own type for it is newer than 7.0.
 *
 * Members that expire are written as in Redis 8.12: like the fields of a hash, without values.
 */

import { loadPart } from '../../values/set/load-part.ts'
import { SET_INTSET } from '../../values/set/set.ts'
import { setType } from '../../values/set/set-type.ts'
import type { Slice } from '../../values/slice.ts'
import { MemberWalk } from '../../values/table/member-walk.ts'
import { isTimedSet } from '../../values/type-numbers.ts'
import { ENCODING } from '../../values/value-owner.ts'
import { NO_FEATURES } from '../dialect.ts'
import {
  TYPE_SET,
  TYPE_SET_INTSET,
  TYPE_SET_LISTPACK,
  TYPE_SET_LISTPACK_EX,
  TYPE_SET_METADATA,
} from '../rdb-format.ts'
import { intsetSet, listpackSet, plainSet, timedListpackSet, timedSet } from '../read/read-set.ts'
import { formCodecs } from '../read/value-reading.ts'
import { ElementWalk } from '../write/element-walk.ts'
import { shapeOfElements, UNTIMED } from '../write/image.ts'
import type { CommandOutput, RdbOutput } from '../write/outputs.ts'
import { hashOnMainThread, storedHash } from './hash.ts'
import type { OnMainThread, StoredType } from './stored-type.ts'

export const storedSet: StoredType = {
  value: setType,
  features({ sets }, owner) {
    if (!isTimedSet(owner.records.meta)) return NO_FEATURES
    sets.open(owner)
    return { ...NO_FEATURES, memberExpiry: sets.nextExpiry() !== 0 }
  },
  rdbType(meta, { hasLaterForms }) {
    if ((meta & ENCODING) === SET_INTSET) return TYPE_SET_INTSET
    return hasLaterForms && isTimedSet(meta) ? TYPE_SET_METADATA : TYPE_SET
  },
  writeRdb(out, owner) {
    const { meta, valueBytes, valueAt, valueLength } = owner.records
    if ((meta & ENCODING) === SET_INTSET) {
      out.writer.string(valueBytes, valueAt, valueLength)
      return false
    }
    const { sets } = out.values
    sets.open(owner)
    const earliest = isTimedSet(meta) ? sets.nextExpiry() : UNTIMED
    writeEarliest(out, earliest)
    out.writer.length(sets.length())
    for (let p = sets.walk(0); p >= 0; p = sets.walk(p)) writeMember(out, sets.element, sets.expiry, earliest)
    return false
  },
  writeCommands(out, owner, head) {
    const { sets } = out.values
    sets.open(owner)
    if (isTimedSet(head.meta)) out.elements.alone(head)
    else out.elements.begin(head, sets.length())
    for (let p = sets.walk(0); p >= 0; p = sets.walk(p)) addMember(out, sets.element, sets.expiry)
    return false
  },
  parts: {
    beginRdb: (out, { earliest }) => writeEarliest(out, earliest),
    writeRdb: (out, { sets }, ref, { earliest }) =>
      writeMember(out, sets.element, loadPart(sets, ref), earliest),
    writeCommands: (out, { sets }, ref) => addMember(out, sets.element, loadPart(sets, ref)),
    shapeOf: (values, head, refs) =>
      isTimedSet(head.meta)
        ? storedHash.parts!.shapeOf!(values, head, refs)
        : shapeOfElements(head, refs.length),
  },
}

export const setOnMainThread: OnMainThread = {
  codecs: (reading, onValue) =>
    formCodecs(reading, onValue, [
      [TYPE_SET, plainSet],
      [TYPE_SET_INTSET, intsetSet],
      [TYPE_SET_LISTPACK, listpackSet],
      [TYPE_SET_LISTPACK_EX, timedListpackSet],
      [TYPE_SET_METADATA, timedSet],
    ]),
  walk(tools, owner, head) {
    if (isTimedSet(head.meta)) return hashOnMainThread.walk!(tools, owner, head)
    const { sets } = tools.values
    sets.open(owner)
    const shape = shapeOfElements(head, sets.length())
    return new ElementWalk(tools, owner, shape, (root, save) => new MemberWalk(tools.sets, root, save))
  },
}

function writeEarliest({ writer }: RdbOutput, earliest: number): void {
  if (earliest !== UNTIMED && writer.dialect.hasLaterForms) writer.int64LE(earliest)
}

/** A member's time comes first, and is relative to `earliest`; 0 for none. */
function writeMember(
  { writer }: RdbOutput,
  { bytes, off, len }: Slice,
  expiry: number,
  earliest: number,
): void {
  if (earliest !== UNTIMED && writer.dialect.hasLaterForms)
    writer.length(expiry === 0 ? 0 : expiry - earliest + 1)
  writer.string(bytes, off, len)
}

function addMember({ elements, writer }: CommandOutput, { bytes, off, len }: Slice, expiry: number): void {
  elements.next('SADD', 1)
  writer.bytes(bytes, off, len)
  if (expiry === 0) return
  writer.request(6, 'SPEXPIREAT')
  elements.key()
  writer.integer(expiry)
  writer.text('MEMBERS')
  writer.text('1')
  writer.bytes(bytes, off, len)
}
