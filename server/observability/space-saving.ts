/**
 * The heaviest items of a stream in a bounded number of counters: Metwally, Agrawal and El Abbadi, "Efficient
 * computation of frequent and top-k elements in data streams" (2005). An item without a counter takes over
 * the smallest one and adds to its count, so a count may be too high, by at most that much, but never too
 * low.
 */

export interface Counter {
  /** latin1. */
  item: string
  count: number
  /** Index in the heap. */
  place: number
}

export class SpaceSaving {
  private readonly capacity: number
  private readonly counters = new Map<string, Counter>()
  /** A binary heap, the smallest count first. */
  private readonly heap: Counter[] = []

  constructor(capacity: number) {
    this.capacity = capacity
  }

  /** Adds `amount` to the count of an item. */
  add(item: string, amount: number): void {
    let counter = this.counters.get(item)
    if (counter === undefined && this.heap.length < this.capacity) {
      counter = { item, count: 0, place: this.heap.length }
      this.heap.push(counter)
      this.counters.set(item, counter)
      this.rise(counter)
    } else if (counter === undefined) {
      counter = this.heap[0]!
      this.counters.delete(counter.item)
      counter.item = item
      this.counters.set(item, counter)
    }
    counter.count += amount
    this.sink(counter)
  }

  /** The `most` heaviest items, the heaviest first, without those whose count is zero. */
  top(most: number): Counter[] {
    return this.heap
      .filter(({ count }) => count > 0)
      .sort((a, b) => b.count - a.count)
      .slice(0, most)
  }

  private rise(counter: Counter): void {
    const { heap } = this
    for (let at = counter.place; at > 0;) {
      const up = (at - 1) >> 1
      if (heap[up]!.count <= counter.count) return
      this.swap(at, up)
      at = up
    }
  }

  private sink(counter: Counter): void {
    const { heap } = this
    for (let at = counter.place; ;) {
      let down = 2 * at + 1
      if (down >= heap.length) return
      if (down + 1 < heap.length && heap[down + 1]!.count < heap[down]!.count) down++
      if (heap[down]!.count >= counter.count) return
      this.swap(at, down)
      at = down
    }
  }

  private swap(a: number, b: number): void {
    const { heap } = this
    const first = heap[a]!
    const second = heap[b]!
    heap[a] = second
    heap[b] = first
    second.place = a
    first.place = b
  }
}
