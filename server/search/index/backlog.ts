/**
 * The keys whose documents are too large to be indexed within a command. They take their turns in order, and
 * each is read when its turn comes, so only one is on the heap however many are written.
 */
import type { Work } from './revision.ts'

export class Backlog {
  /** The turns that were given out, and those that have ended. */
  given = 0
  ended = 0
  private readonly waiting = new Set<string>()
  private current: { readonly key: string; readonly work: Work } | null = null
  private readonly read: (key: string) => Work

  constructor(read: (key: string) => Work) {
    this.read = read
  }

  get isEmpty(): boolean {
    return this.given === this.ended
  }

  has(key: string): boolean {
    return !this.isEmpty && (this.current?.key === key || this.waiting.has(key))
  }

  /** If it is the key's turn at once, it takes the first `steps` of `work`. Else that is not used. */
  add(key: string, work: Work, steps: number): void {
    if (this.waiting.has(key)) return
    if (this.given++ > this.ended) this.waiting.add(key)
    else {
      this.current = { key, work }
      for (let n = 0; n < steps && !this.isEmpty; n++) this.step()
    }
  }

  /** It is not empty. */
  step(): void {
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
