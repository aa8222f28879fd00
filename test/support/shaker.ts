/**
 * Compaction at its most eager, for tests: each pass evacuates every page, in steps of random length, and
 * whatever a block leaves behind is overwritten at once. So a reference that was not replaced shows.
 */
import type { Keyspace } from '../../server/keyspace/keyspace.ts'
import { byteIndex, segmentIndex } from '../../server/memory/reference.ts'
import { SMALL_MAX } from '../../server/memory/size-classes.ts'
import { SeededRandom } from '../simulation/world/random.ts'

const RUBBISH = 0xdb

export class Shaker {
  passes = 0
  private readonly keyspace: Keyspace
  private readonly random: SeededRandom
  /** One block of each new page, freed when a pass begins: a full page would not be evacuated. */
  private pegs: [ref: number, size: number][] = []

  constructor(keyspace: Keyspace, seed: number) {
    this.keyspace = keyspace
    this.random = SeededRandom.fromState(seed)
    const { arena } = keyspace
    const { mover } = keyspace.compaction
    const [alloc, free, move] = [arena.alloc.bind(arena), arena.free.bind(arena), mover.move.bind(mover)]
    let moving = false
    arena.alloc = size => {
      const before = arena.active()
      const ref = alloc(size)
      if (size <= SMALL_MAX && arena.active() > before) this.pegs.push([alloc(size), size])
      return ref
    }
    arena.free = (ref, size) => {
      const at = byteIndex(ref)
      if (moving) arena.bytes[segmentIndex(ref)].fill(RUBBISH, at, at + size)
      free(ref, size)
    }
    mover.move = (ref, size) => {
      moving = true
      const to = move(ref, size)
      moving = false
      return to
    }
    arena.pool.returnPages = bytes => bytes.fill(RUBBISH)
    // As in a server, whose chunks begin 16 bytes after a page of the system.
    arena.pool.startOf = () => 4080
    arena.surplusPages = c => {
      let pages = 0
      for (let page = arena.heads[c]; page >= 0; page = arena.pageNext[page]) pages++
      return pages
    }
  }

  /** Number of blocks that have moved. */
  get moved(): number {
    return this.keyspace.state.defrag.hits
  }

  /** Runs up to `most` steps, and begins a pass if none is under way. */
  shake(most = 4): void {
    const { arena, compaction } = this.keyspace
    if (!compaction.running) this.begin()
    compaction.mover.stepWork = 1 + this.random.below(this.random.below(4) === 0 ? 100 : 4000)
    for (let n = this.random.below(most + 1); n > 0; n--) compaction.step()
    if (this.random.below(50) === 0) arena.pool.purge()
  }

  /** A whole pass; returns the bytes of the pages that it could not empty. */
  pass(): number {
    const { compaction } = this.keyspace
    this.begin()
    while (compaction.step());
    return compaction.stuck
  }

  /** Frees its own blocks. */
  letGo(): void {
    for (const [ref, size] of this.pegs.splice(0)) this.keyspace.arena.free(ref, size)
  }

  private begin(): void {
    const { arena, compaction } = this.keyspace
    compaction.end()
    this.letGo()
    compaction.begin()
    // The steps that choose the pages.
    for (let before = -1; compaction.running && compaction.sizeClass !== before;) {
      while (this.keyspace.reclaim());
      before = compaction.sizeClass
      compaction.step()
    }
    arena.trim()
    this.passes++
  }
}
