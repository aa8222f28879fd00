/** Turns the reply of a command into a Lua value. */
import { viewedBuffer } from '../../../../shared/bytes/view.ts'
import { outOfMemory } from '../runtime/errors.ts'
import { spend } from '../runtime/machine.ts'
import { allocate } from '../runtime/memory.ts'
import { parseNumber } from '../runtime/number-parse.ts'
import { Field, recordOf, Table } from '../runtime/table.ts'
import { SHARED_MAX, textOf } from '../runtime/text-builder.ts'
import type { Value } from '../runtime/values.ts'
import { COUNTED, errorTable } from './error-tables.ts'
import type { CommandReply } from './host.ts'

/** The fields that stand for types of RESP. */
export const OK = new Field('ok')
export const DOUBLE = new Field('double')
export const MAP = new Field('map')
export const SET = new Field('set')
export const BIG_NUMBER = new Field('big_number')
export const VERBATIM = new Field('verbatim_string')

const CR = 13
const NOTHING = viewedBuffer(0)
/** The strings of a list are parts of one string of up to so many bytes, which is faster than making each. */
const WINDOW = SHARED_MAX

export class ReplyReader {
  private bytes: Uint8Array = NOTHING
  private length = 0
  private at = 0
  /** The bytes from `windowAt` on. */
  private window = ''
  private windowAt = 0

  read({ bytes, length, tookLong }: CommandReply): Value {
    if (length < 0) throw outOfMemory()
    spend(tookLong ? 2 ** 20 : 16 + (length >> 2))
    this.bytes = bytes
    this.length = length
    this.at = 0
    this.window = ''
    this.windowAt = 0
    const value = this.value(false)
    this.bytes = NOTHING
    return value
  }

  private integer(): number {
    const { bytes } = this
    const from = this.at
    const isNegative = bytes[from] === 45
    let at = isNegative ? from + 1 : from
    let n = 0
    for (; bytes[at] !== CR; at++) n = n * 10 + (bytes[at]! - 48)
    this.at = at + 2
    if (at - from > 15) return Number(textOf(bytes, from, at))
    return isNegative ? -n : n
  }

  private line(): string {
    const { bytes, at: from } = this
    let end = from
    while (bytes[end] !== CR) end++
    this.at = end + 2
    return end === from + 2 && bytes[from] === 79 && bytes[from + 1] === 75 ? 'OK' : textOf(bytes, from, end)
  }

  private string(length: number, isPart: boolean): string {
    const from = this.at
    const to = from + length
    this.at = to + 2
    if (!isPart || length > WINDOW / 4) return textOf(this.bytes, from, to)
    if (to > this.windowAt + this.window.length) {
      this.window = textOf(this.bytes, from, Math.min(this.length, from + WINDOW))
      this.windowAt = from
    }
    allocate(32)
    return this.window.slice(from - this.windowAt, to - this.windowAt)
  }

  private value(isPart: boolean): Value {
    const type = this.bytes[this.at++]
    if (type === 58) return this.integer()
    if (type === 43) return OK.holding(this.line())
    if (type !== 36 && type !== 42) return this.rareValue(String.fromCharCode(type!))
    const count = this.integer()
    if (count < 0) return false
    if (type === 36) return this.string(count, isPart)
    // The same layout as adding the values one by one gives.
    const list = new Table(count <= 1 ? count : 2 ** (32 - Math.clz32(count - 1)))
    for (let i = 1; i <= count; i++) list.setAt(i, this.value(true))
    return list
  }

  private rareValue(type: string): Value {
    if (type === '%' || type === '~' || type === '|') {
      const pairs = new Table()
      for (let left = this.integer(); left > 0; left--)
        pairs.set(this.value(true), type === '~' || this.value(true))
      // Attributes are left out.
      return type === '|' ? this.value(true) : (type === '%' ? MAP : SET).holding(pairs)
    }
    if (type === '=') {
      const text = this.string(this.integer(), false)
      return VERBATIM.holding(recordOf({ string: text.slice(4), format: text.slice(0, 3) }))
    }
    const line = this.line()
    if (type === '_') return null
    if (type === '#') return line === 't'
    if (type === ',') return DOUBLE.holding(parseNumber(line))
    if (type === '(') return BIG_NUMBER.holding(line)
    const error = errorTable(`-${line}`)
    error.set(COUNTED.name, true)
    return error
  }
}
