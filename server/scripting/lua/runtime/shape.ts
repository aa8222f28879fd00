/**
 * Makes tables that have the same string keys in the same order. Where the keys land depends on nothing else,
 * so it is found out once, and each table is a copy.
 */
import { allocate } from './memory.ts'
import { Table } from './table.ts'
import type { Value } from './values.ts'

export class Shape {
  readonly keys: readonly string[]
  private readonly room: number
  private readonly model: Table
  /** For each key, where its value is in `nodes`. */
  private readonly places: number[]

  /** @param room the number of keys that a new table has room for; it grows from there */
  constructor(keys: readonly string[], room: number) {
    this.keys = keys
    this.room = room
    this.model = new Table(0, room)
    for (const key of keys) this.model.set(key, true)
    this.places = keys.map(key => this.model.placeOf(key))
  }

  /** A table whose values are every `step`th of `values`, beginning at an index. */
  table(values: readonly Value[], from = 0, step = 1): Table {
    const { model, places } = this
    const table = new Table()
    allocate(model.nodes.length * 8)
    const nodes = model.nodes.slice()
    for (let i = 0; i < places.length; i++) {
      const value = values[from + i * step] as Value
      if (value === null) return this.withNils(values, from, step)
      nodes[places[i]!] = value
    }
    table.nodes = nodes
    table.free = model.free
    return table
  }

  /** A key whose value is nil gives its place to a later one. */
  private withNils(values: readonly Value[], from: number, step: number): Table {
    const table = new Table(0, this.room)
    for (const [i, key] of this.keys.entries()) table.set(key, values[from + i * step] as Value)
    return table
  }
}
