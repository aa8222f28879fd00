/**
 * A pattern of SORT's BY or GET: `#` is the element itself, `weight_*` the string under the key with the
 * element in place of the star, `object_*->name` a field of the hash under that key. As in C, stars and
 * arrows after a zero byte do not count.
 */

import { copyBytes } from '../../../shared/bytes/copy.ts'
import { keySlot } from '../../../shared/bytes/key-slot.ts'
import { viewedBuffer } from '../../../shared/bytes/view.ts'
import { Args } from '../../../shared/resp/args.ts'
import type { ServerContext } from '../../engine/context.ts'
import { isPast } from '../../keyspace/expiry/field-expiry.ts'
import { TYPE_BITS, TYPE_SHIFT, type } from '../../values/type-numbers.ts'

const STAR = 0x2a
const HASH = 0x23
const DASH = 0x2d
const GREATER = 0x3e
const OPEN = 0x7b
const CLOSE = 0x7d

/** The key that is looked up, and the memory for all but long ones. */
const key = Args.of('')
const shortKey = viewedBuffer(4096)

export class SortPattern {
  /** The result of `find`. */
  bytes: Uint8Array = NOTHING
  off = 0
  len = 0
  readonly hasStar: boolean
  private readonly isElement: boolean
  private readonly before: Uint8Array
  private readonly after: Uint8Array
  /** Name of the hash field; empty for none. */
  private readonly field: Uint8Array

  constructor(pattern: Uint8Array) {
    const zero = pattern.indexOf(0)
    const end = zero < 0 ? pattern.length : zero
    const star = pattern.subarray(0, end).indexOf(STAR)
    const arrow = findArrow(pattern, star + 1, end)
    this.hasStar = star >= 0
    this.isElement = pattern.length > 0 && pattern[0] === HASH && end === 1
    this.before = pattern.subarray(0, star < 0 ? end : star)
    this.after = pattern.subarray(star + 1, arrow < 0 ? pattern.length : arrow)
    this.field = arrow < 0 ? NOTHING : pattern.subarray(arrow + 2)
  }

  /** Whether every key that it makes is in this slot: a hash tag must be complete before the star. */
  staysIn(slot: number): boolean {
    if (this.isElement) return true
    const { before } = this
    const open = before.indexOf(OPEN)
    const tagged = open >= 0 && before.indexOf(CLOSE, open) > open + 1
    return tagged && keySlot(before, 0, before.length) === slot
  }

  /** Finds the value for an element; false when there is none. */
  find(ctx: ServerContext, bytes: Uint8Array, off: number, len: number): boolean {
    if (this.isElement) {
      this.set(bytes, off, len)
      return true
    }
    if (!this.hasStar) return false
    const { db } = ctx
    const { records } = db
    this.makeKey(bytes, off, len)
    const ref = db.read(key, 0)
    key.buf = shortKey
    if (ref === 0) return false
    const typeNumber = (records.meta & TYPE_BITS) >>> TYPE_SHIFT
    if (this.field.length > 0) return typeNumber === type.hash && this.findField(ctx)
    if (typeNumber !== type.string) return false
    this.set(records.valueBytes, records.valueAt, records.valueLength)
    return true
  }

  private findField(ctx: ServerContext): boolean {
    const { hashes } = ctx.values
    const { field } = this
    hashes.open(ctx.db)
    if (!hashes.find(field, 0, field.length)) return false
    if (hashes.expiry !== 0 && isPast(ctx.server.keyspace.state, hashes.expiry)) return false
    const { value } = hashes
    this.set(value.bytes, value.off, value.len)
    return true
  }

  private set(bytes: Uint8Array, off: number, len: number): void {
    this.bytes = bytes
    this.off = off
    this.len = len
  }

  private makeKey(bytes: Uint8Array, off: number, len: number): void {
    const { before, after } = this
    const length = before.length + len + after.length
    key.buf = length <= shortKey.length ? shortKey : viewedBuffer(length)
    copyBytes(before, 0, key.buf, 0, before.length)
    copyBytes(bytes, off, key.buf, before.length, len)
    copyBytes(after, 0, key.buf, before.length + len, after.length)
    key.len[0] = length
  }
}

const NOTHING: Uint8Array = Buffer.alloc(0)

/** Position of a `->` with a field after it in `pattern[from, end)`, or -1. */
function findArrow(pattern: Uint8Array, from: number, end: number): number {
  for (let i = from; i + 2 < end; i++) if (pattern[i] === DASH && pattern[i + 1] === GREATER) return i
  return -1
}
