/** A set of nodes that is emptied in constant time. */

const LAST_ROUND = 0xffff

export class Marks {
  /** The round in which each node was added last. */
  private rounds = new Uint16Array(0)
  private round = 0

  /** Empties the set, and makes room for the nodes below `count`. */
  clear(count: number): void {
    if (count > this.rounds.length) this.rounds = new Uint16Array(count + (count >>> 1))
    if (this.round === LAST_ROUND) {
      this.rounds.fill(0)
      this.round = 0
    }
    this.round++
  }

  has(node: number): boolean {
    return this.rounds[node] === this.round
  }

  add(node: number): void {
    this.rounds[node] = this.round
  }

  delete(node: number): void {
    this.rounds[node] = 0
  }
}
