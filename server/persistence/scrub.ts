/**
 * Reads the server's files slowly, again and again, so that damage is found while the memory still has the
 * data to repair it.
 */
import type { Files } from '../../shared/ports/files.ts'
import { FROM_MEMORY, type KeptFile } from '../engine/damage.ts'
import type { Server } from '../engine/server.ts'
import { runTask, type Task } from '../scheduler/task.ts'
import type { Turns } from '../scheduler/turns.ts'
import { COMPARED_PIECE, compareFile } from './files/compare-file.ts'

const BYTES_PER_MS = 16_000

export class Scrub {
  /** Number of complete passes. */
  passes = 0
  /** When the last pass or the load ended; null during a pass. */
  private restsSince: number | null
  private readonly server: Server
  private readonly turns: Turns
  private readonly files: Files

  constructor(server: Server, turns: Turns, files: Files) {
    this.server = server
    this.turns = turns
    this.files = files
    this.restsSince = turns.nowMs()
  }

  private get intervalMs(): number {
    return 1000 * this.server.store.number('scrub-interval')
  }

  /** Called a few times a second. */
  cron(): void {
    const { intervalMs, restsSince } = this
    if (restsSince === null || intervalMs === 0 || this.server.loading) return
    if (this.turns.nowMs() - restsSince >= intervalMs) runTask(this.pass())
  }

  private *pass(): Task {
    this.restsSince = null
    for (const list of this.server.damage.keepers) for (const file of list()) yield* this.check(file)
    this.restsSince = this.turns.nowMs()
    if (this.intervalMs > 0) this.passes++
  }

  private *check(file: KeptFile): Task {
    const what = yield* compareFile(this.files, file.path, file, () => this.pause(file))
    if (what === null) return
    yield* this.turns.scriptEnded()
    if (!file.isCurrent(what)) return
    this.server.damage.found(file.path, what, FROM_MEMORY)
    file.mend()
  }

  private *pause(file: KeptFile): Task<boolean> {
    yield* this.turns.sleep(COMPARED_PIECE / BYTES_PER_MS)
    return this.intervalMs > 0 && file.isCurrent()
  }
}
