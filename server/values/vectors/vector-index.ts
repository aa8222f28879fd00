/**
 * Vectors under the caller's integer IDs: a FLAT index, or with a graph an HNSW index. A search of the graph
 * cannot pause, so its work is bounded. What it cannot answer within that bound, a scan answers in slices.
 * An ID may have several vectors, told apart by their *ordinals* from 0. It is as near as the nearest.
 */
import type { Blocks } from '../paged/blocks.ts'
import { Beam } from './beam.ts'
import { checksumOf } from './checksum.ts'
import { Column } from './column.ts'
import { Graph } from './graph.ts'
import { GraphLoader, type SavedNode } from './graph-loader.ts'
import { Heap, type Neighbor } from './heap.ts'
import { NodeLists } from './node-lists.ts'
import { Points } from './points.ts'
import { Space, type VectorFormat } from './space.ts'

interface GraphOptions {
  readonly m: number
  readonly efConstruction: number
}

interface VectorQuery {
  /** Bytes that the index `accepts`. They must not change during the search. */
  readonly vector: Uint8Array
  /** The most results, and their greatest distance; either may be infinite. */
  readonly count: number
  readonly radius: number
  /** How many candidates the search of a graph keeps at least. */
  readonly ef: number
  /** It must not use an index. */
  readonly filter: ((id: number) => boolean) | null
}

/** The most nodes whose links one search follows. Each costs about ten distances. */
const EFFORT = 2048
/** A scan pauses after about this many bytes of vectors; an ID counts as some, too. */
const SLICE_BYTES = 256 * 1024
const ID_BYTES = 256
/** The first number of candidates for a range. */
const RANGE_EF = 32

/** The words that follow the ID in a row of `ids`. */
const [ORDINAL, CHECKSUM] = [1, 2]

const beam = new Beam()

export class VectorIndex {
  /** The number of vectors that were added or removed. */
  changes = 0
  private readonly space: Space
  private readonly points: Points
  private readonly graph: Graph | null
  private readonly efConstruction: number
  /** For each node its ID and ordinal, and in a graph the checksum of its vector. */
  private readonly ids: Column
  private readonly nodes: NodeLists

  /** Adds its blocks to `blocks`, which must stay open on the same root. */
  constructor(blocks: Blocks, shape: VectorFormat, options: GraphOptions | null) {
    this.space = new Space(shape)
    this.points = new Points(blocks, Column.create(blocks), this.space)
    this.graph = options === null ? null : new Graph(blocks, Graph.create(blocks), this.points, options.m)
    this.efConstruction = options === null ? 0 : Math.max(options.efConstruction, options.m)
    this.ids = new Column(blocks, Column.create(blocks), options === null ? 8 : 12)
    this.nodes = new NodeLists(blocks)
  }

  get size(): number {
    return this.points.length
  }

  /** Whether bytes have the size of a vector, and a finite length. */
  accepts(vector: Uint8Array): boolean {
    return this.space.accepts(vector)
  }

  countOf(id: number): number {
    return this.nodes.countOf(id)
  }

  /**
   * Replaces a vector of an ID, or adds its next one, which the index `accepts`; false if it was there. Every
   * ID up to the greatest takes 4 bytes.
   */
  set(id: number, vector: Uint8Array, level: number, ordinal = 0): boolean {
    if (ordinal < this.countOf(id)) {
      const old = this.nodes.get(id, ordinal)
      if (this.points.vector(old).equals(vector)) return false
      this.removeNode(old)
    }
    this.space.setQuery(vector)
    if (this.graph === null) this.points.pushQuery()
    else this.graph.insert(level, this.efConstruction)
    this.register(id, ordinal, this.graph && checksumOf(vector))
    return true
  }

  /**
   * The place of a vector in the graph; null if there is none. `savedIdOf` names the vectors that precede it
   * by ID and ordinal, or gives -1.
   */
  saved(
    id: number,
    ordinal = 0,
    savedIdOf: (id: number, ordinal: number) => number = other => other,
  ): SavedNode | null {
    if (ordinal >= this.countOf(id)) return null
    const { links } = this.graph!
    const node = this.nodes.get(id, ordinal)
    const lists = []
    for (let level = 0, top = links.levelOf(node); level <= top; level++) {
      const all = links.neighbors(node, level)
      const earlier: Neighbor[] = []
      for (const { id: other, distance } of all) {
        const [otherId, otherOrdinal] = [this.ids.get(other), this.ids.get(other, ORDINAL)]
        const savedId = (otherId - id || otherOrdinal - ordinal) < 0 ? savedIdOf(otherId, otherOrdinal) : -1
        if (savedId >= 0) earlier.push({ id: savedId, distance })
      }
      lists.push({ degree: all.length, earlier })
    }
    return { checksum: this.ids.get(node, CHECKSUM), lists }
  }

  /** For an empty graph. */
  newLoader(): GraphLoader {
    return new GraphLoader(this.graph!, this.efConstruction)
  }

