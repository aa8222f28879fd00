/**
 * Reads sets: member by member, as an intset, and as a listpack (Redis 7.2); the first and the last also with
 * expiry (Redis 8.12).
 */

import { LP_END, lpFirst, lpInteger, lpNext, lpRead } from '../../values/packed/listpack.ts'
import { intsetLength, intsetRead, intsetValidate } from '../../values/set/intset.ts'
import { SET_INTSET, SET_LISTPACK } from '../../values/set/set.ts'
import { setType } from '../../values/set/set-type.ts'
import { Slice } from '../../values/slice.ts'
import { DUPLICATE } from './packed-check.ts'
import type { ByteSlice, RdbCursor } from './rdb-cursor.ts'
import { type Reading, type ValueForm, validTime } from './value-reading.ts'

export const plainSet: ValueForm = { type: setType, element: readMember }
export const intsetSet: ValueForm = { type: setType, packed: addIntset }
export const listpackSet: ValueForm = { type: setType, packed: addListpack }
export const timedSet: ValueForm = { type: setType, timed: true, element: readTimedMember }
export const timedListpackSet: ValueForm = { type: setType, timed: true, packed: addTimedListpack }

const member = /* @__PURE__ */ new Slice()

function readMember(cursor: RdbCursor, { builder, element }: Reading): void {
  const at = cursor.offset()
  cursor.string(element)
  if (!builder.values.sets.add(element.bytes, element.off, element.len)) twice(cursor, at)
}

function addIntset(cursor: RdbCursor, { builder }: Reading, string: ByteSlice, at: number): void {
  const { bytes, off, len } = string
  if (!intsetValidate(bytes, off, len, true))
    cursor.fail('corrupt intset', at, 'Intset integrity check failed.')
  const count = intsetLength(bytes, off)
  if (count <= builder.limits.setMaxIntsetEntries) {
    builder.adopt(bytes, off, len, SET_INTSET)
    return
  }
  builder.values.sets.expect(count)
  for (let i = 0; i < count; i++) {
    intsetRead(bytes, off, i, member)
    builder.values.sets.add(member.bytes, member.off, member.len)
  }
}

function addListpack(cursor: RdbCursor, reading: Reading, string: ByteSlice, at: number): void {
  const { builder, check } = reading
  const count = check.listpack(string, 1)
  const { bytes, off, len } = string
  if (count === DUPLICATE) twice(cursor, at)
  if (count < 0) cursor.fail('corrupt listpack', at, 'Set listpack integrity check failed.')
  if (check.canonical && count <= builder.limits.setMaxListpackEntries) {
    builder.adopt(bytes, off, len, SET_LISTPACK)
    return
  }
  check.each(bytes, off, ({ bytes, off, len }) => {
    if (!builder.values.sets.add(bytes, off, len)) twice(cursor, at)
  })
}

function readTimedMember(cursor: RdbCursor, { builder, earliest, element }: Reading): void {
  const at = cursor.offset()
  const ahead = cursor.length()
  const expiry = ahead === 0 ? 0 : validTime(cursor, earliest + ahead - 1, at)
  cursor.string(element)
  const { sets } = builder.values
  sets.makeTimed()
  if (!sets.timed.add(element.bytes, element.off, element.len, expiry)) twice(cursor, at)
}

/** Members and times in turn. */
function addTimedListpack(
  cursor: RdbCursor,
  { builder, check }: Reading,
  string: ByteSlice,
  at: number,
): void {
  const count = check.listpack(string, 2)
  if (count === DUPLICATE) twice(cursor, at)
  if (count < 0) cursor.fail('corrupt listpack', at, 'Set listpack integrity check failed.')
  const { bytes, off } = string
  const { sets } = builder.values
  sets.makeTimed()
  for (let p = lpFirst(off); bytes[p] !== LP_END;) {
    const second = lpNext(bytes, p)
    lpRead(bytes, p, member)
    const expiry = validTime(cursor, lpInteger(bytes, second), at)
    if (!sets.timed.add(member.bytes, member.off, member.len, expiry)) twice(cursor, at)
    p = lpNext(bytes, second)
  }
}

function twice(cursor: RdbCursor, at: number): never {
  cursor.fail('a member is twice in a set', at, 'Duplicate set members detected')
}
