/**
 * The search on one level of a graph: it follows the nearest nodes' links while these lead to nearer ones. It
 * can pause, as long as the graph does not change.
 */
import { Heap } from './heap.ts'
import type { Links } from './links.ts'
import { Marks } from './marks.ts'
import type { Points } from './points.ts'

/** Whether a node may be a result. The others are still passed through. It must not set a query. */
export type Accepts = (node: number) => boolean

export class Beam {
  /** The `ef` nearest nodes so far. */
  readonly found: Heap = new Heap()
  /** Keys are negative distances, so the nearest node is on top. */
  private readonly frontier = new Heap()
  private readonly visited = new Marks()
  /** The nodes whose distances are next, and their number. */
  private fresh = new Int32Array(0)
  private size = 0
  private distances = new Float64Array(0)
  private level = 0
  private ef = 0
  /** The `m` nearest nodes, and for how many nodes whose links were followed they have not changed. */
  private readonly best = new Heap()
  private calm = 0
  private patience = 0

  /** The search also ends if `patience` nodes in a row have led to none of the `m` nearest; 0 for never. */
  begin(links: Links, level: number, start: number, ef: number, patience = 0): void {
    if (this.fresh.length < links.capacity(level)) {
      this.fresh = new Int32Array(links.capacity(level))
      this.distances = new Float64Array(links.capacity(level))
    }
    this.visited.clear(links.length)
    this.visited.add(start)
    this.found.size = 0
    this.frontier.size = 0
    this.fresh[0] = start
    this.size = 1
    this.level = level
    this.ef = ef
    this.best.size = 0
    this.calm = 0
    this.patience = patience
  }

  /**
   * Follows the links of up to `effort` nodes towards the query of `points`; true if the search has ended.
   */
  advance(points: Points, links: Links, accepts: Accepts | null, effort: number): boolean {
    const { found, frontier, best, fresh, distances, ef, patience } = this
    for (let left = effort; ; left--) {
      const { size } = this
      points.measure(fresh, size, distances)
      for (let i = 0; i < size; i++) {
        const node = fresh[i]!
        const distance = distances[i]!
        if (found.size === ef && distance >= found.topKey) continue
        frontier.push(node, -distance)
        if (accepts === null || accepts(node)) found.offer(node, distance, ef)
        if (patience > 0 && best.offer(node, distance, links.m)) this.calm = 0
      }
      this.size = 0
      if (frontier.size === 0 || (found.size === ef && -frontier.topKey > found.topKey)) return true
      if (patience > 0 && this.calm++ === patience) return true
      if (left === 0) return false
      this.visit(links, frontier.pop())
    }
  }

  /** Makes those neighbors of a node fresh that were not yet visited. */
  private visit(links: Links, node: number): void {
    const { visited, fresh } = this
    const at = links.read(node, this.level)
    const { words } = links
    let size = 0
    for (let i = at + 1; i <= at + words[at]!; i++) {
      const other = words[i]!
      if (visited.has(other)) continue
      visited.add(other)
      fresh[size++] = other
    }
    this.size = size
  }
}
