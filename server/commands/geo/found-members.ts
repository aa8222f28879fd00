/** The members that a search found, with their scores and distances, in the order of the search or sorted. */

import { copyBytes } from '../../../shared/bytes/copy.ts'
import { type Viewed, viewedBuffer } from '../../../shared/bytes/view.ts'
import { areasOf } from '../../values/geo/areas.ts'
import { Position } from '../../values/geo/position.ts'
import type { Shape } from '../../values/geo/shape.ts'
import { MergeSort } from '../../values/sorted-set/merge-sort.ts'
import type { SortedSets } from '../../values/sorted-set/sorted-set.ts'
import type { Search } from './search-options.ts'

/** Buffers for up to this many members are kept for the next search. */
const KEPT_MAX = 4096
const KEPT_BYTES_MAX = 1 << 20

function room(bytes: number): Viewed {
  return viewedBuffer(bytes)
}

export class FoundMembers {
  /** Number of members. */
  count = 0
  /** For each member by its number: position in `bytes`, score, distance in metres. */
  bytes: Viewed
  readonly off: number[] = []
  readonly len: number[] = []
  readonly score: number[] = []
  readonly distance: number[] = []
  /** Numbers in the order of the result. */
  order: number[] = []
  /** Called with the number of members whenever it has doubled; may throw. */
  onDoubled: (count: number) => void = () => {}
  private used = 0
  /** Distances times this ascend in the result; 0 if it is not sorted. */
  private sign = 0
  /** The most members of the result, and a signed distance within which so many have been found. */
  private wanted = Infinity
  private bound = Infinity
  /** The number of members at which the bound is next tightened. */
  private boundAt = Infinity
  private readonly position = new Position()

  constructor() {
    this.bytes = room(1024)
  }

  /** Forgets the members; the next search reuses their memory, unless it is large. */
  clear(): void {
    if (this.count > KEPT_MAX || this.bytes.length > KEPT_BYTES_MAX) {
      this.bytes = room(1024)
      for (const array of [this.off, this.len, this.score, this.distance]) array.length = 0
    }
    this.order = []
    this.count = 0
    this.used = 0
  }

  /** Searches the open sorted set, and puts the result in `order`. */
  search(
    zsets: SortedSets,
    shape: Shape,
    { order, count, any }: Pick<Search, 'order' | 'count' | 'any'>,
  ): void {
    const most = any ? count : 0
    this.sign = order === 'none' ? 0 : order === 'nearest' ? 1 : -1
    this.wanted = count || Infinity
    this.bound = Infinity
    this.boundAt = 4 * this.wanted
    for (const { min, max } of areasOf(shape, !zsets.isLarge())) {
      if (most > 0 && this.count >= most) break
      this.searchRange(zsets, shape, min, max, most)
    }
    const sorted = this.sign === 0 ? null : this.sorted().values
    const length = Math.min(this.count, this.wanted)
    for (let i = 0; i < length; i++) this.order.push(sorted === null ? i : sorted[i]!)
  }

  private searchRange(zsets: SortedSets, shape: Shape, min: number, max: number, most: number): void {
    const { position } = this
    for (let is = zsets.seekScore(min); is; is = zsets.nextScore()) {
      const { score } = zsets
      if (score >= max) return
      position.decode(score)
      const metres = shape.distanceTo(position.longitude, position.latitude)
      if (metres < 0 || metres * this.sign > this.bound) continue
      zsets.takeHere()
      const { bytes, off, len } = zsets.element
      this.add(bytes, off, len, score, metres)
      if (most > 0 && this.count >= most) return
    }
  }

  private add(bytes: Uint8Array, off: number, len: number, score: number, metres: number): void {
    if (this.used + len > this.bytes.length) {
      const larger = room(2 * (this.used + len))
      larger.set(this.bytes.subarray(0, this.used))
      this.bytes = larger
    }
    copyBytes(bytes, off, this.bytes, this.used, len)
    const i = this.count++
    if (i >= KEPT_MAX && (i & (i - 1)) === 0) this.onDoubled(i)
    this.off[i] = this.used
    this.len[i] = len
    this.score[i] = score
    this.distance[i] = metres
    this.used += len
    if (this.count < this.boundAt) return
    this.bound = this.sorted().keys[this.wanted - 1]!
    this.boundAt *= 2
  }

  private sorted(): MergeSort {
    const { count, distance, sign } = this
    const sorter = MergeSort.of(count)
    for (let i = 0; i < count; i++) {
      sorter.keys[i] = distance[i]! * sign
      sorter.values[i] = i
    }
    sorter.sort(0, count)
    return sorter
  }
}
