/**
 * A hierarchical navigable small world over points (Malkov and Yashunin, https://arxiv.org/abs/1603.09320).
 * Each level has a sample of the nodes below it. A search descends from the entry, the first node of the top
 * level.
 *
 * The next change depends only on the points, their levels and their links. So a graph that is saved and
 * loaded goes on as the original does.
 *
 *   head  the entry | the table of the links
 */
import type { Blocks } from '../paged/blocks.ts'
import { type Accepts, Beam } from './beam.ts'
import { Column } from './column.ts'
import type { Heap } from './heap.ts'
import { Links } from './links.ts'
import type { Points } from './points.ts'
import { Wiring } from './wiring.ts'

export const LEVEL_MAX = 16
const ENTRY = 0
const LINKS = 1
/**
 * An insert stops searching when its nearest nodes have stayed the same for this share of `ef` steps. So easy
 * data takes fewer distances, and hard data as many as it needs.
 */
const PATIENCE = 1 / 8
/** An effort that no search reaches. */
const UNBOUNDED = 2 ** 30

/**
 * The level for a node with 32 random or well hashed bits: one in `m` nodes of a level is also on the next.
 */
export function levelFor(bits: number, m: number): number {
  let level = 0
  for (let bound = 2 ** 32 / m; level < LEVEL_MAX && (bits >>> 0) + 1 <= bound; bound /= m) level++
  return level
}

/** For the searches that do not pause. */
const own = new Beam()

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

  /** Begins a search for the `ef` nodes nearest to the query. The graph is not empty. */
  begin(beam: Beam, ef: number): void {
    beam.begin(this.links, 0, this.descend(0), ef)
  }

  /** See `Beam.advance`. */
  advance(beam: Beam, accepts: Accepts | null, effort: number): boolean {
    return beam.advance(this.points, this.links, accepts, effort)
  }

  /** Stores the query as a new node, links it to some of the `ef` nearest, and returns it. */
  insert(level: number, ef: number): number {
    const { points } = this
    if (points.length === 0) return this.append(level)
    const first = Math.min(level, this.topLevel)
    let start = this.descend(first)
    const node = this.append(level)
    for (let on = first; on >= 0; on--) {
      points.aim(node)
      const candidates = this.nearest(on, start, ef, Math.ceil(ef * PATIENCE)).drain()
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

  /** Gives a node further links on a level. The search begins at the entry, unless a nearer node `isFit`. */
  relink(node: number, level: number, ef: number, isFit: (start: number) => boolean): void {
    this.points.aim(node)
    const near = this.descend(level)
    const candidates = this.nearest(level, isFit(near) ? near : this.entry, ef, Math.ceil(ef * PATIENCE))
      .drain()
      .filter(({ id }) => id !== node && this.links.find(node, level, id) < 0)
    if (candidates.length > 0) this.wiring.attach(node, level, candidates)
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

  get entry(): number {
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
    for (let level = this.topLevel; level > to; level--) node = this.nearest(level, node, 1, 0).pop()
    return node
  }

  private nearest(level: number, start: number, ef: number, patience: number): Heap {
    own.begin(this.links, level, start, ef, patience)
    this.advance(own, null, UNBOUNDED)
    return own.found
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
