/** A binary heap of integers, with the greatest key on top. Equal keys never make it compare the integers. */
import { widened } from '../../memory/widened.ts'

const FIRST_CAPACITY = 64

/** A node, or an ID, with its distance from a query. */
export interface Neighbor {
  readonly id: number
  readonly distance: number
}

export class Heap {
  size = 0
  private keys: Float64Array = new Float64Array(FIRST_CAPACITY)
  private ids: Int32Array = new Int32Array(FIRST_CAPACITY)

  get topKey(): number {
    return this.keys[0]!
  }

  push(id: number, key: number): void {
    if (this.size === this.ids.length) {
      this.keys = widened(this.keys, this.size + 1)
      this.ids = widened(this.ids, this.size + 1)
    }
    const { keys, ids } = this
    let at = this.size++
    for (let parent = (at - 1) >> 1; at > 0 && keys[parent]! < key; parent = (at - 1) >> 1) {
      keys[at] = keys[parent]!
      ids[at] = ids[parent]!
      at = parent
    }
    keys[at] = key
    ids[at] = id
  }

  /** Keeps the `most` > 0 least keys of all that are offered; false if this is none of them. */
  offer(id: number, key: number, most: number): boolean {
    if (this.size < most) this.push(id, key)
    else if (key < this.topKey) this.replaceTop(id, key)
    else return false
    return true
  }

  pop(): number {
    const top = this.ids[0]!
    const last = --this.size
    this.replaceTop(this.ids[last]!, this.keys[last]!)
    return top
  }

  /** Empties the heap, and returns the `most` least keys in ascending order. */
  drain(most: number = this.size): Neighbor[] {
    while (this.size > most) this.pop()
    const all: Neighbor[] = []
    while (this.size > 0) all.push({ distance: this.topKey, id: this.pop() })
    return all.reverse()
  }

  private replaceTop(id: number, key: number): void {
    const { keys, ids, size } = this
    let at = 0
    for (let child = 1; child < size; child = 2 * at + 1) {
      if (child + 1 < size && keys[child + 1]! > keys[child]!) child++
      if (keys[child]! <= key) break
      keys[at] = keys[child]!
      ids[at] = ids[child]!
      at = child
    }
    keys[at] = key
    ids[at] = id
  }
}
