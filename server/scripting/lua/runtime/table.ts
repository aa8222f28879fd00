/**
 * A Lua table: an array for the keys from 1 on, and a scatter table with chains inside it for the others.
 * Scripts can observe the layout, through the order of `next` and through `#` of a table with holes. So both
 * parts grow when, and place their keys where, those of Lua 5.1 do. Metamethods are in operators.ts.
 */
import { outOfMemory, violation } from './errors.ts'
import { hashOf, hashString } from './hash.ts'
import { spend } from './machine.ts'
import { allocate } from './memory.ts'
import type { Reference, Value } from './values.ts'

type Key = Exclude<Value, null>

/** A node is four elements of `nodes`: its key, and at these offsets the rest. */
const VALUE = 1
const HASH = 2
/** The offset of the next node of the chain; null at its end. */
const NEXT = 3
const NODE = 4

const ARRAY_BITS = 26
/** V8 makes a dictionary of a `new Array` that is longer. */
const PLAIN_MAX = 2 ** 25
const TABLE_BYTES = 96

/** An array of nils. All have the same kind of elements for V8, which literals would not ensure. */
export function nils(length: number): Value[] {
  if (length > 2 ** ARRAY_BITS) throw outOfMemory()
  allocate(length * 8 + 48)
  if (length > PLAIN_MAX) return nils(PLAIN_MAX).concat(nils(length - PLAIN_MAX))
  const values = new Array<Value>(length)
  for (let i = 0; i < length; i++) values[i] = null
  return values
}

const NO_ARRAY = nils(1)
NO_ARRAY.length = 0
/** One node that is never used, so that a lookup needs no special case. */
const NO_NODES = nils(NODE)

/** The exponent of the least power of two that is at least n, for n >= 1. */
function bitsFor(n: number): number {
  return 32 - Math.clz32(n - 1)
}

/** For `grow`: how many integer keys are in (2^(i-1), 2^i]. */
const census = new Int32Array(ARRAY_BITS + 1)

function countKey(key: Value): number {
  if (typeof key !== 'number' || (key | 0) !== key || key < 1 || key > 2 ** ARRAY_BITS) return 0
  census[bitsFor(key)]!++
  return 1
}

export class Table implements Reference {
  /** The values of the keys from 1 on. Who turns nil into a value there, or the reverse, calls `recount`. */
  declare array: Value[]
  declare nodes: Value[]
  /** No node from this offset on is free. */
  declare free: number
  /** The number of values in `array` if no nil is between them, else -1. */
  declare filled: number
  declare meta: Table | null
  declare readOnly: boolean
  declare id: number
  declare mark: number

  /** Has room for so many values in its array, and for so many other keys. */
  constructor(listed = 0, keyed = 0) {
    allocate(TABLE_BYTES)
    this.array = listed === 0 ? NO_ARRAY : nils(listed)
    this.nodes = keyed === 0 ? NO_NODES : nils(NODE << bitsFor(keyed))
    this.free = keyed === 0 ? 0 : this.nodes.length
    this.filled = 0
    this.meta = null
    this.readOnly = false
    this.id = 0
    this.mark = 0
  }

  get type(): 'table' {
    return 'table'
  }

  get bytes(): number {
    return TABLE_BYTES + 8 * (this.array.length + this.nodes.length)
  }

  get(key: Value): Value {
    if (typeof key === 'number') return this.at(key)
    if (typeof key === 'string') return this.field(key, hashString(key))
    return key === null ? null : this.inNodes(key)
  }

  at(index: number): Value {
    const { array } = this
    if ((index | 0) === index && index > 0 && index <= array.length) return array[(index | 0) - 1] as Value
    return this.nodes === NO_NODES ? null : this.inNodes(index)
  }

  /** The value of a string key whose hash is known. */
  field(name: string, hash: number): Value {
    const { nodes } = this
    let node: Value = (hash << 2) & (nodes.length - 1)
    do {
      if (nodes[node + HASH] === hash && nodes[node] === name) return nodes[node + VALUE] as Value
      node = nodes[node + NEXT] as number | null
    } while (node !== null)
    return null
  }

  private inNodes(key: Key): Value {
    const node = this.find(key, hashOf(key))
    return node < 0 ? null : (this.nodes[node + VALUE] as Value)
  }

  /** The node where the chain for a key begins. */
  private home(key: Value, hash: number): number {
    const last = this.nodes.length - 1
    if (typeof key === 'string' || typeof key === 'boolean') return (hash << 2) & last
    return last < NODE ? 0 : ((hash >>> 0) % (last >> 2)) << 2
  }

