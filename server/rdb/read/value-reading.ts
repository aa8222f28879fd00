/**
 * What the readers of values share: the builder, memory for strings, validation of packed values, and two
 * ways to read. Most types are a sequence of elements, read one by one (`ElementsRun`); the others are a
 * single packed string (`PackedRun`). Both report a value only when it is complete.
 */

import type { ValueType } from '../../values/value-type.ts'
import type { ValueBuilder } from './build-value.ts'
import { PackedCheck } from './packed-check.ts'
import type { Codecs, RdbEntry, RdbValueRun } from './rdb-codec.ts'
import { ByteSlice, type RdbCursor } from './rdb-cursor.ts'
import { Ziplist } from './ziplist.ts'
import { Zipmap } from './zipmap.ts'

/** The latest expiry of a hash field: Redis's own limit. */
const TIME_MAX = 2 ** 48 - 2
/** Many distinct elements take at least this on average. */
const ELEMENT_BYTES = 3

export class Reading {
  readonly builder: ValueBuilder
  readonly check: PackedCheck
  readonly ziplist = new Ziplist()
  readonly zipmap = new Zipmap()
  readonly element = new ByteSlice()
  readonly other = new ByteSlice()
  /** Number of elements still to come, including the current one. */
  left = 0
  /** The time to which the expiry of the hash's fields is relative. */
  earliest = 0

  /** Called for an empty collection, which is skipped; null: it is an error. */
  private readonly onEmpty: ((entry: RdbEntry) => void) | null

  constructor(builder: ValueBuilder, onEmpty: ((entry: RdbEntry) => void) | null) {
    this.builder = builder
    this.check = new PackedCheck(builder)
    this.onEmpty = onEmpty
  }

  /** The value has no elements; true when it can be skipped. */
  passOver(cursor: RdbCursor, at: number, entry: RdbEntry): boolean {
    if (this.onEmpty === null) return cursor.fail('a collection without elements', at)
    this.builder.discard()
    this.onEmpty(entry)
    return true
  }
}

/** How to read values of one type byte. */
export interface ValueForm {
  readonly type: ValueType
  /** Whether a time of eight bytes comes first. */
  readonly timed?: boolean
  /** Reads one element and adds it to the value. */
  readonly element?: (cursor: RdbCursor, reading: Reading) => void
  /** Adds the contents of the packed string, which began at stream offset `at`. */
  readonly packed?: (cursor: RdbCursor, reading: Reading, string: ByteSlice, at: number) => void
  /** Called when all elements were read. */
  readonly complete?: (reading: Reading) => void
}

/** The codecs for forms of one type. They call `onValue` for each complete value. */
export function formCodecs(
  reading: Reading,
  onValue: (entry: RdbEntry) => void,
  forms: readonly (readonly [typeByte: number, form: ValueForm])[],
): Codecs {
  return forms.map(([typeByte, form]) => {
    const Run = form.packed === undefined ? ElementsRun : PackedRun
    return [typeByte, { open: entry => new Run(form, reading, entry, onValue) }]
  })
}

class ElementsRun implements RdbValueRun {
  private readonly form: ValueForm
  private readonly reading: Reading
  private readonly entry: RdbEntry
  private readonly onValue: (entry: RdbEntry) => void
  private begun = false

  constructor(form: ValueForm, reading: Reading, entry: RdbEntry, onValue: (entry: RdbEntry) => void) {
    this.form = form
    this.reading = reading
    this.entry = entry
    this.onValue = onValue
  }

  advance(cursor: RdbCursor): boolean {
    const { form, reading, entry } = this
    const { builder } = reading
    if (this.begun) builder.resume()
    else {
      if (form.timed === true) reading.earliest = time(cursor)
      const at = cursor.offset()
      reading.left = cursor.length()
      if (reading.left === 0) return reading.passOver(cursor, at, entry)
      builder.begin(form.type, entry.key, 0, entry.key.length, entry.expireAtMs, reading.left)
      // The count may be a lie, so it is believed only if that many elements can have arrived.
      if (reading.left * ELEMENT_BYTES <= cursor.end - cursor.pos)
        form.type.collection!.reserve?.(builder.values, reading.left)
      this.begun = true
      cursor.commit()
    }
    const { element } = form
    while (reading.left > 0) {
      builder.values.blocks.arena.demand()
      element!(cursor, reading)
      reading.left--
      cursor.commit()
    }
    form.complete?.(reading)
    if (builder.length() === 0) return reading.passOver(cursor, cursor.offset(), entry)
    builder.finish()
    this.onValue(entry)
    return true
  }
}

class PackedRun implements RdbValueRun {
  private readonly form: ValueForm
  private readonly reading: Reading
  private readonly entry: RdbEntry
  private readonly onValue: (entry: RdbEntry) => void

  constructor(form: ValueForm, reading: Reading, entry: RdbEntry, onValue: (entry: RdbEntry) => void) {
    this.form = form
    this.reading = reading
    this.entry = entry
    this.onValue = onValue
  }

  advance(cursor: RdbCursor): boolean {
    const { form, reading, entry } = this
    const { builder } = reading
    if (form.timed === true) time(cursor)
    const at = cursor.offset()
    cursor.string(reading.element)
    builder.begin(form.type, entry.key, 0, entry.key.length, entry.expireAtMs, 0)
    form.packed!(cursor, reading, reading.element, at)
    cursor.allowance?.demand(0)
    if (builder.length() === 0) return reading.passOver(cursor, at, entry)
    builder.finish()
    this.onValue(entry)
    return true
  }
}

/** Reads the earliest expiry of a hash's fields. */
function time(cursor: RdbCursor): number {
  const at = cursor.offset()
  const ms = cursor.int64LE()
  return validTime(cursor, ms, at)
}

/** Returns `ms` if it is a valid expiry of a field. */
export function validTime(cursor: RdbCursor, ms: number, at: number): number {
  if (!(ms >= 0 && ms <= TIME_MAX)) cursor.fail(`impossible expiry ${ms} of a hash field or set member`, at)
  return ms
}
