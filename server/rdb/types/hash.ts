/**
 * How hashes are stored: in RDB a listpack as it is in memory, if the dialect has its form, others field by
 * field; as HMSET. Fields that expire have commands of their own, as in Redis 7.4.
 *
 * Departs from Redis in the order of fields, which is that of the table.
 */
import type { Hashes } from '../../values/hash/hash.ts'
import { hashType } from '../../values/hash/hash-type.ts'
import { MemberWalk } from '../../values/table/member-walk.ts'
import { LARGE, VARIANT, type ValueOwner } from '../../values/value-owner.ts'
import { NO_FEATURES } from '../dialect.ts'
import {
  TYPE_HASH,
  TYPE_HASH_2,
  TYPE_HASH_LISTPACK,
  TYPE_HASH_LISTPACK_EX,
  TYPE_HASH_METADATA,
  TYPE_HASH_ZIPLIST,
  TYPE_HASH_ZIPMAP,
} from '../rdb-format.ts'
import { templateCodecs } from '../read/hash-templates.ts'
import {
  listpackHash,
  plainHash,
  timedHash,
  timedListpackHash,
  valkeyHash,
  ziplistHash,
  zipmapHash,
} from '../read/read-hash.ts'
import { formCodecs } from '../read/value-reading.ts'
import { ElementWalk } from '../write/element-walk.ts'
import { shapeOfElements, UNTIMED } from '../write/image.ts'
import type { CommandOutput, RdbOutput } from '../write/outputs.ts'
import type { OnMainThread, StoredType } from './stored-type.ts'

/** Bytes before the listpack of a hash whose fields expire. */
const SLOT_BYTES = 4

export const storedHash: StoredType = {
  value: hashType,
  features({ hashes }, owner) {
    if (!isTimed(owner.records.meta)) return NO_FEATURES
    hashes.open(owner)
    return { ...NO_FEATURES, fieldExpiry: hashes.nextExpiry() !== 0 }
  },
  rdbType(meta, { fieldTimes }) {
    const large = (meta & LARGE) !== 0
    if (!isTimed(meta)) return large ? TYPE_HASH : TYPE_HASH_LISTPACK
    if (fieldTimes === 'none') return TYPE_HASH
    if (fieldTimes === 'valkey') return TYPE_HASH_2
    return large ? TYPE_HASH_METADATA : TYPE_HASH_LISTPACK_EX
  },
  writeRdb(out, owner) {
    const { meta, valueBytes, valueAt, valueLength } = owner.records
    if ((meta & (LARGE | VARIANT)) === 0) out.writer.string(valueBytes, valueAt, valueLength)
    else writeLargeOrTimed(out, owner)
    return false
  },
  writeCommands(out, owner, head) {
    const { hashes } = out.values
    hashes.open(owner)
    if (isTimed(head.meta)) out.elements.alone(head)
    else out.elements.begin(head, hashes.length())
    for (let p = hashes.walk(0); p >= 0; p = hashes.walk(p)) setField(out, hashes)
    return false
  },
  parts: {
    beginRdb: (out, { earliest }) => writeEarliest(out, earliest),
    writeRdb(out, { hashes }, ref, { earliest }) {
      hashes.visit(ref)
      writeField(out, hashes, earliest)
    },
    writeCommands(out, { hashes }, ref) {
      hashes.visit(ref)
      setField(out, hashes)
    },
    shapeOf({ hashes }, head, refs) {
      if (!isTimed(head.meta)) return shapeOfElements(head, refs.length)
      let earliest = Infinity
      for (const ref of refs) {
        hashes.visit(ref)
        if (hashes.expiry !== 0) earliest = Math.min(earliest, hashes.expiry)
      }
      return shapeOfElements(head, refs.length, earliest === Infinity ? 0 : earliest)
    },
  },
}

export const hashOnMainThread: OnMainThread = {
  codecs: (reading, onValue) => [
    ...templateCodecs(reading, onValue),
    ...formCodecs(reading, onValue, [
      [TYPE_HASH, plainHash],
      [TYPE_HASH_ZIPMAP, zipmapHash],
      [TYPE_HASH_ZIPLIST, ziplistHash],
      [TYPE_HASH_LISTPACK, listpackHash],
      [TYPE_HASH_2, valkeyHash],
      [TYPE_HASH_METADATA, timedHash],
      [TYPE_HASH_LISTPACK_EX, timedListpackHash],
    ]),
  ],
  walk(tools, owner, head) {
    const { hashes } = tools.values
    hashes.open(owner)
    const shape = shapeOfElements(head, hashes.length(), isTimed(head.meta) ? hashes.nextExpiry() : UNTIMED)
    return new ElementWalk(tools, owner, shape, (root, save) => new MemberWalk(tools.hashes, root, save))
  },
}

/** Whether the hash has room for the times of its fields. */
function isTimed(meta: number): boolean {
  return (meta & VARIANT) !== 0
}

function writeLargeOrTimed(out: RdbOutput, owner: ValueOwner): void {
  const { writer } = out
  const { hashes } = out.values
  const { meta, valueBytes, valueAt, valueLength } = owner.records
  hashes.open(owner)
  const earliest = isTimed(meta) ? hashes.nextExpiry() : UNTIMED
  writeEarliest(out, earliest)
  if ((meta & LARGE) === 0 && writer.dialect.fieldTimes === 'redis') {
    writer.string(valueBytes, valueAt + SLOT_BYTES, valueLength - SLOT_BYTES)
    return
  }
  writer.length(hashes.length())
  for (let p = hashes.walk(0); p >= 0; p = hashes.walk(p)) writeField(out, hashes, earliest)
}

/** Writes what precedes a hash in Redis's form: when its first field expires. */
function writeEarliest({ writer }: RdbOutput, earliest: number): void {
  if (earliest !== UNTIMED && writer.dialect.fieldTimes === 'redis') writer.int64LE(earliest)
}

/**
 * In Redis's form a field's time comes first and is relative to `earliest`, 0 for none; in Valkey's it comes
 * last, -1 for none.
 */
function writeField({ writer }: RdbOutput, { element, value, expiry }: Hashes, earliest: number): void {
  const times = writer.dialect.fieldTimes
  const timed = earliest !== UNTIMED
  if (timed && times === 'redis') writer.length(expiry === 0 ? 0 : expiry - earliest + 1)
  writer.string(element.bytes, element.off, element.len)
  writer.string(value.bytes, value.off, value.len)
  if (timed && times === 'valkey') writer.int64LE(expiry === 0 ? -1 : expiry)
}

function setField({ elements, writer }: CommandOutput, { element, value, expiry }: Hashes): void {
  elements.next('HMSET', 2)
  writer.bytes(element.bytes, element.off, element.len)
  writer.bytes(value.bytes, value.off, value.len)
  if (expiry === 0) return
  writer.request(6, 'HPEXPIREAT')
  elements.key()
  writer.integer(expiry)
  writer.text('FIELDS')
  writer.text('1')
  writer.bytes(element.bytes, element.off, element.len)
}
