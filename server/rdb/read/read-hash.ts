/**
 * Reads hashes: field by field, without or with expiry (Redis 7.4, Valkey 9); and as a zipmap, a ziplist or a
 * listpack of fields, values and possibly times in turn.
 */

import { hashType } from '../../values/hash/hash-type.ts'
import { LP_END, lpFirst, lpInteger, lpNext, lpRead } from '../../values/packed/listpack.ts'
import { Slice } from '../../values/slice.ts'
import { DUPLICATE } from './packed-check.ts'
import type { ByteSlice, RdbCursor } from './rdb-cursor.ts'
import { type Reading, type ValueForm, validTime } from './value-reading.ts'
import { AT_END, CORRUPT, ENTRY } from './ziplist.ts'

export const plainHash: ValueForm = { type: hashType, element: readField }
export const timedHash: ValueForm = { type: hashType, timed: true, element: readTimedField }
export const valkeyHash: ValueForm = { type: hashType, element: readFieldAndTime }
export const zipmapHash: ValueForm = { type: hashType, packed: addZipmap }
export const ziplistHash: ValueForm = { type: hashType, packed: addZiplist }
export const listpackHash: ValueForm = { type: hashType, packed: addListpack }
export const timedListpackHash: ValueForm = { type: hashType, timed: true, packed: addTimedListpack }

/** The latest time that HPEXPIREAT takes, in the year 4199. Valkey has no limit. */
const COMMAND_TIME_MAX = 2 ** 46 - 1

const field = /* @__PURE__ */ new Slice()
const value = /* @__PURE__ */ new Slice()

type Bytes = ByteSlice | Slice

export function addField(
  cursor: RdbCursor,
  reading: Reading,
  f: Bytes,
  v: Bytes,
  expiry: number,
  at: number,
): void {
  const { hashes } = reading.builder.values
  if (!hashes.add(f.bytes, f.off, f.len, v.bytes, v.off, v.len, expiry)) twice(cursor, at)
}

function readField(cursor: RdbCursor, reading: Reading): void {
  const at = cursor.offset()
  cursor.string(reading.element)
  cursor.string(reading.other)
  addField(cursor, reading, reading.element, reading.other, 0, at)
}

function readTimedField(cursor: RdbCursor, reading: Reading): void {
  const at = cursor.offset()
  const ahead = cursor.length()
  const expiry = ahead === 0 ? 0 : validTime(cursor, reading.earliest + ahead - 1, at)
  cursor.string(reading.element)
  cursor.string(reading.other)
  addField(cursor, reading, reading.element, reading.other, expiry, at)
}

/** Valkey's form: the expiry comes last, and is -1 for none. */
function readFieldAndTime(cursor: RdbCursor, reading: Reading): void {
  const at = cursor.offset()
  cursor.string(reading.element)
  cursor.string(reading.other)
  const expiry = cursor.int64LE()
  const time = expiry === -1 ? 0 : validTime(cursor, Math.min(expiry, COMMAND_TIME_MAX), at)
  addField(cursor, reading, reading.element, reading.other, time, at)
}

function addZipmap(cursor: RdbCursor, reading: Reading, string: ByteSlice, at: number): void {
  const { zipmap } = reading
  if (!zipmap.open(string.bytes, string.off, string.len))
    cursor.fail('corrupt zipmap', at, 'Zipmap integrity check failed.')
  for (;;) {
    const found = zipmap.next(field, value)
    if (found === CORRUPT) cursor.fail('corrupt zipmap', at, 'Zipmap integrity check failed.')
    if (found === AT_END) return
    addField(cursor, reading, field, value, 0, at)
  }
}

function addZiplist(cursor: RdbCursor, reading: Reading, string: ByteSlice, at: number): void {
  const { ziplist, other } = reading
  if (!ziplist.open(string.bytes, string.off, string.len))
    cursor.fail('corrupt ziplist', at, 'Hash ziplist integrity check failed.')
  for (;;) {
    const found = ziplist.next(other)
    if (found === CORRUPT) cursor.fail('corrupt ziplist', at, 'Hash ziplist integrity check failed.')
    if (found === AT_END) return
    // Copied because the value may be written as digits to the same scratch memory.
    const name = other.copy()
    field.set(name, 0, name.length)
    if (ziplist.next(other) !== ENTRY)
      cursor.fail('corrupt ziplist', at, 'Hash ziplist integrity check failed.')
    addField(cursor, reading, field, other, 0, at)
  }
}

/** Validates the listpack; returns the number of its entries, `step` per field. */
function checked(cursor: RdbCursor, reading: Reading, string: ByteSlice, step: number, at: number): number {
  const count = reading.check.listpack(string, step)
  if (count === DUPLICATE) twice(cursor, at)
  if (count < 0) cursor.fail('corrupt listpack', at, 'Hash listpack integrity check failed.')
  return count
}

function addListpack(cursor: RdbCursor, reading: Reading, string: ByteSlice, at: number): void {
  const { builder, check } = reading
  const count = checked(cursor, reading, string, 2, at)
  const { bytes, off, len } = string
  if (check.canonical && count / 2 <= builder.limits.hashMaxListpackEntries) {
    builder.adopt(bytes, off, len, 0)
    return
  }
  for (let p = lpFirst(off); bytes[p] !== LP_END;) {
    const behind = lpNext(bytes, p)
    lpRead(bytes, p, field)
    lpRead(bytes, behind, value)
    addField(cursor, reading, field, value, 0, at)
    p = lpNext(bytes, behind)
  }
}

function addTimedListpack(cursor: RdbCursor, reading: Reading, string: ByteSlice, at: number): void {
  checked(cursor, reading, string, 3, at)
  const { bytes, off } = string
  reading.builder.values.hashes.makeTimed()
  for (let p = lpFirst(off); bytes[p] !== LP_END;) {
    const second = lpNext(bytes, p)
    const third = lpNext(bytes, second)
    lpRead(bytes, p, field)
    lpRead(bytes, second, value)
    addField(cursor, reading, field, value, validTime(cursor, lpInteger(bytes, third), at), at)
    p = lpNext(bytes, third)
  }
}

function twice(cursor: RdbCursor, at: number): never {
  cursor.fail('a field is twice in a hash', at, 'Duplicate hash fields detected')
}
