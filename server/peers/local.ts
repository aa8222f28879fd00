/** This server, as the parts that talk to other servers need it. */
import type { Server } from '../engine/server.ts'
import type { Replication } from '../replication/replication.ts'

export interface Local {
  readonly server: Server
  readonly replication: Replication
  /** Monotonic ms. */
  now(): number
  /** Runs `work` in a turn in `ms`, or after the script that is suspended then. */
  after(ms: number, work: () => void): void
}
