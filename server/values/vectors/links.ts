/**
 * The links of a graph's nodes: a list for each level that a node is on, the shortest link first, and of
 * equal ones that to the lower node: the order does not depend on when links were made. A list has
 * room for `m` links, or twice as many on level 0.
 *
 *   row of a node  its top level | the block with its upper lists | the list of level 0
 *   list           number of links | the linked nodes | the distance to each, a float
 */
import type { Blocks } from '../paged/blocks.ts'
import { Column } from './column.ts'
import type { Neighbor } from './heap.ts'
import type { Marks } from './marks.ts'

const LEVEL = 0
const UPPER = 1
const LIST = 2

export class Links {
  readonly m: number
  private readonly blocks: Blocks
  private readonly rows: Column

  constructor(blocks: Blocks, table: number, m: number) {
    this.m = m
    this.blocks = blocks
    this.rows = new Column(blocks, table, 4 * LIST + this.listBytes(0))
  }

  /** The memory around the list that was read last. */
  get words(): Int32Array {
    return this.blocks.words
  }

  /** The number of nodes. */
  get length(): number {
    return this.rows.length
  }

  capacity(level: number): number {
    return level === 0 ? 2 * this.m : this.m
  }

  levelOf(node: number): number {
    return this.rows.get(node, LEVEL)
  }

  /** Where a list begins in `words`. */
  read(node: number, level: number): number {
    if (level === 0) return (this.rows.read(node) >> 2) + LIST
    return (this.blocks.read(this.rows.get(node, UPPER)) + (level - 1) * this.listBytes(level)) >> 2
  }

  degree(node: number, level: number): number {
    const at = this.read(node, level)
    return this.words[at]!
  }

  isFull(node: number, level: number): boolean {
    return this.degree(node, level) === this.capacity(level)
  }

  /** The position of a link in its list; -1 if there is none. */
  find(node: number, level: number, other: number): number {
    const at = this.read(node, level)
    const { words } = this
    for (let i = 0; i < words[at]!; i++) if (words[at + 1 + i] === other) return i
    return -1
  }

  /** Whether a node has a link of at most this length to one of the others. */
  reaches(node: number, level: number, others: Marks, distance: number): boolean {
    const at = this.read(node, level)
    const { words, view } = this.blocks
    const capacity = this.capacity(level)
    for (let i = at + 1; i <= at + words[at]!; i++)
      if (others.has(words[i]!)) return view.getFloat32(4 * (i + capacity), true) <= distance
    return false
  }

  /** A copy of a list. */
  neighbors(node: number, level: number): Neighbor[] {
    const at = this.read(node, level)
    const { words, view } = this.blocks
    const distances = at + 1 + this.capacity(level)
    const all: Neighbor[] = []
    for (let i = 0; i < words[at]!; i++)
      all.push({ id: words[at + 1 + i]!, distance: view.getFloat32(4 * (distances + i), true) })
    return all
  }

  /** Adds a node without links. */
  push(level: number): void {
    const node = this.rows.push()
    if (level === 0) return
    this.rows.set(node, LEVEL, level)
    this.rows.set(node, UPPER, this.blocks.add(level * this.listBytes(level)))
  }

  /** Removes a node that no other links to. The last node takes its number. */
  remove(node: number): void {
    const last = this.rows.length - 1
    if (this.levelOf(node) > 0) this.blocks.remove(this.rows.get(node, UPPER))
    this.rows.remove(node)
    if (node === last) return
    for (let level = this.levelOf(node); level >= 0; level--) {
      for (const { id, distance } of this.neighbors(node, level)) {
        this.delete(id, level, last)
        this.add(id, level, node, distance)
      }
    }
  }

  /** Links two nodes that have room. */
  join(node: number, level: number, other: number, distance: number): void {
    this.add(node, level, other, distance)
    this.add(other, level, node, distance)
  }

  cut(node: number, level: number, other: number): void {
    this.delete(node, level, other)
    this.delete(other, level, node)
  }

  private add(node: number, level: number, other: number, distance: number): void {
    const at = this.edit(node, level)
    const { words, view } = this.blocks
    const capacity = this.capacity(level)
    const rounded = Math.fround(distance)
    let to = at + ++words[at]!
    for (; to > at + 1; to--) {
      const before = view.getFloat32(4 * (to - 1 + capacity), true)
      if (before < rounded || (before === rounded && words[to - 1]! < other)) break
      words[to] = words[to - 1]!
      words[to + capacity] = words[to - 1 + capacity]!
    }
    words[to] = other
    view.setFloat32(4 * (to + capacity), rounded, true)
  }

  private delete(node: number, level: number, other: number): void {
    const position = this.find(node, level, other)
    const at = this.edit(node, level)
    const { words } = this
    const capacity = this.capacity(level)
    const last = at + words[at]!--
    for (let to = at + 1 + position; to < last; to++) {
      words[to] = words[to + 1]!
      words[to + capacity] = words[to + 1 + capacity]!
    }
  }

  private edit(node: number, level: number): number {
    if (level === 0) return (this.rows.edit(node) >> 2) + LIST
    return (this.blocks.edit(this.rows.get(node, UPPER)) + (level - 1) * this.listBytes(level)) >> 2
  }

  private listBytes(level: number): number {
    return 4 + 8 * this.capacity(level)
  }
}
