/**
 * The k heaviest items of a Top-K sketch, as a binary heap with the least count first. It starts with k
 * entries of count 0 and no name. Ties are broken as in RedisBloom, so that both expel the same items.
 */
import { copyBytes } from '../../../shared/bytes/copy.ts'
import { equalBytes } from '../../../shared/bytes/text.ts'
import type { Blocks } from '../paged/blocks.ts'
import { field } from '../paged/fields.ts'
import { findLastWord, setWord, wordAt } from '../paged/flat-array.ts'
import { HEAP, K } from './layout.ts'

export const NO_NAME = 0

const KEPT_PAIRS = new Int32Array(2048)

/** A flyweight: `open` it in every command. */
export class Heap {
  blocks!: Blocks
  k = 0
  private first = 0

  open(blocks: Blocks): this {
    this.blocks = blocks
    this.k = field(blocks, K) | 0
    this.first = field(blocks, HEAP) | 0
    return this
  }

  fingerprint(i: number): number {
    return wordAt(this.blocks, this.first, i)
  }

  count(i: number): number {
    return wordAt(this.blocks, this.first, this.k + i) >>> 0
  }

  /** The number of its block. */
  name(i: number): number {
    return wordAt(this.blocks, this.first, 2 * this.k + i)
  }

  set(i: number, fingerprint: number, count: number, name: number): void {
    const { blocks, first, k } = this
    setWord(blocks, first, i, fingerprint)
    setWord(blocks, first, k + i, count)
    setWord(blocks, first, 2 * k + i, name)
  }

  /** The entry of an item, or -1. */
  find(fingerprint: number, bytes: Uint8Array, off: number, len: number): number {
    const { blocks, first } = this
    for (let i = this.k; ;) {
      i = findLastWord(blocks, first, i, fingerprint)
      if (i < 0) return -1
      const name = this.name(i)
      if (name === NO_NAME) continue
      const at = blocks.read(name)
      if (equalBytes(blocks.bytes, at, nameLength(blocks, name), bytes, off, len)) return i
    }
  }

  /**
   * `set`, at i or as far below it as the count belongs. Only in its first step does it pass an equal one.
   */
  sink(i: number, fingerprint: number, count: number, name: number): void {
    const { k } = this
    let at = i
    for (let child = 2 * at + 1; child < k; child = 2 * at + 1) {
      if (child + 1 < k && this.count(child + 1) < this.count(child)) child++
      const below = this.count(child)
      if (below > count || (below === count && at !== i)) break
      this.set(at, this.fingerprint(child), below, this.name(child))
      at = child
    }
    this.set(at, fingerprint, count, name)
  }

  /** The entries with a count, the greatest first. */
  ranked(): number[] {
    // Pairs of entry and inverted count, sorted as numbers of 64 bits, without a comparator.
    const pairs = 2 * this.k <= KEPT_PAIRS.length ? KEPT_PAIRS : new Int32Array(2 * this.k)
    let length = 0
    for (let i = 0; i < this.k; i++) {
      pairs[2 * length] = i
      pairs[2 * length + 1] = ~this.count(i)
      if (this.count(i) > 0) length++
    }
    new BigUint64Array(pairs.buffer, 0, length).sort()
    const entries: number[] = []
    for (let i = 0; i < length; i++) entries.push(pairs[2 * i]!)
    return entries
  }
}

/** Returns the number of the new block. */
export function addName(blocks: Blocks, bytes: Uint8Array, off: number, len: number): number {
  const name = blocks.add(len + 1)
  const at = blocks.edit(name)
  copyBytes(bytes, off, blocks.bytes, at, len)
  return name
}

export function nameLength(blocks: Blocks, name: number): number {
  return blocks.size(name) - 1
}
