/** Keeps the first few of many items in an order, in a heap whose root is the last of them. */
export class TopCollector<Item> {
  private readonly most: number
  private readonly order: (a: Item, b: Item) => number
  private readonly heap: Item[] = []

  constructor(most: number, order: (a: Item, b: Item) => number) {
    this.most = most
    this.order = order
  }

  get size(): number {
    return this.heap.length
  }

  /** The item that the next one would displace. */
  get last(): Item | undefined {
    return this.heap.length < this.most ? undefined : this.heap[0]
  }

  /** Whether `add` would keep an item. */
  wants(item: Item): boolean {
    return this.heap.length < this.most || (this.most > 0 && this.order(item, this.heap[0]!) < 0)
  }

  /** The item is wanted. Returns the one that it displaces, if any. */
  add(item: Item): Item | undefined {
    const { heap } = this
    if (heap.length === this.most) {
      const root = heap[0]
      this.replaceRoot(item)
      return root
    }
    let at = heap.length
    for (; at > 0 && this.order(heap[(at - 1) >>> 1]!, item) < 0; at = (at - 1) >>> 1)
      heap[at] = heap[(at - 1) >>> 1]!
    heap[at] = item
    return undefined
  }

  /** Removes the last in the order. */
  pop(): Item {
    const { heap } = this
    const [root, item] = [heap[0]!, heap.pop()!]
    if (heap.length > 0) this.replaceRoot(item)
    return root
  }

  private replaceRoot(item: Item): void {
    const { heap } = this
    let at = 0
    for (let child = 1; child < heap.length; child = 2 * at + 1) {
      if (child + 1 < heap.length && this.order(heap[child]!, heap[child + 1]!) < 0) child++
      if (this.order(item, heap[child]!) >= 0) break
      heap[at] = heap[child]!
      at = child
    }
    heap[at] = item
  }
}
