/**
 * Builds a LARGE sorted set from members in any order, whose scores may still change. They go into the table
 * first; at the end they are sorted, so that the tree only grows at its edge. The tree checks the order
 * itself, so the sort may stop short. An unfinished set can be freed like any other.
 */
import { doubleIndex, segmentIndex } from '../../memory/reference.ts'
import { widened } from '../../memory/widened.ts'
import type { ValueOwner } from '../value-owner.ts'
import { MergeSort } from './merge-sort.ts'
import type { SortedSets } from './sorted-set.ts'

/** The most members that are sorted together; each takes 18 bytes meanwhile. */
const BATCH = 1 << 21
/** Members with equal scores are sorted by so many bytes at a time, as a number, and so many in all. */
const KEY_BYTES = 6
const SORTED_BYTES = 240

/** Shared, because one set is built at a time. */
const FIRST_ENTRIES: Int32Array = new Int32Array(1024)

export class SortedBuilder {
  /** Length of the longest member, in bytes. */
  longest = 0
  private readonly zsets: SortedSets
  private entries = FIRST_ENTRIES
  private found = 0

  /** Begins a set in a new record, like `SortedSets.create`; it will have at least `least` members. */
  constructor(zsets: SortedSets, owner: ValueOwner, least: number) {
    this.zsets = zsets
    zsets.create(owner, least, Infinity)
    zsets.reserve(least)
  }

  /**
   * Adds a member; false when it already exists. Either way, `score` is then that member's.
   * @throws NoRoom
   */
  add(buf: Uint8Array, off: number, len: number, score: number): boolean {
    const { table, arena } = this.zsets
    this.found = table.find(buf, off, len)
    if (this.found !== 0) return false
    arena.demand()
    const { count } = table
    if (count === this.entries.length) this.entries = widened(this.entries, count + 1)
    this.entries[count] = this.found = table.insert(buf, off, len, 0)
    this.score = score
    if (len > this.longest) this.longest = len
    return true
  }

  get score(): number {
    return this.zsets.arena.doubles[segmentIndex(this.found)]![doubleIndex(this.found)]!
  }

  set score(score: number) {
    this.zsets.arena.doubles[segmentIndex(this.found)]![doubleIndex(this.found)] = score
  }

  /**
   * Builds the tree, and returns the open set.
   * @throws NoRoom
   */
  finish(batch: number = BATCH): SortedSets {
    const { count } = this.zsets.table
    const sorter = MergeSort.of(Math.min(batch, count))
    for (let first = 0; first < count; first += batch)
      this.link(sorter, first, Math.min(batch, count - first))
    return this.zsets
  }

  private link(sorter: MergeSort, first: number, count: number): void {
    const { zsets, entries } = this
    const { keys, values } = sorter
    for (let i = 0; i < count; i++) {
      values[i] = this.found = entries[first + i]!
      keys[i] = this.score
    }
    this.sort(sorter, 0, count, 0)
    for (let i = 0; i < count; i++) {
      zsets.arena.demand()
      // The key may have lost the sign of a zero.
      this.found = values[i]!
      zsets.link(keys[i]! || this.score, this.found)
    }
  }

  /** Sorts by the keys, and where these are equal, by the members after their first `skip` bytes. */
  private sort(sorter: MergeSort, from: number, to: number, skip: number): void {
    const { keys, values } = sorter
    sorter.sort(from, to)
    if (skip === SORTED_BYTES) return
    for (let start = from, end = from; start < to; start = end) {
      const key = keys[end++]!
      while (end < to && keys[end] === key) end++
      if (end - start === 1) continue
      for (let i = start; i < end; i++) keys[i] = this.keyOf(values[i]!, skip)
      this.sort(sorter, start, end, skip + KEY_BYTES)
      for (let i = start; i < end; i++) keys[i] = key
    }
  }

  /** In base 257, so that the end of a member comes before any byte. */
  private keyOf(ref: number, skip: number): number {
    const { table } = this.zsets
    table.load(ref)
    const { keyBytes, keyAt, keyLength } = table
    let key = 0
    for (let i = skip; i < skip + KEY_BYTES; i++)
      key = key * 257 + (i < keyLength ? keyBytes[keyAt + i]! + 1 : 0)
    return key
  }
}
