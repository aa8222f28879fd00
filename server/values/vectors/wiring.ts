/**
 * Chooses the links of a graph. Departs from the paper in that links are mutual, as Redis's vector sets
 * require. So a removal finds all links to its node, and leaves no tombstone.
 */
import type { Neighbor } from './heap.ts'
import type { Links } from './links.ts'
import { Marks } from './marks.ts'
import type { Points } from './points.ts'

/** How many of a removed node's neighbors each of them is compared with. */
const REPAIR_CHOICES = 12
const NONE = -1

const marks = new Marks()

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
    for (const orphan of orphans) links.cut(node, level, orphan)
    // Each gets linked to one before it, so that the paths through the node have a replacement.
    for (let i = 1; i < orphans.length; i++) {
      const orphan = orphans[i]!
      const linked = this.neighborsOf(orphan, level)
      if (orphans.some((other, k) => k < i && linked.has(other))) continue
      this.connectNearest(orphan, level, orphans.slice(Math.max(0, i - REPAIR_CHOICES), i))
    }
    for (const orphan of orphans) {
      if (links.degree(orphan, level) >= links.m) continue
      const linked = this.neighborsOf(orphan, level)
      const others = orphans.filter(other => other !== orphan && !linked.has(other))
      this.connectNearest(orphan, level, others.slice(0, REPAIR_CHOICES))
    }
  }

  /** Links two nodes that are not linked, unless one is full of links that are worth more. */
  connect(node: number, level: number, { id: other, distance }: Neighbor): boolean {
    const { links } = this
    if (links.isFull(node, level)) return false
    if (links.isFull(other, level)) {
      const spare = this.spareLink(other, level, distance)
      if (spare === NONE) return false
      links.cut(other, level, spare)
    }
    links.join(node, level, other, distance)
    return true
  }

  /** The paper's heuristic: a search gets to the candidate by way of a chosen node that is nearer to it. */
  private isShadowed({ id, distance }: Neighbor, chosen: readonly number[]): boolean {
    const { points } = this
    points.aim(id)
    for (const other of chosen) if (points.distance(other) < distance) return true
    return false
  }

  /** Valid until the next call. */
  private neighborsOf(node: number, level: number): Marks {
    const { links } = this
    marks.clear(links.length)
    const at = links.read(node, level)
    const { words } = links
    for (let i = at + 1; i <= at + words[at]!; i++) marks.add(words[i]!)
    return marks
  }

  /** None of the others is linked to the node. */
  private connectNearest(node: number, level: number, others: readonly number[]): void {
    const { points, links } = this
    points.aim(node)
    const candidates = others
      .map(id => ({ id, distance: points.distance(id) }))
      .sort((a, b) => a.distance - b.distance)
    if (candidates.some(candidate => this.connect(node, level, candidate))) return
    if (candidates.length > 0 && links.degree(node, level) === 0) this.splice(node, level, candidates[0]!)
  }

  /**
   * The neighbor that a full node can give up for a link of this length. Best is the longest side of a
   * triangle: the other two replace it, and the lists show it without computing a distance. In any case its
   * ends stay connected.
   */
  private spareLink(node: number, level: number, distance: number): number {
    const { links } = this
    const neighbors = links.neighbors(node, level)
    const nearer = this.neighborsOf(node, level)
    for (let i = neighbors.length - 1; i > 0; i--) {
      const { id, distance: length } = neighbors[i]!
      nearer.delete(id)
      if (links.reaches(id, level, nearer, length)) return id
    }
    const longer = neighbors.findLast(
      other => other.distance > distance && this.hasDetour(node, level, other.id),
    )
    return longer?.id ?? NONE
  }

  /** Whether two linked nodes are also connected by two or three other links. */
  private hasDetour(node: number, level: number, other: number): boolean {
    const { links } = this
    const near = this.neighborsOf(node, level)
    near.delete(other)
    return links
      .neighbors(other, level)
      .some(
        ({ id }) => id !== node && (near.has(id) || links.reaches(id, level, near, Number.POSITIVE_INFINITY)),
      )
  }

  /** Puts a node without links into the longest link of a full one. */
  private splice(node: number, level: number, { id: full, distance }: Neighbor): void {
    const far = this.links.neighbors(full, level).at(-1)!.id
    this.links.cut(full, level, far)
    this.links.join(node, level, full, distance)
    this.points.aim(node)
    this.links.join(node, level, far, this.points.distance(far))
  }
}
