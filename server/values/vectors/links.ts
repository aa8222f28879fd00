/**
 * The links of a graph's nodes: a list for each level that a node is on, the shortest link first. A list has
 * room for `m` links, or twice as many on level 0.
 *
 *   row of a node  its top level | the block with its upper lists | the list of level 0
 *   list           number of links | the linked nodes | the distance to each, a float
 */
import type { Blocks } from '../paged/blocks.ts'
import { Column } from './column.ts'
import type { Neighbor } from './heap.ts'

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

  distanceAt(node: number, level: number, position: number): number {
    const at = this.read(node, level)
    return this.blocks.view.getFloat32(4 * (at + 1 + this.capacity(level) + position), true)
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
      for (const { id } of this.neighbors(node, level)) {
        const position = this.find(id, level, last)
        const at = this.edit(id, level)
        this.words[at + 1 + position] = node
      }
    }
  }

  /** Adds one direction of a link to a list with room, after those of the same length. */
  add(node: number, level: number, other: number, distance: number): void {
    const at = this.edit(node, level)
    const { words, view } = this.blocks
    const capacity = this.capacity(level)
    const rounded = Math.fround(distance)
    let to = at + ++words[at]!
    for (; to > at + 1 && view.getFloat32(4 * (to - 1 + capacity), true) > rounded; to--) {
      words[to] = words[to - 1]!
      words[to + capacity] = words[to - 1 + capacity]!
    }
    words[to] = other
    view.setFloat32(4 * (to + capacity), rounded, true)
  }

  /** Removes one direction of a link. */
  delete(node: number, level: number, other: number): void {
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
