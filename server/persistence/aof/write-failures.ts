/** What is wrong with the writes and syncs of the append only file, and when they are tried again. */
import type { Server } from '../../engine/server.ts'

const RETRY_MS = 1000
/** How often the same problem is logged, ms. */
const COMPLAIN_MS = 30_000

export class WriteFailures {
  /** The errors of the last write and the last sync; null after a success. */
  write: string | null = null
  sync: string | null = null
  private retryAt = 0
  private complainedAt = Number.NEGATIVE_INFINITY
  private readonly server: Server

  constructor(server: Server) {
    this.server = server
  }

  get error(): string | null {
    return this.write ?? this.sync
  }

  /** Whether the next attempt is not due yet. A time further away shows that the clock was set back. */
  delays(now: number): boolean {
    return this.error !== null && now < this.retryAt && this.retryAt - now <= RETRY_MS
  }

  retryAtOnce(): void {
    this.retryAt = 0
  }

  /** Logs a failure, and delays the next attempt. */
  report(complaint: string, isNew: boolean): void {
    const { now } = this.server.keyspace.state
    if (isNew || now - this.complainedAt >= COMPLAIN_MS) {
      this.complainedAt = now
      this.server.logger.warning(complaint)
    }
    this.retryAt = now + RETRY_MS
  }
}
