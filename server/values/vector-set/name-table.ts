/**
 * Finds the elements of a vector set by name: a hash table with chains, which gains or loses one bucket with
 * each element (Litwin's linear hashing). A link of a chain is an element, or NO_ELEMENT.
 */
import { hashBytes } from '../../../shared/bytes/hash.ts'
import type { Blocks } from '../paged/blocks.ts'
import { Column } from '../vectors/column.ts'
import { type Elements, NO_ELEMENT } from './elements.ts'

/** The highest bit of n > 0. */
const highestBit = (n: number): number => 1 << (31 - Math.clz32(n))

export class NameTable {
  private readonly buckets: Column
  private readonly elements: Elements

  constructor(blocks: Blocks, table: number, elements: Elements) {
    this.buckets = new Column(blocks, table, 4)
    this.elements = elements
  }

  /** The element with the name `name[off, off + len)`, or NO_ELEMENT. */
  find(name: Uint8Array, off: number, len: number): number {
    const { buckets, elements } = this
    if (buckets.length === 0) return NO_ELEMENT
    let element = buckets.get(this.bucketOf(hashBytes(name, off, len)))
    while (element !== NO_ELEMENT && !elements.isNamed(element, name, off, len))
      element = elements.next(element)
    return element
  }

  add(element: number): void {
    const last = this.buckets.push()
    if (last > 0) this.reenter(this.empty(last - highestBit(last)))
    this.enter(element)
  }

  /** It is not the only element. */
  remove(element: number): void {
    const { buckets } = this
    this.reenter(this.empty(this.bucketOf(this.elements.hash(element))), element)
    const chain = buckets.get(buckets.length - 1)
    buckets.remove(buckets.length - 1)
    this.reenter(chain)
  }

  private bucketOf(hash: number): number {
    const { length } = this.buckets
    const bit = highestBit(length)
    const bucket = hash & (2 * bit - 1)
    return bucket < length ? bucket : bucket - bit
  }

  /** Returns the chain that a bucket had. */
  private empty(bucket: number): number {
    const chain = this.buckets.get(bucket)
    this.buckets.set(bucket, 0, NO_ELEMENT)
    return chain
  }

  private reenter(chain: number, except = NO_ELEMENT): void {
    for (let element = chain; element !== NO_ELEMENT;) {
      const next = this.elements.next(element)
      if (element !== except) this.enter(element)
      element = next
    }
  }

  private enter(element: number): void {
    const bucket = this.bucketOf(this.elements.hash(element))
    this.elements.setNext(element, this.buckets.get(bucket))
    this.buckets.set(bucket, 0, element)
  }
}
