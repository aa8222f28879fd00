/** The vectors of an index or a vector set, numbered from 0 without gaps. Such a number is a *node*. */
import type { Blocks } from '../paged/blocks.ts'
import { Column } from './column.ts'
import { SCALE_BYTES, type Space } from './space.ts'

const CACHE_LINE = 64
/** From there on, the processor has noticed that memory is read in order. */
const PREFETCH_BYTES = 256

export class Points extends Column {
  readonly space: Space
  /** Keeps the compiler from leaving out the reads of `measure`. */
  private prefetched = 0

  constructor(blocks: Blocks, table: number, space: Space) {
    super(blocks, table, space.pointBytes)
    this.space = space
  }

  /** Stores the query as a new node, and returns it. */
  pushQuery(): number {
    const node = this.push()
    const at = this.edit(node)
    this.space.storeQuery(this.blocks.bytes, at)
    return node
  }

  /** A node's components, valid until the next change. */
  vector(node: number): Buffer {
    const at = this.read(node) + SCALE_BYTES
    return this.blocks.bytes.subarray(at, at + this.space.vectorBytes)
  }

  /** Makes a node the query. */
  aim(node: number): void {
    const at = this.read(node)
    this.space.loadQuery(this.blocks.bytes, at)
  }

  /** From the query. */
  distance(node: number): number {
    const at = this.read(node)
    return this.space.distance(this.blocks.bytes, at)
  }

  /** See `Space.compare`. */
  compare(node: number): number {
    const at = this.read(node)
    return this.space.compare(this.blocks.bytes, at)
  }

  /**
   * The distances of `count` nodes. It first reads the start of each, so that their cache misses overlap
   * instead of following each other.
   */
  measure(nodes: Int32Array, count: number, distances: Float64Array): void {
    const { blocks, space } = this
    const size = Math.min(space.pointBytes, PREFETCH_BYTES)
    let touched = 0
    for (let i = 0; i < count; i++) {
      const start = this.read(nodes[i]!)
      const { bytes } = blocks
      for (let at = start; at < start + size; at += CACHE_LINE) touched ^= bytes[at]!
    }
    this.prefetched ^= touched
    for (let i = 0; i < count; i++) distances[i] = this.distance(nodes[i]!)
  }
}
