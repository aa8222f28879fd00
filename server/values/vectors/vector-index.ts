/**
 * Vectors under the caller's integer IDs: a FLAT index, or with a graph an HNSW index. A search of the graph
 * cannot pause, so its work is bounded. What it cannot answer within that bound, a scan answers in slices.
 */
import { Crc64 } from '../../../shared/bytes/crc64.ts'
import type { Blocks } from '../paged/blocks.ts'
import { Beam } from './beam.ts'
import { Column } from './column.ts'
import { Graph } from './graph.ts'
import { GraphLoader, type SavedNode } from './graph-loader.ts'
import { Heap, type Neighbor } from './heap.ts'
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

/** The second word in a row of `ids`. */
const CHECKSUM = 1

const beam = new Beam()

export function checksumOf(bytes: Uint8Array): number {
  const sum = new Crc64()
  sum.update(bytes)
  return sum.low
}

export class VectorIndex {
  /** The number of vectors that were added or removed. */
  changes = 0
  private readonly space: Space
  private readonly points: Points
  private readonly graph: Graph | null
  private readonly efConstruction: number
  /** For each node its ID, and in a graph the checksum of its vector; for each ID its node plus 1, or 0. */
  private readonly ids: Column
  private readonly nodes: Column

  /** Adds its blocks to `blocks`, which must stay open on the same root. */
  constructor(blocks: Blocks, shape: VectorFormat, options: GraphOptions | null) {
    this.space = new Space(shape)
    this.points = new Points(blocks, Column.create(blocks), this.space)
    this.graph = options === null ? null : new Graph(blocks, Graph.create(blocks), this.points, options.m)
    this.efConstruction = options === null ? 0 : Math.max(options.efConstruction, options.m)
    this.ids = new Column(blocks, Column.create(blocks), options === null ? 4 : 8)
    this.nodes = new Column(blocks, Column.create(blocks), 4)
  }

  get size(): number {
    return this.points.length
  }

  /** Whether bytes have the size of a vector, and a finite length. */
  accepts(vector: Uint8Array): boolean {
    return this.space.accepts(vector)
  }

  has(id: number): boolean {
    return this.nodeOf(id) >= 0
  }

  /** Adds or replaces a vector that it `accepts`. Every ID up to the greatest takes 4 bytes. */
  set(id: number, vector: Uint8Array, level: number): void {
    if (this.holds(id, vector)) return
    this.remove(id)
    this.space.setQuery(vector)
    if (this.graph === null) this.points.pushQuery()
    else this.graph.insert(level, this.efConstruction)
    this.register(id, this.graph && checksumOf(vector))
  }

  /** The place of an ID in the graph; null if it has no vector. */
  saved(id: number): SavedNode | null {
    const { links } = this.graph!
    const node = this.nodeOf(id)
    if (node < 0) return null
    const lists = []
    for (let level = 0, top = links.levelOf(node); level <= top; level++) {
      const all = links.neighbors(node, level).map(({ id, distance }) => ({ id: this.ids.get(id), distance }))
      lists.push({ degree: all.length, earlier: all.filter(other => other.id < id) })
    }
    return { checksum: this.ids.get(node, CHECKSUM), lists }
  }

  /** For an empty graph. */
  newLoader(): GraphLoader {
    return new GraphLoader(this.graph!, this.efConstruction)
  }

  /** `set` for a new ID, at a saved place. It does nothing and returns false if that was another vector's. */
  restore(id: number, vector: Uint8Array, loader: GraphLoader, savedId: number, saved: SavedNode): boolean {
    if (checksumOf(vector) !== saved.checksum) return false
    this.space.setQuery(vector)
    loader.append(savedId, saved)
    this.register(id, saved.checksum)
    return true
  }

  /** Gives the newest node its ID. */
  private register(id: number, checksum: number | null): void {
    const node = this.ids.push()
    this.changes++
    this.ids.set(node, 0, id)
    if (checksum !== null) this.ids.set(node, CHECKSUM, checksum)
    while (this.nodes.length <= id) this.nodes.push()
    this.nodes.set(id, 0, node + 1)
  }

  remove(id: number): boolean {
    const node = this.nodeOf(id)
    if (node < 0) return false
    this.changes++
    this.nodes.set(this.ids.get(this.size - 1), 0, node + 1)
    this.nodes.set(id, 0, 0)
    this.ids.remove(node)
    if (this.graph === null) this.points.remove(node)
    else this.graph.remove(node)
    return true
  }

  /** From a vector that it `accepts`; NaN if the ID has none. */
  distance(id: number, vector: Uint8Array): number {
    if (!this.has(id)) return Number.NaN
    this.space.setQuery(vector)
    return this.points.distance(this.nodeOf(id))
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
    for (let next = 0; next < end; ) {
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
      const node = this.nodeOf(id)
      if (node < 0 || (filter !== null && !filter(id))) continue
      const distance = this.points.distance(node)
      if (distance <= radius) found.offer(id, distance, count)
      bytes += this.space.pointBytes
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
      // A range is taken as complete when half of the candidates lie outside it.
      if (within.length >= count || 2 * within.length <= ef)
        return within.slice(0, count).map(({ id, distance }) => ({ id: ids.get(id), distance }))
    }
    return null
  }

  private holds(id: number, vector: Uint8Array): boolean {
    return this.has(id) && this.points.vector(this.nodeOf(id)).equals(vector)
  }

  private nodeOf(id: number): number {
    return id < this.nodes.length ? this.nodes.get(id) - 1 : -1
  }
}
