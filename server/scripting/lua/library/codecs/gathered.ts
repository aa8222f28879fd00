/**
 * The values that a decoder has read for tables that are still open. A table is made when it is complete,
 * with the layout that adding its entries one by one would give.
 */
import { perform, type Task } from '../../runtime/calls.ts'
import { many, mustStop } from '../../runtime/machine.ts'
import { Shape } from '../../runtime/shape.ts'
import { STRETCH } from '../../runtime/stretches.ts'
import { nils, Table } from '../../runtime/table.ts'
import type { Result, Value } from '../../runtime/values.ts'

const SHAPED_KEYS = 64
const SHAPED_LENGTH = 64
const SHAPES = 256

/** Shapes of recent objects by a fingerprint of their keys, and the fingerprint that was seen there last. */
const shapes = new Array<Shape | null>(SHAPES).fill(null)
const seen = new Int32Array(SHAPES)

interface Unfilled {
  readonly table: Table
  readonly values: readonly Value[]
  readonly hasKeys: boolean
}

function* fill(tables: readonly Unfilled[], results: readonly Value[]): Task {
  for (const { table, values, hasKeys } of tables) {
    for (let i = 0; i < values.length; i++) {
      table.set(hasKeys ? (values[i++] as Value) : i + 1, values[i] as Value)
      if (mustStop(4)) yield
    }
  }
  return many(results)
}

export class Gathered {
  values = nils(16)
  count = 0
  /** Large tables that get their entries when all has been read. */
  private unfilled: Unfilled[] | null = null

  add(value: Value): void {
    if (this.count === this.values.length) this.values = this.values.concat(nils(this.count))
    this.values[this.count++] = value
  }

  /** Takes the values from an index on as a list. */
  list(from: number): Table {
    const { values, count } = this
    const length = count - from
    this.count = from
    const table = new Table(length <= 1 ? length : 1 << (32 - Math.clz32(length - 1)))
    const { array } = table
    for (let i = 0; i < length; i++) {
      if ((array[i] = values[from + i] as Value) === null) return this.oneByOne(from, count, false)
    }
    table.filled = length
    return table
  }

  /** Takes the values from an index on as keys and values in turn. */
  pairs(from: number): Table {
    const { count } = this
    this.count = from
    return this.shapeOf(from, count)?.table(this.values, from + 1, 2) ?? this.oneByOne(from, count, true)
  }

  /** Returns the decoder's result, when its tables are filled. */
  complete(result: Value): Result {
    return this.unfilled === null ? result : this.completeAll([result])
  }

  completeAll(results: readonly Value[]): Result {
    return this.unfilled === null ? many(results) : perform(fill(this.unfilled, results))
  }

  private oneByOne(from: number, to: number, hasKeys: boolean): Table {
    const { values } = this
    const table = new Table()
    if (to - from > STRETCH) {
      this.unfilled ??= []
      this.unfilled.push({ table, values: values.slice(from, to), hasKeys })
      return table
    }
    for (let i = from; i < to; i++)
      table.set(hasKeys ? (values[i++] as Value) : i - from + 1, values[i] as Value)
    return table
  }

  /** The shape for these keys, if they have come before. */
  private shapeOf(from: number, to: number): Shape | null {
    const { values } = this
    if (to === from || to - from > 2 * SHAPED_KEYS) return null
    let print = 0
    for (let i = from; i < to; i += 2) {
      const key = values[i]
      if (typeof key !== 'string' || key === '' || key.length > SHAPED_LENGTH) return null
      print =
        (Math.imul(print, 31) + key.length + key.charCodeAt(0) * 64 + key.charCodeAt(key.length - 1) * 7) | 0
    }
    const place = Math.imul(print, 0x9e3779b1) >>> 24
    const shape = shapes[place] as Shape | null
    if (shape !== null && this.hasKeys(shape.keys, from, to)) return shape
    const isRepeated = seen[place] === print
    seen[place] = isRepeated ? 0 : print
    if (!isRepeated) return null
    // The keys are copied: a part of a long string would keep all of it alive.
    const keys = values
      .slice(from, to)
      .flatMap((key, i) => (i % 2 === 0 ? [...(key as string)].join('') : []))
    return (shapes[place] = new Shape(keys, 0))
  }

  private hasKeys(keys: readonly string[], from: number, to: number): boolean {
    if (keys.length * 2 !== to - from) return false
    for (let i = 0; i < keys.length; i++) if (keys[i] !== this.values[from + 2 * i]) return false
    return true
  }
}
