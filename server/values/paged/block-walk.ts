/** Keeps the blocks of a paged value as they were when the walk began, while commands change the value. */
import type { Walk } from '../../memory/walks.ts'
import type { Blocks } from './blocks.ts'

export class BlockWalk implements Walk {
  /** Reads the value as it was. */
  readonly blocks: Blocks
  /** The numbers of the blocks that the value no longer has. */
  private readonly kept = new Set<number>()

  constructor(live: Blocks) {
    this.blocks = live.frozen()
  }

  /** Takes the number of a block, not its reference. */
  keeps(n: number): boolean {
    const { blocks, kept } = this
    if (n >= blocks.count || blocks.ref(n) === 0 || kept.has(n)) return false
    if (!blocks.arena.walks.mayCopy(blocks.size(n))) return false
    kept.add(n)
    blocks.arena.walks.keptBytes += blocks.size(n)
    return true
  }

  /** Ends the walk and frees what it holds. */
  drop(): void {
    const { blocks, kept } = this
    for (const n of kept) {
      blocks.arena.walks.keptBytes -= blocks.size(n)
      blocks.arena.free(blocks.ref(n), blocks.size(n))
    }
    kept.clear()
  }

  // No block that the walk reads changes in place, and a paged value keeps its form.
  changing(): void {}
  entered(): void {}
  finish(): void {}
}
