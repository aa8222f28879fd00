/**
 * The keys whose documents are too large to be indexed within a command. They take their turns in order, and
 * each is read when its turn comes, so only one is on the heap however many are written. Removals go before
 * all turns, because eviction waits for their memory.
 */
import type { Work } from './revision.ts'

export class Backlog {
  /** The turns that were given out, and those that have ended. */
  given = 0
  ended = 0
  private readonly waiting = new Set<string>()
  private readonly removals = new Map<string, Work>()
  private current: { readonly key: string; readonly work: Work } | null = null
  private readonly read: (key: string) => Work

  constructor(read: (key: string) => Work) {
    this.read = read
  }

  get isEmpty(): boolean {
    return this.given === this.ended && !this.isRemoving
  }

  get isRemoving(): boolean {
    return this.removals.size > 0
  }

  has(key: string): boolean {
    return !this.isEmpty && (this.isRevising(key) || this.waiting.has(key))
  }

  keys(): string[] {
    return [...this.waiting, ...this.removals.keys(), ...(this.current === null ? [] : [this.current.key])]
  }

  isRevising(key: string): boolean {
    return this.current?.key === key || this.removals.has(key)
  }

  /** If it is the key's turn at once, it takes the first `steps` of `work`. Else that is not used. */
  add(key: string, work: Work, steps: number): void {
    if (this.waiting.has(key)) return
    if (this.given++ > this.ended || this.isRemoving) this.waiting.add(key)
    else {
      this.current = { key, work }
      for (let n = 0; n < steps && !this.isEmpty; n++) this.step()
    }
  }

  /** Like `add`, for a key that is not being revised. */
  addRemoval(key: string, work: Work, steps: number): void {
    if (this.removals.set(key, work).size === 1) for (let n = 0; n < steps && this.stepRemoval(); n++);
  }

  /** False if there is none. It reads no key. */
  stepRemoval(): boolean {
    if (!this.isRemoving) return false
    const [key, work] = this.removals.entries().next().value!
    if (work.next().done) this.removals.delete(key)
    return true
  }

  /** It is not empty. */
  step(): void {
    if (this.stepRemoval()) return
    if (this.current === null) {
      const key = this.waiting.values().next().value!
      this.waiting.delete(key)
      this.current = { key, work: this.read(key) }
    }
    if (!this.current.work.next().done) return
    this.current = null
    this.ended++
  }
}
