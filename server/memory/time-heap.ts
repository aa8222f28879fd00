/**
 * Blocks of the arena that are due at some time, as a binary min-heap. Each block stores its own slot, so it
 * can be removed or moved without a search.
 */
import type { Arena } from './arena.ts'
import { segmentIndex, wordIndex } from './reference.ts'

const PAGE_SHIFT = 12
const PAGE_SLOTS = 1 << PAGE_SHIFT
/** Per block: its reference, and the time in two words. */
const SLOT_WORDS = 3
const PAGE_BYTES = PAGE_SLOTS * SLOT_WORDS * 4
const TWO32 = 4294967296

export abstract class TimeHeap {
  count: number
  protected readonly arena: Arena
  /** Arena blocks of 4,096 slots each. */
  private readonly pages: number[]
  /** The page and position of the slot that `seek` found. */
  private words: Int32Array
  private at: number

  constructor(arena: Arena) {
    this.count = 0
    this.arena = arena
    this.pages = []
    this.words = new Int32Array(0)
    this.at = 0
  }

  /** The slot that a block has stored; -1 when it is not in the heap. */
  protected abstract slotOf(ref: number): number
  protected abstract setSlot(ref: number, slot: number): void

  /** Size of the heap itself, in bytes. */
  overhead(): number {
    return this.pages.length * this.arena.goodSize(PAGE_BYTES)
  }

  private seek(slot: number): void {
    const page = this.pages[slot >>> PAGE_SHIFT]!
    this.words = this.arena.words[segmentIndex(page)]!
    this.at = wordIndex(page) + (slot & (PAGE_SLOTS - 1)) * SLOT_WORDS
  }

  /** The block in a slot; slot 0 is the next one to look at. */
  ref(slot: number): number {
    this.seek(slot)
    return this.words[this.at]!
  }

  /** The time stored in a slot. */
  time(slot: number): number {
    this.seek(slot)
    return (this.words[this.at + 1]! >>> 0) + this.words[this.at + 2]! * TWO32
  }

  private put(slot: number, ref: number, time: number): void {
    this.seek(slot)
    this.words[this.at] = ref
    this.words[this.at + 1] = (time % TWO32) | 0
    this.words[this.at + 2] = Math.floor(time / TWO32)
    this.setSlot(ref, slot)
  }

  /** Adds a block, to be looked at as soon as possible. */
  add(ref: number): void {
    this.insert(ref, 0)
  }

  protected insert(ref: number, time: number): void {
    const slot = this.count++
    if (slot >>> PAGE_SHIFT === this.pages.length) this.pages.push(this.arena.alloc(PAGE_BYTES))
    this.rise(slot, ref, time)
  }

  /** Removes a block, if it is in the heap. */
  remove(ref: number): void {
    const slot = this.slotOf(ref)
    if (slot < 0) return
    this.setSlot(ref, -1)
    const last = --this.count
    if (slot !== last) this.settle(slot, this.ref(last), this.time(last))
    // Keeps one spare page, so that a count that varies around a page boundary does not allocate each time.
    if (this.pages.length > (last >>> PAGE_SHIFT) + 2) this.arena.free(this.pages.pop()!, PAGE_BYTES)
  }

  /** Puts a block in the place of another that moved. */
  replace(from: number, to: number): void {
    const slot = this.slotOf(from)
    this.setSlot(to, slot)
    if (slot < 0) return
    this.seek(slot)
    this.words[this.at] = to
  }

  /** The block is due at `time`, 0 for never. */
  update(ref: number, time: number): void {
    const slot = this.slotOf(ref)
    if (time === 0) this.remove(ref)
    else if (slot < 0) this.insert(ref, time)
    else if (this.time(slot) !== time) this.settle(slot, ref, time)
  }

  /** Frees the heap itself, not the blocks in it. */
  dismantle(): void {
    for (const page of this.pages) this.arena.free(page, PAGE_BYTES)
    this.pages.length = 0
    this.count = 0
  }

  /** Moves a block from the free slot `slot` up or down to where its time belongs. */
  private settle(slot: number, ref: number, time: number): void {
    if (slot > 0 && this.time((slot - 1) >>> 1) > time) this.rise(slot, ref, time)
    else this.sink(slot, ref, time)
  }

  private rise(slot: number, ref: number, time: number): void {
    let at = slot
    while (at > 0) {
      const parent = (at - 1) >>> 1
      const other = this.time(parent)
      if (other <= time) break
      this.put(at, this.ref(parent), other)
      at = parent
    }
    this.put(at, ref, time)
  }

  private sink(slot: number, ref: number, time: number): void {
    let at = slot
    for (let child = 2 * at + 1; child < this.count; child = 2 * at + 1) {
      let other = this.time(child)
      if (child + 1 < this.count) {
        const second = this.time(child + 1)
        if (second < other) {
          other = second
          child++
        }
      }
      if (other >= time) break
      this.put(at, this.ref(child), other)
      at = child
    }
    this.put(at, ref, time)
  }
}
