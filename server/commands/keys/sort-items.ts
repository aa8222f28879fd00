/**
 * The elements that SORT works on, copied out of their collection (because looking up weights may delete
 * expired keys), and their order. Elements of equal weight keep their original order, where Redis's partial
 * quicksort would leave them in an order of its own.
 *
 * Only numbers are compared: weights, or a few bytes of each text. Ties are sorted again by the next bytes.
 */
import { copyBytes } from '../../../shared/bytes/copy.ts'
import { viewedBuffer } from '../../../shared/bytes/view.ts'
import type { Slice } from '../../values/slice.ts'
import { MergeSort } from '../../values/sorted-set/merge-sort.ts'

/** A key has this many bytes of a text, as digits from 1 on; 0 stands for none. */
const KEY_BYTES = 6
const BASE = 257
/** Sorts of up to so many elements reuse their memory: allocating takes longer than sorting a few. */
const FEW = 256

function memoryFor(count: number) {
  return { bytes: viewedBuffer(count * 16), off: new Float64Array(count), len: new Int32Array(count) }
}

const forElements = memoryFor(FEW)
const forOthers = memoryFor(FEW)

/** A list of texts in one buffer; a text may be missing. */
class Texts {
  bytes: Uint8Array
  readonly off: Float64Array
  /** Length in bytes; -1 for a missing text. */
  readonly len: Int32Array
  private end = 0

  constructor(count: number, reused: ReturnType<typeof memoryFor>) {
    const { bytes, off, len } = count > FEW ? memoryFor(count) : reused
    this.bytes = bytes
    this.off = off
    this.len = len
  }

  set(i: number, bytes: Uint8Array, off: number, len: number): void {
    const { end } = this
    if (end + len > this.bytes.length) {
      const grown = viewedBuffer(Math.max(this.bytes.length * 2, end + len))
      grown.set(this.bytes.subarray(0, end))
      this.bytes = grown
    }
    copyBytes(bytes, off, this.bytes, end, len)
    this.off[i] = end
    this.len[i] = len
    this.end = end + len
  }

  /**
   * The key for a text's bytes from `skip` on, a multiple of BASE if it ends among them. Unless `exactly`, it
   * ends at a zero byte, as for strcoll. A missing text comes first.
   */
  key(i: number, skip: number, exactly: boolean): number {
    const len = this.len[i]!
    if (len < 0) return -BASE
    const { bytes } = this
    const at = this.off[i]! + skip
    const count = Math.min(len - skip, KEY_BYTES)
    let key = 0
    let n = 0
    for (; n < count && (exactly || bytes[at + n] !== 0); n++) key = key * BASE + bytes[at + n]! + 1
    for (; n < KEY_BYTES; n++) key *= BASE
    return key
  }
}

/** Valid until the next one is created. */
export class SortItems {
  count = 0
  readonly elements: Texts
  /** The numbers of the items; those at `[first, end)` are the result. */
  readonly order: Int32Array
  first = 0
  end: number
  private readonly sorter: MergeSort
  private texts: Texts

  constructor(capacity: number) {
    this.elements = new Texts(capacity, forElements)
    this.texts = this.elements
    this.sorter = MergeSort.of(capacity)
    this.order = this.sorter.values
    this.end = capacity
  }

  add({ bytes, off, len }: Slice): void {
    this.order[this.count] = this.count
    this.elements.set(this.count++, bytes, off, len)
  }

  setWeight(i: number, weight: number): void {
    this.sorter.keys[i] = weight
  }

  /** Sort by texts other than the elements, which are missing until `setText`. */
  compareOthers(): void {
    this.texts = new Texts(this.count, forOthers)
    this.texts.len.fill(-1, 0, this.count)
  }

  setText(i: number, bytes: Uint8Array, off: number, len: number): void {
    this.texts.set(i, bytes, off, len)
  }

  /** Sorts as far as the result needs: by weight if `weighed`, then by text; `exactly`: by all its bytes. */
  sort(weighed: boolean, descending: boolean, exactly: boolean): void {
    const { sorter, order, texts, first, end } = this
    const { keys } = sorter
    if (first >= end) return
    // Ranges to sort, each with the number of bytes that its texts share; negative for weights.
    const ranges = [0, this.count, weighed ? -KEY_BYTES : 0]
    while (ranges.length > 0) {
      const skip = ranges.pop()!
      let to = ranges.pop()!
      let from = ranges.pop()!
      if (skip >= 0) for (let i = from; i < to; i++) keys[i] = texts.key(order[i]!, skip, exactly)
      if (descending) for (let i = from; i < to; i++) keys[i] = -keys[i]!
      if (to > end) to = this.dropLate(from, to)
      sorter.sort(from, to)
      for (let next = from; from < Math.min(to, end); from = next) {
        const key = keys[next++]!
        while (next < to && keys[next] === key) next++
        if (next - from === 1 || next <= first) continue
        if (skip < 0 || key % BASE !== 0) ranges.push(from, next, skip + KEY_BYTES)
      }
    }
  }

  /**
   * Drops items of a range that cannot come before `end`; returns its new end. Of any n groups, the greatest
   * minimum is at least the n-th smallest key.
   */
  private dropLate(from: number, to: number): number {
    const { keys, values } = this.sorter
    const groups = this.end - from
    let bound = -Infinity
    for (let start = from; start < this.end; start++) {
      let least = Infinity
      for (let i = start; i < to && least > bound; i += groups) least = Math.min(least, keys[i]!)
      bound = Math.max(bound, least)
    }
    let kept = from
    for (let i = from; i < to; i++) {
      if (keys[i]! > bound) continue
      keys[kept] = keys[i]!
      values[kept++] = values[i]!
    }
    return kept
  }
}
