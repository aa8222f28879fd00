/**
 * What a server has left to do when it has loaded data, from its files or in a full sync. A new index or a
 * new append only file is no condition at other times: the same command starts it on all servers at once.
 */
import type { Finding } from '../../shared/health/verdict.ts'
import { size } from '../../shared/health/words.ts'
import type { Server } from '../engine/server.ts'
import type { Persistence } from '../persistence/persistence.ts'
import type { Quorum } from '../quorum/quorum.ts'
import type { Replication } from '../replication/replication.ts'
import type { Search } from '../search/search.ts'

export interface RecoveryParts {
  readonly server: Server
  readonly replication: Replication
  readonly persistence: Persistence
  readonly quorum: Quorum
  readonly search: Search
}

export class Recovery {
  isOver = false
  private readonly parts: RecoveryParts

  constructor(parts: RecoveryParts) {
    this.parts = parts
    parts.server.replicationLog.onReset.push(() => {
      this.isOver = false
    })
  }

  review(): void {
    const { replication, server } = this.parts
    if (this.isOver || server.loading) return
    if (replication.isReplica() && (!replication.linkUp() || this.hasLostWrites)) return
    this.isOver = this.findings().next().done === true
  }

  get hasLostWrites(): boolean {
    return this.parts.quorum.core.follower.hasLost
  }

  *findings(): Generator<Finding, void> {
    const { persistence, replication, search, server } = this.parts
    if (server.loading) return
    const { isBehind, missingBytes } = replication.wiring.catchUp
    if (replication.isReplica() && replication.linkUp() && isBehind) {
      const lag = missingBytes > 0 ? `at least ${size(missingBytes)}` : 'still'
      yield { code: 'catching-up', detail: `it is ${lag} behind its primary` }
    }
    if (this.isOver) return
    if (persistence.aof.enabled && persistence.aof.progress === null)
      yield { code: 'aof-incomplete', detail: 'its append only file has no base yet' }
    const building = search.list().filter(index => index.isBuilding)
    if (building.length > 0) {
      const done = building.reduce((sum, { progress }) => sum + progress, 0) / building.length
      yield { code: 'indexing', detail: `its search indexes are ${Math.floor(100 * done)} % built` }
    }
  }
}
