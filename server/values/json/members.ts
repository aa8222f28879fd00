/**
 * Finds the members of one object by name. A `Map` of strings would not do: a document may have an object
 * with more members than a `Map` or the JavaScript heap can hold.
 */
import { hashBytes } from '../../../shared/bytes/hash.ts'
import { equalBytes } from '../../../shared/bytes/text.ts'
import type { JsonText } from './text.ts'

/** No name is at this position. */
const FREE = 0

/** Names have their quotes. Of members with the same name, the last counts. */
export class Members {
  private readonly text: JsonText
  /** Open addressing: the positions of names, which `take` negates. */
  private readonly slots: Int32Array

  constructor(text: JsonText, object: number) {
    this.text = text
    this.slots = new Int32Array(2 << (32 - Math.clz32(text.size(object))))
    for (let at = text.first(object); at >= 0; at = text.after(text.end(at)))
      this.slots[this.slotOf(text.name(at))] = at
  }

  /** The position of a member's name; -1 if there is none, or it was taken before. */
  take(name: Uint8Array): number {
    const slot = this.slotOf(name)
    const at = this.slots[slot]!
    if (at <= FREE) return -1
    this.slots[slot] = -at
    return at
  }

  private slotOf(name: Uint8Array): number {
    const { slots } = this
    const mask = slots.length - 1
    for (let slot = hashBytes(name, 0, name.length) & mask; ; slot = (slot + 1) & mask) {
      if (slots[slot] === FREE) return slot
      const other = this.text.name(Math.abs(slots[slot]!))
      if (equalBytes(other, 0, other.length, name, 0, name.length)) return slot
    }
  }
}
