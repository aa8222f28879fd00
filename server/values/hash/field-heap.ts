/**
 * The expiry times of a large hash's fields: a binary min-heap of entry references in the arena, so that the
 * next field to expire is known and a change costs O(log n). Each EXPIRING entry stores its index in the heap
 * (its `slot`). The heap's own three words follow the member table's root: reference, count, capacity in
 * entries.
 */
import type { Arena } from '../../memory/arena.ts'
import type { Mover } from '../../memory/mover.ts'
import { byteIndex, segmentIndex, wordIndex } from '../../memory/reference.ts'
import { hasPassed } from '../has-passed.ts'
import { word } from '../packed/listpack-entry.ts'
import { expiryAt } from '../table/member-entry.ts'
import { ROOT_BYTES } from '../table/member-segments.ts'
import type { MemberTable } from '../table/member-table.ts'
import { writeRoot } from '../value-owner.ts'

/** Bytes that the heap needs after the root. */
export const HEAP_BYTES = 12
const REF = ROOT_BYTES >>> 2
const COUNT = REF + 1
const CAPACITY = REF + 2
const CAPACITY_MIN = 16
const TWO32 = 4294967296
const NO_WORDS = new Int32Array(0)

export class FieldHeap {
  count: number
  private readonly arena: Arena
  private readonly table: MemberTable
  private words: Int32Array
  private at: number

  constructor(arena: Arena, table: MemberTable) {
    this.arena = arena
    this.table = table
    this.count = 0
    this.words = NO_WORDS
    this.at = 0
  }

  /** Opens the heap of the open table. */
  open(): void {
    const { rootWords, rootAt } = this.table
    this.count = rootWords[rootAt + COUNT]!
    const ref = rootWords[rootAt + REF]!
    this.words = this.arena.words[segmentIndex(ref)]!
    this.at = wordIndex(ref)
  }

  /** The entry that expires first; there must be one. */
  top(): number {
    return this.words[this.at]!
  }

  /** The expiry of an EXPIRING entry, ms since 1970. */
  time(ref: number): number {
    const bytes = this.arena.bytes[segmentIndex(ref)]!
    const at = expiryAt(bytes, byteIndex(ref))
    const view = this.arena.views[segmentIndex(ref)]!
    return view.getUint32(at, true) + view.getInt32(at + 4, true) * TWO32
  }

  private setTime(ref: number, time: number): void {
    const bytes = this.arena.bytes[segmentIndex(ref)]!
    const at = expiryAt(bytes, byteIndex(ref))
    writeRoot(bytes, at, time | 0)
    writeRoot(bytes, at + 4, Math.floor(time / TWO32))
  }

  private slot(ref: number): number {
    const bytes = this.arena.bytes[segmentIndex(ref)]!
    return word(bytes, expiryAt(bytes, byteIndex(ref)) + 8)
  }

  private put(slot: number, ref: number): void {
    this.words[this.at + slot] = ref
    const bytes = this.arena.bytes[segmentIndex(ref)]!
    this.arena.views[segmentIndex(ref)]!.setInt32(expiryAt(bytes, byteIndex(ref)) + 8, slot, true)
  }

  /** Adds an EXPIRING entry. */
  add(ref: number, time: number): void {
    const { rootWords, rootAt } = this.table
    if (this.count === rootWords[rootAt + CAPACITY]!) this.resize(Math.max(CAPACITY_MIN, this.count * 2))
    this.setTime(ref, time)
    this.put(this.count, ref)
    this.setCount(this.count + 1)
    this.rise(this.count - 1)
  }

  /** Changes the expiry of an entry in the heap. */
  change(ref: number, time: number): void {
    this.setTime(ref, time)
    const slot = this.slot(ref)
    this.rise(slot)
    this.sink(this.slot(ref))
  }

  /** Removes an entry from the heap. */
  remove(ref: number): void {
    const slot = this.slot(ref)
    const last = this.words[this.at + this.count - 1]!
    this.setCount(this.count - 1)
    if (last !== ref) {
      this.put(slot, last)
      this.rise(slot)
      this.sink(this.slot(last))
    }
    const capacity = this.table.rootWords[this.table.rootAt + CAPACITY]!
    if (this.count === 0 || (capacity > CAPACITY_MIN && this.count < capacity >>> 3)) {
      this.resize(this.count === 0 ? 0 : capacity >>> 2)
    }
  }

  /** Replaces an entry by another block with the same expiry. */
  replace(from: number, to: number): void {
    this.setTime(to, this.time(from))
    this.put(this.slot(from), to)
  }

  /** Gives the heap of a copied root a block of its own, which `moved` must fill. */
  unshare(): void {
    const { rootWords, rootAt } = this.table
    rootWords[rootAt + REF] = this.arena.alloc(rootWords[rootAt + CAPACITY]! * 4)
    this.open()
  }

  /** An entry has moved to `ref`. */
  moved(ref: number): void {
    this.put(this.slot(ref), ref)
  }

  /** Moves the block of the open table's heap, if it should move; the heap must then be opened again. */
  compact(mover: Mover): void {
    const { rootWords, rootAt } = this.table
    mover.moveAt(rootWords, rootAt + REF, rootWords[rootAt + CAPACITY]! * 4)
  }

  /** Number of entries that have expired at `now`. */
  countDue(now: number, from = 0): number {
    if (from >= this.count || !hasPassed(this.time(this.words[this.at + from]!), now)) return 0
    return 1 + this.countDue(now, 2 * from + 1) + this.countDue(now, 2 * from + 2)
  }

  /** Frees the heap's own block. */
  clear(): void {
    this.setCount(0)
    this.resize(0)
  }

  private setCount(count: number): void {
    this.count = count
    this.table.rootWords[this.table.rootAt + COUNT] = count
  }

  private rise(slot: number): void {
    const ref = this.words[this.at + slot]!
    const time = this.time(ref)
    let at = slot
    while (at > 0) {
      const parent = (at - 1) >>> 1
      const other = this.words[this.at + parent]!
      if (this.time(other) <= time) break
      this.put(at, other)
      at = parent
    }
    if (at !== slot) this.put(at, ref)
  }

  private sink(slot: number): void {
    const ref = this.words[this.at + slot]!
    const time = this.time(ref)
    let at = slot
    for (let child = 2 * at + 1; child < this.count; child = 2 * at + 1) {
      let next = this.words[this.at + child]!
      let nextTime = this.time(next)
      if (child + 1 < this.count) {
        const other = this.words[this.at + child + 1]!
        const otherTime = this.time(other)
        if (otherTime < nextTime) {
          next = other
          nextTime = otherTime
          child++
        }
      }
      if (nextTime >= time) break
      this.put(at, next)
      at = child
    }
    if (at !== slot) this.put(at, ref)
  }

  /** Moves the heap to a block for `capacity` entries, or frees it. */
  private resize(capacity: number): void {
    const { arena, table } = this
    const { rootWords, rootAt } = table
    const old = rootWords[rootAt + REF]!
    const oldBytes = rootWords[rootAt + CAPACITY]! * 4
    const { words, at } = this
    let ref = 0
    if (capacity > 0) {
      ref = arena.alloc(capacity * 4)
      this.words = arena.words[segmentIndex(ref)]!
      this.at = wordIndex(ref)
      this.words.set(words.subarray(at, at + this.count), this.at)
      table.addBytes(arena.goodSize(capacity * 4))
    }
    rootWords[rootAt + REF] = ref
    rootWords[rootAt + CAPACITY] = capacity
    if (oldBytes === 0) return
    table.addBytes(-arena.goodSize(oldBytes))
    arena.free(old, oldBytes)
  }
}