  private find(key: Key, hash: number): number {
    const { nodes } = this
    let node: number | null = this.home(key, hash)
    do {
      if (nodes[node + HASH] === hash && nodes[node] === key) return node
      node = nodes[node + NEXT] as number | null
    } while (node !== null)
    return -1
  }

  /** Where in `nodes` the value of a string key is, which the table has. */
  placeOf(name: string): number {
    return this.find(name, hashString(name)) + VALUE
  }

  /** As in Lua, a key takes a node even if its value is nil. */
  set(key: Value, value: Value): void {
    if (typeof key === 'number') this.setAt(key, value)
    else if (key === null) throw violation('table index is nil')
    else this.setHashed(key, hashOf(key), value)
  }

  setAt(index: number, value: Value): void {
    const { array } = this
    if ((index | 0) !== index || index < 1 || index > array.length) return this.setOutside(index, value)
    const at = (index | 0) - 1
    if (array[at] === null) {
      if (value !== null) this.filled = at === this.filled ? at + 1 : -1
    } else if (value === null) this.filled = at + 1 === this.filled ? at : -1
    array[at] = value
  }

  private setOutside(index: number, value: Value): void {
    if (Number.isNaN(index)) throw violation('table index is NaN')
    const { length } = this.array
    if (index === length + 1 && this.filled === length && this.nodes === NO_NODES) {
      // What `grow` would find out by counting.
      this.widen(1 << bitsFor(length + 1))
      this.setAt(index, value)
    } else this.setHashed(index, hashOf(index), value)
  }

  /** Sets a key that has no place in the array. */
  setHashed(key: Key, hash: number, value: Value): void {
    const node = this.find(key, hash)
    if (node >= 0) this.nodes[node + VALUE] = value
    else this.add(key, hash, value)
  }

  private add(key: Key, hash: number, value: Value): void {
    const { nodes } = this
    let node = this.home(key, hash)
    if (nodes[node + VALUE] !== null || nodes === NO_NODES) {
      let spare = this.free - NODE
      while (spare >= 0 && nodes[spare] !== null) spare -= NODE
      if (spare < 0) {
        this.grow(key)
        return typeof key === 'number' ? this.setAt(key, value) : this.add(key, hash, value)
      }
      this.free = spare
      node = this.share(node, spare)
    }
    nodes[node] = key
    nodes[node + VALUE] = value
    nodes[node + HASH] = hash
  }

  /** A new key's home is taken. An occupant that is not at home itself moves out. Returns the key's node. */
  private share(home: number, spare: number): number {
    const { nodes } = this
    let before = this.home(nodes[home] as Value, nodes[home + HASH] as number)
    if (before === home) {
      nodes[spare + NEXT] = nodes[home + NEXT] as Value
      nodes[home + NEXT] = spare
      return spare
    }
    while (nodes[before + NEXT] !== home) before = nodes[before + NEXT] as number
    nodes[before + NEXT] = spare
    for (let i = 0; i < NODE; i++) nodes[spare + i] = nodes[home + i] as Value
    nodes[home + NEXT] = null
    return home
  }

  /** No node is free for a key. The array gets the largest size, a power of two, that is over half used. */
  private grow(key: Key): void {
    const { array, nodes } = this
    for (let bits = 0; bits <= ARRAY_BITS; bits++) census[bits] = 0
    let integers = countKey(key)
    let keys = 1
    for (let i = 0; i < array.length; i++) {
      if (array[i] === null) continue
      integers += countKey(i + 1)
      keys++
    }
    for (let node = 0; node < nodes.length; node += NODE) {
      if (nodes[node + VALUE] === null) continue
      integers += countKey(nodes[node] as Value)
      keys++
    }
    let size = 0
    let listed = 0
    for (let bits = 0, below = 0; bits <= ARRAY_BITS && (1 << bits) >> 1 < integers; bits++) {
      below += census[bits]!
      if (census[bits]! > 0 && below > (1 << bits) >> 1) {
        size = 1 << bits
        listed = below
      }
    }
    this.resize(size, keys - listed)
  }

  private widen(size: number): void {
    const { array } = this
    const wider = nils(size)
    for (let i = 0; i < array.length; i++) wider[i] = array[i] as Value
    this.array = wider
    spend(size >> 2)
  }

