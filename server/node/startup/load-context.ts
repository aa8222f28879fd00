/** What the steps of loading share, and how they give up. */
import type { Files } from '../../../shared/ports/files.ts'
import type { Cluster } from '../../cluster/cluster.ts'
import type { Deployment } from '../../deployment/deployment.ts'
import type { Gates } from '../../engine/admission/gates.ts'
import type { Engine } from '../../engine/engine.ts'
import type { Server } from '../../engine/server.ts'
import type { Persistence } from '../../persistence/persistence.ts'
import type { Quorum } from '../../quorum/quorum.ts'
import type { Replication } from '../../replication/replication.ts'
import type { Turns } from '../../scheduler/turns.ts'
import type { Threads } from '../ports.ts'

export interface LoadContext {
  readonly server: Server
  readonly engine: Engine
  readonly gates: Gates
  readonly persistence: Persistence
  readonly replication: Replication
  readonly quorum: Quorum
  readonly deployment: Deployment
  readonly cluster: Cluster | null
  readonly turns: Turns
  readonly files: Files
  readonly threads: Threads | null
}

/** What it takes to read files into the memory. */
export type ReadContext = Omit<LoadContext, 'quorum' | 'deployment' | 'cluster'>

/** The server cannot start. The details are already in the log, or in `reason`. */
export class Fatal extends Error {
  readonly reason: string | null

  constructor(reason: string | null) {
    super(reason ?? 'the file cannot be loaded')
    this.reason = reason
  }
}

/** The seconds since a time in wall-clock ms, for the log. */
export function secondsSince({ turns }: ReadContext, since: number): string {
  return ((turns.clock.wallMs() - since) / 1000).toFixed(3)
}
