/**
 * Chooses the links of a graph. Departs from the paper in that links are mutual, as Redis's vector sets
 * require. So a removal finds all links to its node, and leaves no tombstone.
 */
import type { Neighbor } from './heap.ts'
import type { Links } from './links.ts'
import { Marks } from './marks.ts'
import type { Points } from './points.ts'

/** How many of a removed node's neighbors each of them is compared with. */
const REPAIR_CHOICES = 32
const NONE = -1

const nearer = new Marks()

export class Wiring {
  private readonly points: Points
  private readonly links: Links

  constructor(points: Points, links: Links) {
    this.points = points
    this.links = links
  }

  /** Links a new node to some of the candidates, which are sorted by distance. Ends the query. */
  attach(node: number, level: number, candidates: readonly Neighbor[]): void {
    const { links } = this
    const chosen: number[] = []
    const shadowed: Neighbor[] = []
    for (const candidate of candidates) {
      if (chosen.length === links.m) return
      if (this.isShadowed(candidate, chosen)) shadowed.push(candidate)
      else if (this.connect(node, level, candidate)) chosen.push(candidate.id)
    }
    for (const candidate of shadowed) {
      if (2 * links.degree(node, level) >= links.m) return
      this.connect(node, level, candidate)
    }
    if (links.degree(node, level) === 0) this.splice(node, level, candidates[0]!)
  }

  /** Removes a node's links, and links its neighbors to each other instead. Ends the query. */
  detach(node: number, level: number): void {
    const { links } = this
    const orphans = links.neighbors(node, level).map(({ id }) => id)
    for (const orphan of orphans) this.cut(node, level, orphan)
    // Each stays linked to one before it, so paths that led through the node still exist.
    for (let i = 1; i < orphans.length; i++) {
      const before = orphans.slice(Math.max(0, i - REPAIR_CHOICES), i)
      if (before.every(other => links.find(orphans[i]!, level, other) < 0))
        this.connectNearest(orphans[i]!, level, before)
    }
    const choices = orphans.slice(0, REPAIR_CHOICES)
    for (const orphan of orphans)
      if (links.degree(orphan, level) < links.m) this.connectNearest(orphan, level, choices)
  }

  /** Links two nodes that are not linked, unless one is full of links that are worth more. */
  connect(node: number, level: number, { id: other, distance }: Neighbor): boolean {
    const { links } = this
    if (links.isFull(node, level)) return false
    if (links.isFull(other, level)) {
      const spare = this.spareLink(other, level, distance)
      if (spare === NONE) return false
      this.cut(other, level, spare)
    }
    this.join(node, level, other, distance)
    return true
  }

  /** The paper's heuristic: a search gets to the candidate by way of a chosen node that is nearer to it. */
  private isShadowed({ id, distance }: Neighbor, chosen: readonly number[]): boolean {
    const { points } = this
    points.aim(id)
    for (const other of chosen) if (points.distance(other) < distance) return true
    return false
  }

  private connectNearest(node: number, level: number, others: readonly number[]): void {
    const { points, links } = this
    points.aim(node)
    const candidates = others
      .filter(id => id !== node && links.find(node, level, id) < 0)
      .map(id => ({ id, distance: points.distance(id) }))
      .sort((a, b) => a.distance - b.distance)
    if (candidates.some(candidate => this.connect(node, level, candidate))) return
    if (candidates.length > 0 && links.degree(node, level) === 0) this.splice(node, level, candidates[0]!)
  }

  /**
   * The neighbor that a full node can give up for a link of this length. Best is the longest side of a
   * triangle: the other two replace it, and the order of the lists shows it without computing a distance.
   */
  private spareLink(node: number, level: number, distance: number): number {
    const { links } = this
    const neighbors = links.neighbors(node, level)
    nearer.clear(this.points.length)
    for (const { id } of neighbors) nearer.add(id)
    for (let i = neighbors.length - 1; i > 0; i--) {
      const { id } = neighbors[i]!
      nearer.delete(id)
      const at = links.read(id, level)
      const { words } = links
      for (let link = at + 1; words[link] !== node; link++) if (nearer.has(words[link]!)) return id
    }
    const longest = neighbors.findLast(
      other => other.distance > distance && 2 * links.degree(other.id, level) > links.m + 1,
    )
    return longest?.id ?? NONE
  }

  /** Puts a node without links into the longest link of a full one. */
  private splice(node: number, level: number, { id: full, distance }: Neighbor): void {
    const far = this.links.neighbors(full, level).at(-1)!.id
    this.cut(full, level, far)
    this.join(node, level, full, distance)
    this.points.aim(node)
    this.join(node, level, far, this.points.distance(far))
  }

  private join(node: number, level: number, other: number, distance: number): void {
    this.links.add(node, level, other, distance)
    this.links.add(other, level, node, distance)
  }

  private cut(node: number, level: number, other: number): void {
    this.links.delete(node, level, other)
    this.links.delete(other, level, node)
  }
}
