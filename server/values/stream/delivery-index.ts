/**
 * The pending entries of a group in order of delivery, and for equal times in order of ID. Most groups never
 * need this index, so it is empty until it is first used; a word after its head says whether it is
 * maintained.
 */
import type { Arena } from '../../memory/arena.ts'
import { doubleIndex, segmentIndex, wordIndex } from '../../memory/reference.ts'
import { HEAD_WORDS } from './ordered-leaves.ts'
import { OrderedRefs } from './ordered-refs.ts'
import { P_TIME } from './pending-entry.ts'
import { StreamId } from './stream-id.ts'

export class DeliveryIndex extends OrderedRefs {
  private owner: Int32Array
  private keptAt: number
  private readonly id: StreamId
  private ms: number

  constructor(arena: Arena) {
    super(arena)
    this.owner = new Int32Array(HEAD_WORDS + 1)
    this.keptAt = HEAD_WORDS
    this.id = new StreamId()
    this.ms = 0
  }

  override open(words: Int32Array, w: number): void {
    super.open(words, w)
    this.owner = words
    this.keptAt = w + HEAD_WORDS
  }

  private get isKept(): boolean {
    return this.owner[this.keptAt] !== 0
  }

  /** Maintains the index from now on; `refs` returns the existing entries in order of ID. */
  keep(refs: () => Int32Array): void {
    if (this.isKept) return
    this.owner[this.keptAt] = 1
    let last = Number.NEGATIVE_INFINITY
    for (const ref of refs()) {
      const ms = this.deliveredAt(ref)
      if (ms < last) this.enter(ref)
      else {
        this.append(ref)
        last = ms
      }
    }
  }

  /** Adds an entry that was delivered. */
  enter(ref: number): void {
    if (!this.isKept) return
    this.find(ref)
    this.insert(ref)
  }

  /** Must be called before an entry is delivered again or removed. */
  leave(ref: number): void {
    if (this.isKept && this.find(ref)) this.remove()
  }

  protected order(ref: number): number {
    const difference = this.ms - this.deliveredAt(ref)
    if (difference !== 0) return difference
    return this.id.compareAt(this.arena.words[segmentIndex(ref)]!, wordIndex(ref))
  }

  /** Finds an entry, and returns true; or its position, if it is not there. */
  find(ref: number): boolean {
    this.id.load(this.arena.words[segmentIndex(ref)]!, wordIndex(ref))
    this.ms = this.deliveredAt(ref)
    return this.seek()
  }

  private deliveredAt(ref: number): number {
    return this.arena.doubles[segmentIndex(ref)]![doubleIndex(ref) + (P_TIME >>> 1)]!
  }
}
