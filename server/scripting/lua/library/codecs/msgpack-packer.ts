/** `cmsgpack.pack`. Tables that share their parts can make it very long, so it can stop after any value. */
import { Work } from '../../runtime/calls.ts'
import { mustStop, spend, suspend } from '../../runtime/machine.ts'
import { Table } from '../../runtime/table.ts'
import { TextBuilder } from '../../runtime/text-builder.ts'
import type { Result, Value } from '../../runtime/values.ts'

/** A table that is nested deeper becomes nil. */
const DEPTH_MAX = 16
const MAP = -1

/** A table that is being written. */
interface Open {
  readonly table: Table
  /** The length of a list, or MAP. */
  readonly length: number
  /** The index or the cursor of the entry that was begun last, and whether its value is still to come. */
  at: number
  owesValue: boolean
  readonly depth: number
  readonly outer: Open | null
}

export class Packer extends Work {
  declare readonly values: readonly Value[]
  declare taken: number
  declare readonly out: TextBuilder
  declare open: Open | null

  constructor(values: readonly Value[]) {
    super()
    this.values = values
    this.taken = 0
    this.out = new TextBuilder()
    this.open = null
  }

  resume(): Result {
    while (!mustStop(2)) {
      const { open } = this
      if (open === null) {
        if (this.taken === this.values.length) return this.out.finish()
        this.value(this.values[this.taken++] as Value)
      } else if (open.length !== MAP) {
        if (open.at === open.length) this.open = open.outer
        else this.value(open.table.at(++open.at))
      } else if (open.owesValue) {
        open.owesValue = false
        this.value(open.table.valueAt(open.at))
      } else {
        open.at = open.table.advance(open.at)
        open.owesValue = true
        if (open.at === 0) this.open = open.outer
        else this.value(open.table.keyAt(open.at))
      }
    }
    return suspend(this)
  }

  private value(value: Value): void {
    if (typeof value === 'string') {
      const { length } = value
      if (length < 32) this.out.byte(0xa0 | length)
      else this.unsigned(0xd9, length)
      this.out.text(value)
    } else if (typeof value === 'number') this.number(value)
    else if (value instanceof Table && this.open?.depth !== DEPTH_MAX) this.begin(value)
    else this.out.byte(value === true ? 0xc3 : value === false ? 0xc2 : 0xc0)
  }

  /** Writes a type and the low bytes of an integer. */
  private head(type: number, size: 1 | 2 | 4, n: number): void {
    const { out } = this
    out.reserve(5)
    out.bytes[out.at] = type
    out.bytes.view.setInt32(out.at + 1, n << (32 - 8 * size))
    out.at += 1 + size
  }

  /** Writes n in one, two or four bytes, whose types follow each other from `type` on. */
  private unsigned(type: number, n: number): void {
    if (n <= 0xff) this.head(type, 1, n)
    else if (n <= 0xffff) this.head(type + 1, 2, n)
    else this.head(type + 2, 4, n)
  }

  private number(n: number): void {
    if (!Number.isInteger(n) || n >= 2 ** 63 || n < -(2 ** 63)) return this.float(n)
    if (n >= -32 && n < 128) this.out.byte(n & 0xff)
    else if (n > 0 && n < 2 ** 32) this.unsigned(0xcc, n)
    else if (n > 0 || n < -(2 ** 31)) {
      const { out } = this
      this.head(n > 0 ? 0xcf : 0xd3, 4, Math.floor(n / 2 ** 32))
      out.reserve(4)
      out.bytes.view.setInt32(out.at, n)
      out.at += 4
    } else if (n >= -0x80) this.head(0xd0, 1, n)
    else if (n >= -0x8000) this.head(0xd1, 2, n)
    else this.head(0xd2, 4, n)
  }

  private float(n: number): void {
    const { out } = this
    const isSingle = Math.fround(n) === n
    out.reserve(9)
    out.bytes[out.at] = isSingle ? 0xca : 0xcb
    if (isSingle) out.bytes.view.setFloat32(out.at + 1, n)
    else out.bytes.view.setFloat64(out.at + 1, n)
    out.at += isSingle ? 5 : 9
  }

  /** A table is a list if its keys are the integers from 1 on, or if it is empty. */
  private begin(table: Table): void {
    const known = Math.max(0, table.filled)
    let count = known
    let last = known
    for (
      let at = table.advance(table.filled < 0 ? 0 : table.array.length);
      at !== 0;
      at = table.advance(at)
    ) {
      const key = table.keyAt(at)
      last = typeof key === 'number' && (key | 0) === key && key > 0 ? Math.max(last, key) : 2 ** 30
      count++
    }
    spend(count - known)
    const isList = last === count
    if (count < 16) this.out.byte((isList ? 0x90 : 0x80) | count)
    else if (count <= 0xffff) this.head(isList ? 0xdc : 0xde, 2, count)
    else this.head(isList ? 0xdd : 0xdf, 4, count)
    const outer = this.open
    this.open = {
      table,
      length: isList ? count : MAP,
      at: 0,
      owesValue: false,
      depth: (outer?.depth ?? 0) + 1,
      outer,
    }
  }
}
