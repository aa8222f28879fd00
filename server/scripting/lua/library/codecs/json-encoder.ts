/** `cjson.encode`. Tables that share their parts can make it very long, so it can stop after any value. */
import { writeInteger } from '../../../../../shared/bytes/integer.ts'
import { STACK_MAX } from '../../runtime/arguments.ts'
import { metamethod, Work } from '../../runtime/calls.ts'
import { failure } from '../../runtime/errors.ts'
import { mustStop, spend, suspend } from '../../runtime/machine.ts'
import { toInt } from '../../runtime/number-parse.ts'
import { formatGeneral } from '../../runtime/number-text.ts'
import { STRETCH } from '../../runtime/stretches.ts'
import { Table } from '../../runtime/table.ts'
import { TextBuilder } from '../../runtime/text-builder.ts'
import { isTrue, JSON_NULL, type Result, typeOf, type Value } from '../../runtime/values.ts'
import { IS_ARRAY, type JsonSettings } from './json-settings.ts'

const QUOTE = 34
const COMMA = 44
const COLON = 58
/** A closing bracket is two after its opening one. */
const BRACKET = 91
const BRACE = 123
const OBJECT = -1

const SHORT: Record<number, string> = {
  8: 'b',
  9: 't',
  10: 'n',
  12: 'f',
  13: 'r',
  34: '"',
  47: '/',
  92: '\\',
}
const ESCAPES = Array.from({ length: 256 }, (_, code) => {
  if (code in SHORT) return `\\${SHORT[code]}`
  return code < 32 || code === 127 ? `\\u${code.toString(16).padStart(4, '0')}` : ''
})
const IS_ESCAPED = Uint8Array.from(ESCAPES, text => text.length)
const NEEDS_ESCAPE = /[^ !#-.0-[\]-~\x80-\xff]/

/** A table that is being written. */
interface Open {
  readonly table: Table
  /** The length of a list, or OBJECT. */
  readonly length: number
  /** The index or the cursor of the entry written last. */
  at: number
  /** The values that Redis holds for it and the tables around it, of which it has room for STACK_MAX. */
  readonly held: number
  readonly depth: number
  readonly outer: Open | null
}

/** A long string that is being written. */
interface Long {
  readonly text: string
  at: number
  /** If it is a key, the value that follows. */
  value: Value | undefined
}

function refusal(value: Value, why: string): unknown {
  return failure(`Cannot serialise ${typeOf(value)}: ${why}`)
}

export class JsonEncoder extends Work {
  declare readonly settings: JsonSettings
  declare readonly out: TextBuilder
  declare open: Open | null
  declare long: Long | null

  constructor(settings: JsonSettings, value: Value) {
    super()
    this.settings = settings
    this.out = new TextBuilder()
    this.open = null
    this.long = null
    this.value(value)
  }

  resume(): Result {
    const { out } = this
    while (this.open !== null || this.long !== null) {
      if (mustStop(2)) return suspend(this)
      if (this.long !== null) {
        this.writeOn(this.long)
        continue
      }
      const open = this.open!
      const { table, length, at } = open
      const next = length === OBJECT ? table.advance(at) : at < length ? at + 1 : 0
      open.at = next
      if (next === 0) {
        out.byte((length === OBJECT ? BRACE : BRACKET) + 2)
        this.open = open.outer
        continue
      }
      if (at > 0) out.byte(COMMA)
      if (length === OBJECT) this.entry(table.keyAt(next), table.valueAt(next))
      else this.value(table.at(next))
    }
    return out.finish()
  }

  /** Writes the next stretch of a long string. */
  private writeOn(long: Long): void {
    const { text, at, value } = long
    long.at = Math.min(text.length, at + STRETCH)
    this.escape(text, at, long.at)
    spend(STRETCH)
    if (long.at < text.length) return
    this.long = null
    this.out.byte(QUOTE)
    if (value === undefined) return
    this.out.byte(COLON)
    this.value(value)
  }

  private entry(key: Value, value: Value): void {
    const { out } = this
    if (typeof key === 'string') this.string(key)
    else if (typeof key === 'number') {
      out.byte(QUOTE)
      this.number(key)
      out.byte(QUOTE)
    } else throw refusal(key, 'table key must be a number or string')
    if (this.long === null) {
      out.byte(COLON)
      this.value(value)
    } else this.long.value = value
  }

  private value(value: Value): void {
    if (typeof value === 'string') this.string(value)
    else if (typeof value === 'number') this.number(value)
    else if (value instanceof Table) this.begin(value)
    else if (typeof value === 'boolean') this.out.text(value ? 'true' : 'false')
    else if (value === null || value === JSON_NULL) this.out.text('null')
    else throw refusal(value, 'type not supported')
  }

  private number(n: number): void {
    const { out } = this
    const { precision, encodesInvalid } = this.settings
    if (precision === 14 && Number.isInteger(n) && Math.abs(n) < 1e14 && !Object.is(n, -0)) {
      out.reserve(16)
      out.at = writeInteger(out.bytes, out.at, n)
    } else if (Number.isFinite(n)) out.text(formatGeneral(n, precision))
    else if (encodesInvalid === false) throw refusal(n, 'must not be NaN or Inf')
    else out.text(encodesInvalid === 'null' ? 'null' : Number.isNaN(n) ? 'nan' : formatGeneral(n, precision))
  }

  private string(text: string): void {
    const { out } = this
    const { length } = text
    out.byte(QUOTE)
    if (length > 48 && !NEEDS_ESCAPE.test(text)) out.text(text)
    else if (length <= STRETCH) this.escape(text, 0, length)
    else this.long = { text, at: 0, value: undefined }
    if (this.long === null) out.byte(QUOTE)
  }

  /** A byte takes up to six, and the builder has room for a stretch of such bytes. */
  private escape(text: string, from: number, to: number): void {
    const { out } = this
    out.reserve(6 * (to - from))
    const { bytes } = out
    let { at } = out
    for (let i = from; i < to; i++) {
      const code = text.charCodeAt(i)
      if (IS_ESCAPED[code] === 0) bytes[at++] = code
      else for (let k = 0; k < IS_ESCAPED[code]!; k++) bytes[at++] = ESCAPES[code]!.charCodeAt(k)
    }
    out.at = at
  }

  private begin(table: Table): void {
    const outer = this.open
    const depth = (outer?.depth ?? 0) + 1
    const held = outer === null ? 1 : outer.held + (outer.length === OBJECT ? 2 : 1)
    if (depth > this.settings.encodeDepth || held + 3 > STACK_MAX) {
      throw failure(`Cannot serialise, excessive nesting (${depth})`)
    }
    const isMarked = table.meta !== null && isTrue(metamethod(table, IS_ARRAY))
    const length = isMarked ? table.length() : this.lengthOf(table)
    this.out.byte(length === OBJECT ? BRACE : BRACKET)
    this.open = { table, length, at: 0, held, depth, outer }
  }

  /** A table is a list if it has keys, and all are positive integers. */
  private lengthOf(table: Table): number {
    let count = Math.max(0, table.filled)
    let last = count
    for (
      let at = table.advance(table.filled < 0 ? 0 : table.array.length);
      at !== 0;
      at = table.advance(at)
    ) {
      const key = table.keyAt(at)
      if (typeof key !== 'number' || key < 1 || Math.floor(key) !== key) return OBJECT
      if (key > last) last = toInt(key)
      count++
      spend(1)
    }
    const { sparseRatio, sparseSafe, sparseConverts } = this.settings
    if (sparseRatio === 0 || last <= Math.imul(count, sparseRatio) || last <= sparseSafe)
      return last > 0 ? last : OBJECT
    if (!sparseConverts) throw refusal(table, 'excessively sparse array')
    return OBJECT
  }
}