  /** Adds the next vector of an ID at a saved place; or returns false, if that was another vector's. */
  restore(id: number, vector: Uint8Array, loader: GraphLoader, savedId: number, saved: SavedNode): boolean {
    if (checksumOf(vector) !== saved.checksum) return false
    this.space.setQuery(vector)
    loader.append(savedId, saved)
    this.register(id, this.countOf(id), saved.checksum)
    return true
  }

  /** Gives the newest node its ID. */
  private register(id: number, ordinal: number, checksum: number | null): void {
    const node = this.ids.push()
    this.changes++
    this.ids.set(node, 0, id)
    if (checksum !== null) this.ids.set(node, CHECKSUM, checksum)
    this.ids.set(node, ORDINAL, ordinal)
    this.nodes.set(id, ordinal, node)
  }

  /** Removes the last vector of an ID; false if it has none. */
  remove(id: number): boolean {
    const count = this.countOf(id)
    if (count === 0) return false
    this.removeNode(this.nodes.get(id, count - 1))
    this.nodes.pop(id)
    return true
  }

  /** The last node takes its number. */
  private removeNode(node: number): void {
    const last = this.size - 1
    this.changes++
    this.nodes.set(this.ids.get(last), this.ids.get(last, ORDINAL), node)
    this.ids.remove(node)
    if (this.graph === null) this.points.remove(node)
    else this.graph.remove(node)
  }

  /** From a vector that it `accepts`; NaN if the ID has none. */
  distance(id: number, vector: Uint8Array): number {
    const count = this.countOf(id)
    if (count === 0) return Number.NaN
    this.space.setQuery(vector)
    return this.leastDistance(id, count)
  }

  private leastDistance(id: number, count: number): number {
    let least = Number.POSITIVE_INFINITY
    for (let n = 0; n < count; n++) least = Math.min(least, this.points.distance(this.nodes.get(id, n)))
    return least
  }

  /** The nearest IDs, the nearest first; approximate if there is a graph. It may pause as `scan` does. */
  *search(query: VectorQuery): Generator<undefined, Neighbor[]> {
    return this.searchGraph(query) ?? (yield* this.scan(query, null))
  }

  /**
   * The exact result, `among` some IDs or all. The index may change in a
   * pause. Each ID is looked at once, with the vector that it has then.
   */
  *scan(query: VectorQuery, among: ArrayLike<number> | null): Generator<undefined, Neighbor[]> {
    const found = new Heap()
    const end = query.count === 0 ? 0 : (among ?? this.nodes).length
    for (let next = 0; next < end;) {
      if (next > 0) yield
      next = this.scanSlice(query, among, next, end, found)
    }
    const result: Neighbor[] = []
    while (found.size > 0) {
      result.push({ distance: found.topKey, id: found.pop() })
      if (result.length % (SLICE_BYTES / ID_BYTES) === 0) yield
    }
    return result.reverse()
  }

  /** Returns where the next slice begins. */
  private scanSlice(
    query: VectorQuery,
    among: ArrayLike<number> | null,
    from: number,
    end: number,
    found: Heap,
  ): number {
    const { count, radius, filter } = query
    this.space.setQuery(query.vector)
    let next = from
    for (let bytes = 0; next < end && bytes < SLICE_BYTES; next++, bytes += ID_BYTES) {
      const id = among === null ? next : among[next]!
      const vectors = this.countOf(id)
      if (vectors === 0 || (filter !== null && !filter(id))) continue
      const distance = this.leastDistance(id, vectors)
      if (distance <= radius) found.offer(id, distance, count)
      bytes += vectors * this.space.pointBytes
    }
    return next
  }

  /** Null if a scan is needed, or does less work. */
  private searchGraph({ vector, count, radius, ef: least, filter }: VectorQuery): Neighbor[] | null {
    const { graph, ids } = this
    if (graph === null) return null
    const accepts = filter === null ? null : (node: number): boolean => filter(ids.get(node))
    this.space.setQuery(vector)
    const first = Math.max(1, least, Number.isFinite(radius) ? Math.min(count, RANGE_EF) : count)
    for (let ef = first; ef < Math.min(EFFORT, this.size); ef *= 4) {
      graph.begin(beam, ef)
      if (!graph.advance(beam, accepts, EFFORT) || beam.found.size < ef) return null
      const within = beam.found.drain().filter(({ distance }) => distance <= radius)
      const nearest = new Map<number, Neighbor>()
      for (const { id: node, distance } of within) {
        const id = ids.get(node)
        if (nearest.size < count && !nearest.has(id)) nearest.set(id, { id, distance })
      }
      // A range is taken as complete when half of the candidates lie outside it.
      if (nearest.size < count && 2 * within.length > ef) continue
      // The search may have passed by the nearest vector of an ID.
      for (const id of nearest.keys()) {
        const vectors = this.countOf(id)
        if (vectors > 1) nearest.set(id, { id, distance: this.leastDistance(id, vectors) })
      }
      return [...nearest.values()].sort((a, b) => a.distance - b.distance)
    }
    return null
  }
}
