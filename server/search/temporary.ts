/**
 * Indexes with TEMPORARY, which go with their documents once they have been idle for long enough. Only a
 * primary decides that, and logs the deletions. The idle time is neither stored nor replicated, and counts
 * only while clients could use the index here: so a start, a failover or a pause never shortens it.
 */
import type { Engine } from '../engine/engine.ts'
import type { Server } from '../engine/server.ts'
import { Catalog } from './catalog.ts'
import type { Index } from './index/index.ts'
import type { Indexes } from './indexes.ts'

/** Ticks are at most a second apart. After a longer gap, requests may be waiting to be read. */
const TICK_MS_MAX = 1000

export function isDue({ definition: { lifetime }, idleMs, isDropped }: Index): boolean {
  return lifetime !== null && idleMs > lifetime.ms && !isDropped
}

export function logExpiry({ logger }: Server, { name, definition }: Index): void {
  const seconds = definition.lifetime!.ms / 1000
  logger.notice(`The temporary index '${name}' was idle for ${seconds} s, and is deleted with its documents`)
}

export class Temporaries {
  private readonly engine: Engine
  private readonly indexes: Indexes
  private tickedAt = Number.POSITIVE_INFINITY

  constructor(engine: Engine, indexes: Indexes) {
    this.engine = engine
    this.indexes = indexes
  }

  /** Called at each tick while there is such an index. In a cluster, `cluster/expiry.ts` deletes. */
  cron(): void {
    const { server } = this.engine
    const { steadyNow, importing } = server.keyspace.state
    const elapsedMs = steadyNow - this.tickedAt
    this.tickedAt = steadyNow
    if (server.busy !== null || !(elapsedMs > 0)) return
    const counts = server.authority.may('write') && importing === null
    for (const index of this.indexes.temporary) {
      const hasBegun = index.definition.lifetime!.isFromCreation || index.dialects.size > 0
      if (!counts || !hasBegun || index.isBehind) index.idleMs = 0
      // A part of this tick's time may lie before the last use.
      else index.idleMs += index.idleMs === 0 ? 1 : Math.min(elapsedMs, TICK_MS_MAX)
      if (!server.inCluster && isDue(index)) this.expire(index)
    }
  }

  private expire(index: Index): void {
    const { propagation, server } = this.engine
    const catalog = new Catalog(server, this.indexes)
    const keys = catalog.keysToDelete(index.name, null)
    logExpiry(server, index)
    propagation.begin()
    catalog.drop(index.name)
    catalog.deleteKeys(null, keys)
    propagation.commit()
  }
}
