/**
 * The hash templates of Redis 8.10: hashes with the same fields share one list of their names. A file has
 * each list once, under an ID; a payload has it before the values. They are loaded as ordinary hashes.
 *
 *   opcode 242   ID, count, names
 *   type 29      fields, a listpack of an unused ID and the values
 *   type 30      a listpack of the ID and the values
 *   type 31      fields, values
 *   type 32      ID, values
 *   fields       0 and a listpack of the names; or 1, count, names
 */
import { hashType } from '../../values/hash/hash-type.ts'
import { lpFirst, lpInteger, lpNext, lpRead } from '../../values/packed/listpack.ts'
import { Slice } from '../../values/slice.ts'
import {
  TYPE_HASH_TMPL_ARRAY,
  TYPE_HASH_TMPL_ARRAY_REF,
  TYPE_HASH_TMPL_LP,
  TYPE_HASH_TMPL_LP_REF,
} from '../rdb-format.ts'
import { FieldNames } from './field-names.ts'
import type { Codecs, RdbEntry, RdbValueRun } from './rdb-codec.ts'
import type { ByteSlice, RdbCursor } from './rdb-cursor.ts'
import { addField } from './read-hash.ts'
import type { Reading } from './value-reading.ts'

const FIELDS_PACKED = 0
const FIELDS_PLAIN = 1

const field = /* @__PURE__ */ new Slice()
const value = /* @__PURE__ */ new Slice()

export function templateCodecs(reading: Reading, onValue: (entry: RdbEntry) => void): Codecs {
  const types = [TYPE_HASH_TMPL_LP, TYPE_HASH_TMPL_LP_REF, TYPE_HASH_TMPL_ARRAY, TYPE_HASH_TMPL_ARRAY_REF]
  return types.map(type => [type, { open: entry => new TemplatedRun(reading, entry, onValue) }])
}

class TemplatedRun implements RdbValueRun {
  private readonly reading: Reading
  private readonly entry: RdbEntry
  private readonly onValue: (entry: RdbEntry) => void
  private names: FieldNames | null = null
  /** Position of the next name; -1 before the hash is begun. */
  private nameAt = -1

  constructor(reading: Reading, entry: RdbEntry, onValue: (entry: RdbEntry) => void) {
    this.reading = reading
    this.entry = entry
    this.onValue = onValue
  }

  advance(cursor: RdbCursor): boolean {
    const { type } = this.entry
    if (this.names === null && type !== TYPE_HASH_TMPL_LP_REF) {
      const hasId = type === TYPE_HASH_TMPL_ARRAY_REF
      this.names = hasId ? this.template(cursor, cursor.length()) : this.ownNames(cursor)
      cursor.commit()
    }
    this.names?.advance(cursor)
    if (type === TYPE_HASH_TMPL_LP || type === TYPE_HASH_TMPL_LP_REF) this.readPacked(cursor)
    else this.readPlain(cursor)
    this.reading.builder.finish()
    this.onValue(this.entry)
    return true
  }

  private template(cursor: RdbCursor, id: number): FieldNames {
    return this.entry.templates?.get(id) ?? cursor.fail(`a hash has the unknown template ${id}`)
  }

  private ownNames(cursor: RdbCursor): FieldNames {
    const form = cursor.length()
    if (form === FIELDS_PLAIN) return new FieldNames(cursor, cursor.length())
    if (form !== FIELDS_PACKED) cursor.fail(`unknown form ${form} of the fields of a hash template`)
    const { check, element } = this.reading
    const names = new FieldNames(cursor, this.listpack(cursor))
    check.each(element.bytes, element.off, name => names.add(cursor, name))
    return names
  }

  /** Reads one into `reading.element`; returns the number of its entries. */
  private listpack(cursor: RdbCursor): number {
    const { check, element } = this.reading
    const at = cursor.offset()
    cursor.string(element)
    const count = check.listpack(element, 0)
    return count > 0 ? count : cursor.fail('corrupt or empty listpack of a hash with a template', at)
  }

  private readPacked(cursor: RdbCursor): void {
    const count = this.listpack(cursor) - 1
    const { bytes, off } = this.reading.element
    let p = lpFirst(off)
    const id = lpInteger(bytes, p)
    if (Number.isNaN(id)) cursor.fail('the ID of a hash template is no number')
    const names = (this.names ??= this.template(cursor, id))
    if (count !== names.count) cursor.fail(`${count} values for the ${names.count} fields of a hash template`)
    this.open()
    while (this.nameAt < names.end) {
      p = lpNext(bytes, p)
      lpRead(bytes, p, value)
      this.add(cursor, value)
    }
  }

  private readPlain(cursor: RdbCursor): void {
    const { element } = this.reading
    this.open()
    while (this.nameAt < this.names!.end) {
      cursor.string(element)
      this.add(cursor, element)
      cursor.commit()
    }
  }

  private open(): void {
    const { builder } = this.reading
    const { key, expireAtMs } = this.entry
    if (this.nameAt >= 0) builder.resume()
    else builder.begin(hashType, key, 0, key.length, expireAtMs, this.names!.count)
    this.nameAt = Math.max(0, this.nameAt)
  }

  private add(cursor: RdbCursor, given: ByteSlice | Slice): void {
    this.reading.builder.values.blocks.arena.demand()
    this.nameAt = this.names!.read(this.nameAt, field)
    addField(cursor, this.reading, field, given, 0, cursor.offset())
    cursor.allowance?.demand(0)
  }
}
