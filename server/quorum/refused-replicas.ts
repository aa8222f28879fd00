/** Replicas that are turned away because they cannot keep the promise. They try again every second. */

import { FOREIGN } from './founding.ts'
import type { Parts } from './parts.ts'

/** A replica that has not asked for this long has gone. */
const REMEMBERED_MS = 3000
const LOGGED_EVERY_MS = 60_000

export class RefusedReplicas {
  private readonly parts: Parts
  private reason = ''
  private refusedAtMs = Number.NEGATIVE_INFINITY
  private loggedAtMs = Number.NEGATIVE_INFINITY

  constructor(parts: Parts) {
    this.parts = parts
  }

  /** For INFO: the last refusal, while that replica keeps asking; else null. */
  get trouble(): string | null {
    return this.parts.now() - this.refusedAtMs < REMEMBERED_MS ? this.reason : null
  }

  /**
   * Returns the error reply. Redis and Valkey take NOMASTERLINK for "ask again later"; after any other error
   * they try SYNC at once, in a tight loop, and one that gets in that way never acknowledges an offset.
   */
  refuse(name: string): string {
    const { server, shard } = this.parts
    const command = `holdfast ${shard === null ? '' : 'cluster '}quorum-writes no`
    const remedy = `"${command}" lets it in`
    this.reason = `the replica ${name} ${FOREIGN}, and is refused while quorum writes are on; ${remedy}`
    this.refusedAtMs = this.parts.now()
    if (this.refusedAtMs - this.loggedAtMs >= LOGGED_EVERY_MS) {
      this.loggedAtMs = this.refusedAtMs
      server.logger.warning(`Quorum: ${this.reason}.`)
    }
    return `NOMASTERLINK ${this.reason}`
  }
}
