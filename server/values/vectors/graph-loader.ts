/**
 * Fills an empty graph with saved nodes, without computing a distance. Any of them may be left out, and their
 * lists may say anything: a link that would break a rule of the graph is not made, and `repair` then links
 * the nodes that have lost too much. Nothing else may change the graph meanwhile.
 */
import type { Graph } from './graph.ts'
import type { Neighbor } from './heap.ts'

export interface SavedNode {
  /** Of its vector. */
  readonly checksum: number
  /** For each of its levels: the number of its links, and those of them that lead to lower IDs. */
  readonly lists: readonly { readonly degree: number; readonly earlier: readonly Neighbor[] }[]
}

/** A node with a smaller share of its links looks for new ones. */
const KEPT_MIN = 3 / 4
const NODES_PER_STEP = 256

export class GraphLoader {
  private readonly graph: Graph
  private readonly ef: number
  /** By saved ID. */
  private readonly nodes: number[] = []
  /** The saved degrees, by level and node. */
  private readonly degrees: number[][] = []

  constructor(graph: Graph, ef: number) {
    this.graph = graph
    this.ef = ef
  }

  /** Stores the query as a new node. */
  append(savedId: number, { lists }: SavedNode): void {
    const { links } = this.graph
    const node = this.graph.append(lists.length - 1)
    lists.forEach(({ degree, earlier }, level) => {
      this.degrees[level] ??= []
      this.degrees[level][node] = degree
      for (const { id, distance } of earlier) {
        const other = this.nodes[id]
        if (other === undefined || Number.isNaN(distance) || links.levelOf(other) < level) continue
        if (links.isFull(node, level) || links.isFull(other, level)) continue
        if (links.find(node, level, other) < 0) links.join(node, level, other, distance)
      }
    })
    this.nodes[savedId] = node
  }

  /** Also links the nodes to which no path leads from the entry. */
  *repair(): Generator<undefined, void> {
    const { graph } = this
    const { links } = graph
    for (let level = this.degrees.length - 1; level >= 0; level--) {
      const reached = new Uint8Array(links.length)
      yield* this.reach(graph.entry, level, reached)
      for (let node = 0; node < reached.length; node++) {
        if (node % NODES_PER_STEP === 0) yield
        if (links.levelOf(node) < level) continue
        if (reached[node] && links.degree(node, level) >= KEPT_MIN * this.degrees[level]![node]!) continue
        graph.relink(node, level, this.ef, start => reached[start] === 1)
        if (links.neighbors(node, level).some(({ id }) => reached[id]))
          yield* this.reach(node, level, reached)
        yield
      }
    }
  }

  private *reach(start: number, level: number, reached: Uint8Array): Generator<undefined, void> {
    const { links } = this.graph
    const open = [start]
    reached[start] = 1
    for (let count = 1; open.length > 0; count++) {
      const at = links.read(open.pop()!, level)
      const { words } = links
      for (let i = at + 1; i <= at + words[at]!; i++) {
        if (!reached[words[i]!]) open.push(words[i]!)
        reached[words[i]!] = 1
      }
      if (count % NODES_PER_STEP === 0) yield
    }
  }
}
