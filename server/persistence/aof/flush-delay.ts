/** Delays writes to the append only file, for tests (DEBUG AOF-FLUSH-SLEEP). */
import type { Server } from '../../engine/server.ts'

export class FlushDelay {
  /** Microseconds. */
  us: number
  private readonly server: Server
  /** The log's end at the last delay: there is one delay for everything that a turn has logged. */
  private stoppedAt: number

  constructor(server: Server) {
    this.us = 0
    this.server = server
    this.stoppedAt = -1
  }

  /** Blocks before `waiting` bytes are written. */
  before(waiting: number): void {
    const { end } = this.server.replicationLog
    if (this.us === 0 || waiting === 0 || this.stoppedAt === end) return
    this.stoppedAt = end
    this.server.parts.world.sleep(this.us / 1000)
  }
}
