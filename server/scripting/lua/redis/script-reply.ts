/**
 * Turns what a script returned into its reply. Tables that share their parts make a huge reply out of little
 * memory, so this can be suspended like the script; the reply is sent only when it is complete.
 */
import { DOUBLE_TEXT_MAX, writeDouble } from '../../../../shared/bytes/double.ts'
import { writeInteger } from '../../../../shared/bytes/integer.ts'
import type { ReplyWriter } from '../../../../shared/resp/reply-writer.ts'
import { ERR } from '../library/protected-calls.ts'
import { Work } from '../runtime/calls.ts'
import { mustStop, spend, suspend } from '../runtime/machine.ts'
import { toLong } from '../runtime/number-parse.ts'
import { Table } from '../runtime/table.ts'
import { beforeZero, TextBuilder, textOf } from '../runtime/text-builder.ts'
import type { Result, Value } from '../runtime/values.ts'
import { BIG_NUMBER, DOUBLE, MAP, OK, SET, VERBATIM } from './command-reply.ts'
import { COUNTED } from './error-tables.ts'

/** Tables within each other for which Redis has room. */
const DEPTH_MAX = 7990
const digits = Buffer.alloc(DOUBLE_TEXT_MAX)

/** A table that is being written. */
interface Open {
  readonly kind: 'list' | 'map' | 'set'
  readonly table: Table
  readonly length: number
  /** The index or the cursor of the entry that was begun last, and whether its value is still to come. */
  at: number
  owesValue: boolean
  readonly depth: number
  readonly outer: Open | null
}

function oneLine(text: string): string {
  return text === 'OK' ? text : text.replace(/[\r\n]/g, ' ')
}

export class ScriptReply extends Work {
  /** Whether the reply is an error that was counted when it occurred. */
  declare counted: boolean
  declare errors: number
  declare lastError: string
  declare readonly out: TextBuilder
  declare open: Open | null
  /** Whether the client speaks RESP3, and whether the script does. */
  declare readonly resp3: boolean
  declare readonly hasBooleans: boolean

  constructor(value: Value, resp3: boolean, hasBooleans: boolean) {
    super()
    this.counted = false
    this.errors = 0
    this.lastError = ''
    this.out = new TextBuilder()
    this.open = null
    this.resp3 = resp3
    this.hasBooleans = hasBooleans
    this.value(value)
  }

  resume(): Result {
    for (let open = this.open; open !== null; open = this.open) {
      if (mustStop(2)) return suspend(this)
      const { kind, table } = open
      if (kind === 'list') {
        if (open.at === open.length) this.open = open.outer
        else this.value(table.at(++open.at))
      } else if (open.owesValue) {
        open.owesValue = false
        this.value(table.valueAt(open.at))
      } else {
        open.at = table.advance(open.at)
        open.owesValue = kind === 'map'
        if (open.at === 0) this.open = open.outer
        else this.value(table.keyAt(open.at))
      }
    }
    return null
  }

  send(reply: ReplyWriter): void {
    const { out, errors } = this
    if (out.pieces !== null) for (const piece of out.pieces) reply.raw(Buffer.from(piece, 'latin1'))
    reply.rawPart(out.bytes, 0, out.at)
    out.release()
    if (errors === 0) return
    reply.errors += errors
    reply.lastError = this.lastError
  }

  private head(type: string, n: number): void {
    const { out } = this
    out.reserve(24)
    const { bytes } = out
    bytes[out.at] = type.charCodeAt(0)
    const end = writeInteger(bytes, out.at + 1, n)
    bytes[end] = 13
    bytes[end + 1] = 10
    out.at = end + 2
  }

  private line(text: string): void {
    const { out } = this
    out.text(text)
    out.byte(13)
    out.byte(10)
  }

  private bulk(text: string): void {
    this.head('$', text.length)
    this.line(text)
  }

  private value(value: Value): void {
    if (typeof value === 'string') this.bulk(value)
    else if (typeof value === 'number') {
      const n = toLong(value)
      if (Number.isSafeInteger(n)) this.head(':', n)
      else this.line(`:${BigInt(n)}`)
    } else if (value instanceof Table) this.table(value)
    else if (typeof value === 'boolean' && this.hasBooleans && this.resp3) this.line(value ? '#t' : '#f')
    else if (value === true || (value === false && this.hasBooleans)) this.head(':', Number(value))
    else this.line(this.resp3 ? '_' : '$-1')
  }

  private error(text: string): void {
    this.errors++
    this.lastError = oneLine(beforeZero(text))
    this.line(`-${this.lastError}`)
  }

  private table(table: Table): void {
    if (this.open?.depth === DEPTH_MAX) return this.error('ERR reached lua stack limit')
    if (table.advance(table.array.length) !== 0 && this.typed(table)) return
    const length = table.firstBorder()
    this.head('*', length)
    this.begin('list', table, length)
  }

  /** Writes a table that stands for a type of RESP, or begins to; false if it is none. */
  private typed(table: Table): boolean {
    const { resp3 } = this
    let field: Value
    if (typeof (field = ERR.of(table)) === 'string') {
      this.error(field)
      this.counted = this.open === null && typeof COUNTED.of(table) === 'boolean'
    } else if (typeof (field = OK.of(table)) === 'string') this.line(`+${oneLine(beforeZero(field))}`)
    else if (typeof (field = DOUBLE.of(table)) === 'number') {
      const text = textOf(digits, 0, writeDouble(digits, 0, field))
      if (resp3) this.line(`,${text}`)
      else this.bulk(text)
    } else if ((field = MAP.of(table)) instanceof Table) this.pairs('map', field)
    else if ((field = SET.of(table)) instanceof Table) this.pairs('set', field)
    else if (typeof (field = BIG_NUMBER.of(table)) === 'string') {
      if (resp3) this.line(`(${oneLine(field)}`)
      else this.bulk(oneLine(field))
    } else return (field = VERBATIM.of(table)) instanceof Table && this.verbatim(field)
    return true
  }

  private verbatim(table: Table): boolean {
    const [format, text] = [table.get('format'), table.get('string')]
    if (typeof format !== 'string' || typeof text !== 'string') return false
    if (this.resp3) {
      this.head('=', text.length + 4)
      this.line(`${format.slice(0, 3).padEnd(3)}:${text}`)
    } else this.bulk(text)
    return true
  }

  private pairs(kind: 'map' | 'set', table: Table): void {
    let count = 0
    for (let at = table.advance(0); at !== 0; at = table.advance(at)) count++
    spend(count)
    if (this.resp3) this.head(kind === 'map' ? '%' : '~', count)
    else this.head('*', kind === 'map' ? 2 * count : count)
    this.begin(kind, table, count)
  }

  private begin(kind: Open['kind'], table: Table, length: number): void {
    const outer = this.open
    this.open = { kind, table, length, at: 0, owesValue: false, depth: (outer?.depth ?? 0) + 1, outer }
  }
}
