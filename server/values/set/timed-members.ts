/**
 * A set whose members may expire. It is stored exactly as a large hash with times whose values are empty, so
 * that the hash's heap, index, active expiry, copying and compaction serve it too (`layoutOf`), and other
 * sets pay nothing for it. A set gets this form with its first expiry, whatever its size, and keeps it.
 */
import type { Random } from '../../../shared/ports/random.ts'
import type { Arena } from '../../memory/arena.ts'
import { hasPassed } from '../has-passed.ts'
import { LargeHash } from '../hash/hash-large.ts'
import { Slice } from '../slice.ts'
import type { ValueOwner } from '../value-owner.ts'

/** After so many draws of hidden members, the others are listed. */
const DRAWS_MAX = 64

export class TimedMembers {
  /** Its `expiry` is that of the member that was found or loaded last. */
  readonly hash: LargeHash
  private readonly element: Slice
  private readonly value = new Slice()
  /** Members that have expired at this time are hidden; 0 hides none. */
  private seenAt = 0
  /** Their number, and the places of the others; null until they are needed. */
  private hidden: number | null = null
  private visible: number[] | null = null

  /** @param element receives the member that is loaded */
  constructor(arena: Arena, element: Slice) {
    this.hash = new LargeHash(arena)
    this.element = element
  }

  open(owner: ValueOwner): void {
    this.hash.open(owner)
    this.hide(0)
  }

  /** Hides the members that have expired at that time, until the next `open`. The set must not change. */
  hide(seenAt: number): void {
    this.seenAt = seenAt
    this.hidden = this.visible = null
  }

  /** Whether the member that was found or loaded last is hidden. */
  get isHidden(): boolean {
    const { expiry } = this.hash
    return expiry !== 0 && hasPassed(expiry, this.seenAt)
  }

  length(): number {
    this.hidden ??= this.hash.countDue(this.seenAt)
    return this.hash.length() - this.hidden
  }

  contains(buf: Uint8Array, off: number, len: number): boolean {
    return this.hash.find(buf, off, len, this.value) && !this.isHidden
  }

  /** Adds a member with its expiry (0: none); false when it already exists. */
  add(buf: Uint8Array, off: number, len: number, expiry: number): boolean {
    if (this.hash.find(buf, off, len, this.value)) return false
    this.hash.insert(buf, off, len, buf, off, 0, expiry)
    return true
  }

  remove(buf: Uint8Array, off: number, len: number): boolean {
    if (!this.hash.find(buf, off, len, this.value)) return false
    this.hash.remove()
    return true
  }

  removeAt(place: number): void {
    this.load(place)
    const { bytes, off, len } = this.element
    this.remove(bytes, off, len)
  }

  /** Loads the member at a place of any such set. */
  load(place: number): void {
    this.hash.visit(place, this.element, this.value)
  }

  /** Like `Sets.walk`; the member's place is then `hash.table.walked`. */
  walk(position: number): number {
    let next = position
    do next = this.hash.walk(next, this.element, this.value)
    while (next !== -1 && this.isHidden)
    return next
  }

  /** The place of a random member; one must be visible. */
  sample(random: Random): number {
    for (let draws = 0; this.visible === null && draws < DRAWS_MAX; draws++) {
      const place = this.hash.sample(random)
      this.load(place)
      if (!this.isHidden) return place
    }
    if (this.visible === null) {
      this.visible = []
      for (let p = this.walk(0); p !== -1; p = this.walk(p)) this.visible.push(this.hash.table.walked)
    }
    return this.visible[random.below(this.visible.length)]!
  }
}
