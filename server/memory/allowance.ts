/** How much memory a value may take while it is built from a payload, which does not tell its size. */
import type { Arena } from './arena.ts'
import { NoRoom } from './reserve.ts'

export class Allowance {
  private readonly arena: Arena
  private readonly usedMax: number
  private readonly error: string

  /** The arena may grow by `bytes` from now on. */
  constructor(arena: Arena, bytes: number, error: string) {
    this.arena = arena
    this.usedMax = arena.used + bytes
    this.error = error
  }

  /** @throws NoRoom unless so many bytes are left */
  demand(bytes: number): void {
    if (this.arena.used + bytes > this.usedMax) throw new NoRoom(this.error)
  }
}
