/**
 * The expiring records of a database in a dense array: active expiry and volatile eviction sample it
 * uniformly, whatever share of the keys expires. A record stores its own position, so removing it costs O(1):
 * the last record moves there. Redis keeps a second hash table for this, with an entry and a stored time per
 * key.
 */
import type { Arena } from '../../memory/arena.ts'
import { segmentIndex, wordIndex } from '../../memory/reference.ts'
import type { Records } from '../records.ts'

const PAGE_SHIFT = 12
const PAGE_SLOTS = 1 << PAGE_SHIFT
const PAGE_BYTES = PAGE_SLOTS * 4

export class ExpiryIndex {
  count: number
  private readonly arena: Arena
  private readonly records: Records
  /** Arena blocks of 4,096 references each. */
  private readonly pages: number[]

  constructor(records: Records) {
    this.count = 0
    this.arena = records.arena
    this.records = records
    this.pages = []
  }

  /** Size of the index itself, in bytes. */
  overhead(): number {
    return this.pages.length * PAGE_BYTES
  }

  at(slot: number): number {
    const page = this.pages[slot >>> PAGE_SHIFT]!
    return this.arena.words[segmentIndex(page)]![wordIndex(page) + (slot & (PAGE_SLOTS - 1))]!
  }

  add(ref: number): void {
    const slot = this.count++
    if (slot >>> PAGE_SHIFT === this.pages.length) this.pages.push(this.arena.alloc(PAGE_BYTES))
    this.put(slot, ref)
  }

  /** Removes a record, which must be in the index. */
  remove(ref: number): void {
    const slot = this.records.expirySlot(ref)
    const last = --this.count
    if (slot !== last) this.put(slot, this.at(last))
    // Keeps one spare page, so that a count that varies around a page boundary does not allocate each time.
    if (this.pages.length > (last >>> PAGE_SHIFT) + 2) this.arena.free(this.pages.pop()!, PAGE_BYTES)
  }

  /** Puts a record in the place of another that moved; both expire. */
  replace(from: number, to: number): void {
    this.put(this.records.expirySlot(from), to)
  }

  /** Frees the index itself; the table frees the records. */
  dismantle(): void {
    for (const page of this.pages) this.arena.free(page, PAGE_BYTES)
    this.pages.length = 0
    this.count = 0
  }

  private put(slot: number, ref: number): void {
    const page = this.pages[slot >>> PAGE_SHIFT]!
    this.arena.words[segmentIndex(page)]![wordIndex(page) + (slot & (PAGE_SLOTS - 1))] = ref
    this.records.setExpirySlot(ref, slot)
  }
}
