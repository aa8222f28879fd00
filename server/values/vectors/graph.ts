/**
 * A hierarchical navigable small world over points (Malkov and Yashunin, https://arxiv.org/abs/1603.09320).
 * Each level has a sample of the nodes below it. A search descends from the entry, the first node of the top
 * level.
 *
 * The next change depends only on the points, their levels and the order of their links. So a graph that is
 * saved and loaded goes on as the original does.
 *
 *   head  the entry | the table of the links
 */
import type { Blocks } from '../paged/blocks.ts'
import { Beam, type Breadth } from './beam.ts'
import { Column } from './column.ts'
import type { Neighbor } from './heap.ts'
import { Links } from './links.ts'
import type { Points } from './points.ts'
import { Wiring } from './wiring.ts'

export const LEVEL_MAX = 16
const ENTRY = 0
const LINKS = 1
const GREEDY: Breadth = { ef: 1, accepts: null, effort: Number.POSITIVE_INFINITY }

/**
 * The level for a node with 32 random or well hashed bits: one in `m` nodes of a level is also on the next.
 */
export function levelFor(bits: number, m: number): number {
  let level = 0
  for (let bound = 2 ** 32 / m; level < LEVEL_MAX && (bits >>> 0) + 1 <= bound; bound /= m) level++
  return level
}

const beam = new Beam()

export class Graph {
  readonly links: Links
  readonly wiring: Wiring
  private readonly blocks: Blocks
  private readonly head: number
  private readonly points: Points

  /** Adds the blocks of an empty graph, and returns the number of its head. */
  static create(blocks: Blocks): number {
    const table = Column.create(blocks)
    const head = blocks.add(8)
    const at = blocks.edit(head) >> 2
    blocks.words[at + LINKS] = table
    return head
  }

  /** `m` is at least 2. */
  constructor(blocks: Blocks, head: number, points: Points, m: number) {
    this.blocks = blocks
    this.head = head
    this.points = points
    const at = blocks.read(head) >> 2
    this.links = new Links(blocks, blocks.words[at + LINKS]!, m)
    this.wiring = new Wiring(points, this.links)
  }

  get topLevel(): number {
    return this.links.levelOf(this.entry)
  }

  /** Whether the last search stopped for its effort. */
  get gaveUp(): boolean {
    return beam.gaveUp
  }

  /** Up to `count` nodes near the query, the nearest first. The graph is not empty. */
  search(count: number, breadth: Breadth): Neighbor[] {
    return beam.search(this.points, this.links, 0, this.descend(0), count, breadth)
  }

  /** Stores the query as a new node, links it to some of the `ef` nearest, and returns it. */
  insert(level: number, ef: number): number {
    const { points, links } = this
    if (points.length === 0) return this.append(level)
    const first = Math.min(level, this.topLevel)
    let start = this.descend(first)
    const node = this.append(level)
    const breadth: Breadth = { ef, accepts: null, effort: Number.POSITIVE_INFINITY }
    for (let on = first; on >= 0; on--) {
      points.aim(node)
      const candidates = beam.search(points, links, on, start, ef, breadth)
      this.wiring.attach(node, on, candidates)
      start = candidates[0]!.id
    }
    return node
  }

  /** Stores the query as a new node without links, and returns it. */
  append(level: number): number {
    const node = this.points.pushQuery()
    this.links.push(level)
    if (level > this.topLevel) this.entry = node
    return node
  }

  /** Removes a node and its point. The last node takes its number. */
  remove(node: number): void {
    const { points, links, entry, topLevel } = this
    for (let level = links.levelOf(node); level >= 0; level--) this.wiring.detach(node, level)
    links.remove(node)
    points.remove(node)
    if (node === entry) this.entry = this.firstOfHighest(topLevel)
    else if (node < entry && links.levelOf(node) === topLevel) this.entry = node
  }

  private get entry(): number {
    const at = this.blocks.read(this.head) >> 2
    return this.blocks.words[at + ENTRY]!
  }

  private set entry(node: number) {
    const at = this.blocks.edit(this.head) >> 2
    this.blocks.words[at + ENTRY] = node
  }

  /** The node at which a search for the query begins on a level. */
  private descend(to: number): number {
    let node = this.entry
    for (let level = this.topLevel; level > to; level--)
      node = beam.search(this.points, this.links, level, node, 1, GREEDY)[0]!.id
    return node
  }

  /** No node is above `bound`. */
  private firstOfHighest(bound: number): number {
    let [first, highest] = [0, -1]
    for (let node = 0, count = this.points.length; node < count && highest < bound; node++) {
      const level = this.links.levelOf(node)
      if (level > highest) [first, highest] = [node, level]
    }
    return first
  }
}
