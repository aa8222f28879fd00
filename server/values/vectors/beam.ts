/**
 * The search on one level of a graph: it follows the nearest nodes' links while these lead to nearer ones.
 */
import { Heap, type Neighbor } from './heap.ts'
import type { Links } from './links.ts'
import { Marks } from './marks.ts'
import type { Points } from './points.ts'

export interface Breadth {
  /** How many of the nearest nodes are kept, and have their links followed. */
  readonly ef: number
  /** Which nodes may be results. The others are still passed through. It must not set a query. */
  readonly accepts: ((node: number) => boolean) | null
  /** The search stops after following the links of this many nodes. */
  readonly effort: number
}

export class Beam {
  /** Whether the last search stopped for its `effort`. */
  gaveUp = false
  private readonly found = new Heap()
  /** Keys are negative distances, so the nearest node is on top. */
  private readonly frontier = new Heap()
  private readonly visited = new Marks()
  private fresh = new Int32Array(0)

  /** Returns up to `count` nodes near the query of `points`, the nearest first. */
  search(
    points: Points,
    links: Links,
    level: number,
    start: number,
    count: number,
    breadth: Breadth,
  ): Neighbor[] {
    const { found, frontier } = this
    const { ef, accepts } = breadth
    if (this.fresh.length < links.capacity(level)) this.fresh = new Int32Array(links.capacity(level))
    const { fresh } = this
    this.visited.clear(points.length)
    this.visited.add(start)
    found.size = 0
    frontier.size = 0
    fresh[0] = start
    for (let size = 1, effort = breadth.effort; ; effort--) {
      points.prefetch(fresh, size)
      for (let i = 0; i < size; i++) {
        const node = fresh[i]!
        const distance = points.distance(node)
        if (found.size === ef && distance >= found.topKey) continue
        frontier.push(node, -distance)
        if (accepts === null || accepts(node)) found.offer(node, distance, ef)
      }
      const isDone = frontier.size === 0 || (found.size === ef && -frontier.topKey > found.topKey)
      this.gaveUp = !isDone && effort <= 0
      if (isDone || this.gaveUp) return found.drain(count)
      size = this.visit(links, frontier.pop(), level)
    }
  }

  /** Puts a node's neighbors that were not yet visited into `fresh`, and returns their number. */
  private visit(links: Links, node: number, level: number): number {
    const { visited, fresh } = this
    const at = links.read(node, level)
    const { words } = links
    let size = 0
    for (let i = at + 1; i <= at + words[at]!; i++) {
      const other = words[i]!
      if (visited.has(other)) continue
      visited.add(other)
      fresh[size++] = other
    }
    return size
  }
}
