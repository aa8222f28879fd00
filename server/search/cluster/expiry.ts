/**
 * Temporary indexes in a cluster. A write reaches only one shard, so an index expires only if it is idle on
 * all of them. The owner of the first slot asks the others, and then does what FT.DROPINDEX DD does.
 */
import { logTogether } from '../../catalog/logging.ts'
import type { Index } from '../index/index.ts'
import { isDue, logExpiry } from '../temporary.ts'
import type { Changes, Surroundings } from './changes.ts'

/** So many indexes are asked about at a time. */
const ASKED_MAX = 8
/** The wait after a shard has not answered. */
const RETRY_MS = 1000

export class Expiry {
  private readonly around: Surroundings
  private readonly changes: Changes
  private readonly asked = new Set<Index>()
  private retryAt = 0

  constructor(around: Surroundings, changes: Changes) {
    this.around = around
    this.changes = changes
  }

  /** IDLE. A shard that could not delete its documents now says 0. */
  idleMsOf(name: string): number {
    const index = this.around.search.indexes.temporary.find(each => each.name === name)
    return index !== undefined && this.mayDelete ? Math.floor(index.idleMs) : 0
  }

  cron(): void {
    const { local, map, search } = this.around
    const due = search.indexes.temporary.filter(isDue)
    if (due.length === 0 || local.now() < this.retryAt || !this.mayDelete) return
    if (map.topology.ranges()[0]?.owner !== map.topology.myself) return
    for (const index of due) if (this.asked.size < ASKED_MAX && !this.asked.has(index)) this.ask(index)
  }

  private get mayDelete(): boolean {
    const { local, map } = this.around
    return local.server.authority.may('write') && local.server.busy === null && !map.isMoving
  }

  private ask(index: Index): void {
    const { local, map, peers } = this.around
    const left = new Set(map.owners().keys())
    left.delete(map.topology.myself)
    if (left.size === 0) return this.expire(index)
    this.asked.add(index)
    let hasFailed = false
    for (const node of [...left]) {
      peers.ask<number>(node, 'IDLE', index.name, answer => {
        if ('error' in answer) hasFailed = true
        else index.idleMs = Math.min(index.idleMs, answer.value)
        if (!left.delete(node) || left.size > 0) return
        this.asked.delete(index)
        if (hasFailed) this.retryAt = local.now() + RETRY_MS
        else if (isDue(index) && this.mayDelete) this.expire(index)
      })
    }
  }

  /** A purge is a use, so after a failure the index has its whole time again. */
  private expire(index: Index): void {
    const { local } = this.around
    const purge = { index: index.name, keys: null }
    logExpiry(local.server, index)
    logTogether(local, () => this.changes.purge(null, purge))
    this.asked.add(index)
    this.changes.finishDrop(purge, failure => {
      this.asked.delete(index)
      if (failure === null) return
      local.server.logger.warning(`The temporary index '${index.name}' has expired only in part: ${failure}`)
    })
  }
}
