/**
 * The elements that SORT works on, copied out of their collection (because looking up weights may delete
 * expired keys), and their order. Elements of equal weight keep their original order, where Redis's partial
 * quicksort would leave them in an order of its own.
 */
import { compareBytes } from '../../../shared/bytes/text.ts'
import type { Slice } from '../../values/slice.ts'

/** A list of texts in one buffer; a text may be missing. */
class Texts {
  bytes: Uint8Array
  readonly off: Float64Array
  /** Length in bytes; -1 for a missing text. */
  readonly len: Int32Array
  private end = 0

  constructor(count: number) {
    this.bytes = Buffer.allocUnsafe(Math.max(64, count * 16))
    this.off = new Float64Array(count)
    this.len = new Int32Array(count).fill(-1)
  }

  set(i: number, bytes: Uint8Array, off: number, len: number): void {
    const { end } = this
    if (end + len > this.bytes.length) {
      const grown = Buffer.allocUnsafe(Math.max(this.bytes.length * 2, end + len))
      grown.set(this.bytes.subarray(0, end))
      this.bytes = grown
    }
    this.bytes.set(bytes.subarray(off, off + len), end)
    this.off[i] = end
    this.len[i] = len
    this.end = end + len
  }

  /** Compares like memcmp; if one is a prefix of the other, the shorter comes first. */
  compare(i: number, k: number): number {
    const { bytes, off, len } = this
    return compareBytes(bytes, off[i]!, len[i]!, bytes, off[k]!, len[k]!)
  }

  /** Compares like strcoll in the C locale, up to the first zero byte. A missing text comes first. */
  collate(i: number, k: number): number {
    const { bytes, off } = this
    return compareBytes(bytes, off[i]!, this.lengthInC(i), bytes, off[k]!, this.lengthInC(k))
  }

  private lengthInC(i: number): number {
    const len = this.len[i]!
    const off = this.off[i]!
    for (let n = 0; n < len; n++) if (this.bytes[off + n] === 0) return n
    return len
  }
}

export class SortItems {
  count = 0
  readonly elements: Texts
  private readonly capacity: number
  private weights: Float64Array = NO_WEIGHTS
  private texts: Texts

  constructor(capacity: number) {
    this.capacity = capacity
    this.elements = new Texts(capacity)
    this.texts = this.elements
  }

  add({ bytes, off, len }: Slice): void {
    this.elements.set(this.count++, bytes, off, len)
  }

  /** Sort by numbers, which are 0 until `setWeight`. */
  weigh(): void {
    this.weights = new Float64Array(this.capacity)
  }

  setWeight(i: number, weight: number): void {
    this.weights[i] = weight
  }

  /** Sort by texts other than the elements, which are missing until `setText`. */
  compareOthers(): void {
    this.texts = new Texts(this.capacity)
  }

  setText(i: number, bytes: Uint8Array, off: number, len: number): void {
    this.texts.set(i, bytes, off, len)
  }

  /** The numbers of all items in their original order. */
  unsorted(): Int32Array {
    const order = new Int32Array(this.count)
    for (let i = 0; i < order.length; i++) order[i] = i
    return order
  }

  /** The numbers of all items in order of weight, then of the element. */
  byWeight(descending: boolean): Int32Array {
    const { weights, elements } = this
    const sign = descending ? -1 : 1
    return this.unsorted().sort((i, k) => {
      const a = weights[i]!
      const b = weights[k]!
      return sign * (a > b ? 1 : a < b ? -1 : elements.compare(i, k))
    })
  }

  /** The numbers of all items in order of their texts; `exactly`: compare all bytes. */
  byText(descending: boolean, exactly: boolean): Int32Array {
    const { texts } = this
    const sign = descending ? -1 : 1
    return this.unsorted().sort((i, k) => {
      if (texts.len[i]! < 0 || texts.len[k]! < 0) {
        return sign * (Math.min(texts.len[i]!, 0) - Math.min(texts.len[k]!, 0))
      }
      return sign * (exactly ? texts.compare(i, k) : texts.collate(i, k))
    })
  }
}

const NO_WEIGHTS = new Float64Array(0)