  /** Gives the array this size, and places the other keys anew in room for `keyed` of them. */
  private resize(size: number, keyed: number): void {
    const { array, nodes } = this
    const fresh = keyed === 0 ? NO_NODES : nils(NODE << bitsFor(keyed))
    if (size > array.length) this.widen(size)
    else if (size < array.length) this.array = size === 0 ? NO_ARRAY : array.slice(0, size)
    this.nodes = fresh
    this.free = keyed === 0 ? 0 : fresh.length
    for (let i = size; i < array.length; i++) {
      if (array[i] !== null) this.add(i + 1, hashOf(i + 1), array[i] as Value)
    }
    for (let node = nodes.length - NODE; node >= 0; node -= NODE) {
      const key = nodes[node] as Key
      const value = nodes[node + VALUE] as Value
      if (value === null) continue
      if (typeof key === 'number' && (key | 0) === key && key > 0 && key <= size) this.array[key - 1] = value
      else this.add(key, nodes[node + HASH] as number, value)
    }
    this.recount()
    spend(array.length + nodes.length)
  }

  /** Stores values of a constructor after the first `offset` ones. */
  setList(offset: number, values: readonly Value[]): void {
    const end = offset + values.length
    if (end > this.array.length) this.resize(end, this.nodes === NO_NODES ? 0 : this.nodes.length / NODE)
    const { array } = this
    for (let i = 0; i < values.length; i++) array[offset + i] = values[i] as Value
    spend(values.length)
  }

  recount(): void {
    const { array } = this
    let filled = 0
    while (filled < array.length && array[filled] !== null) filled++
    let rest = filled
    while (rest < array.length && array[rest] === null) rest++
    this.filled = rest === array.length ? filled : -1
  }

  /** `#`: an index whose value is not nil while the next one is, or 0. */
  length(): number {
    const { filled, array } = this
    if (filled >= 0 && (filled < array.length || this.nodes === NO_NODES)) return filled
    return this.searchBorder()
  }

  private searchBorder(): number {
    let present = 0
    let absent = this.array.length
    if (absent === 0 || this.array[absent - 1] !== null) {
      for (present = absent++; this.at(absent) !== null; absent *= 2) {
        present = absent
        if (absent >= 2 ** 30) return this.firstBorder()
      }
    }
    while (absent - present > 1) {
      const middle = (absent + present) >>> 1
      if (this.at(middle) === null) absent = middle
      else present = middle
    }
    return present
  }

  /** The number of values before the first nil. */
  firstBorder(): number {
    let count = Math.max(0, this.filled)
    while (this.at(count + 1) !== null) count++
    return count
  }

  // A cursor is a position in the order of `next`: 0 before the first entry, then one more than its place.

  /** The cursor of the next entry that has a value; 0 after the last. */
  advance(cursor: number): number {
    const { array, nodes } = this
    let at = cursor
    while (at < array.length && array[at] === null) at++
    if (at >= array.length) {
      let node = (at - array.length) * NODE
      while (node < nodes.length && nodes[node + VALUE] === null) node += NODE
      at = array.length + (node >> 2)
      if (node >= nodes.length) {
        spend((at - cursor) >> 3)
        return 0
      }
    }
    if (at - cursor > 64) spend((at - cursor) >> 3)
    return at + 1
  }

  keyAt(cursor: number): Value {
    const { length } = this.array
    return cursor <= length ? cursor : (this.nodes[(cursor - length - 1) * NODE] as Value)
  }

  valueAt(cursor: number): Value {
    const { array } = this
    if (cursor <= array.length) return array[cursor - 1] as Value
    return this.nodes[(cursor - array.length - 1) * NODE + VALUE] as Value
  }

  /** The cursor of a key; -1 if the table does not have it. */
  cursorOf(key: Value): number {
    if (key === null) return 0
    const { length } = this.array
    if (typeof key === 'number' && (key | 0) === key && key > 0 && key <= length) return key
    const node = this.find(key, hashOf(key))
    return node < 0 ? -1 : length + (node >> 2) + 1
  }
}

/** A table whose array has exactly these values. */
export function listOf(values: readonly Value[]): Table {
  const table = new Table(values.length)
  table.setList(0, values)
  table.recount()
  return table
}

/** A table that gets these fields one by one. */
export function recordOf(fields: Readonly<Record<string, Value>>): Table {
  const table = new Table()
  for (const name in fields) table.set(name, fields[name] as Value)
  return table
}

/** A string key with its hash, for lookups that happen often. */
export class Field {
  readonly name: string
  readonly hash: number

  constructor(name: string) {
    this.name = name
    this.hash = hashString(name)
  }

  of(table: Table): Value {
    return table.field(this.name, this.hash)
  }

  /** A new table with only this field. */
  holding(value: Value): Table {
    const table = new Table(0, 1)
    table.setHashed(this.name, this.hash, value)
    return table
  }
}
