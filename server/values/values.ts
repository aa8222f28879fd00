/**
 * The flyweights of all collection types for one arena: one object per type, however many values there are.
 * If only the record knows the type of a value, use `rdb/types/all.ts`.
 */
import type { Arena } from '../memory/arena.ts'
import { Arrays } from './array/array.ts'
import { Hashes } from './hash/hash.ts'
import { Documents } from './json/documents.ts'
import type { Limits } from './limits.ts'
import { Lists } from './list/list.ts'
import { Blocks } from './paged/blocks.ts'
import { Sets } from './set/set.ts'
import { SortedSets } from './sorted-set/sorted-set.ts'
import { Streams } from './stream/stream.ts'
import { Series } from './time-series/series.ts'
import { VectorSets } from './vector-set/vector-set.ts'

export class Values {
  readonly lists: Lists
  readonly sets: Sets
  readonly hashes: Hashes
  readonly zsets: SortedSets
  readonly streams: Streams
  readonly blocks: Blocks
  readonly documents: Documents
  readonly vectorSets: VectorSets
  readonly arrays: Arrays
  readonly series: Series

  constructor(arena: Arena, limits: Limits) {
    this.lists = new Lists(arena, limits)
    this.sets = new Sets(arena, limits)
    this.hashes = new Hashes(arena, limits)
    this.zsets = new SortedSets(arena, limits)
    this.streams = new Streams(arena, limits)
    this.blocks = new Blocks(arena)
    this.documents = new Documents(this.blocks)
    this.vectorSets = new VectorSets(this.blocks)
    this.arrays = new Arrays(this.blocks, limits)
    this.series = new Series(this.blocks)
  }
}
