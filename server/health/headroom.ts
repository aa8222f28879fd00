/** What this server is running out of, while it still serves. */

import type { Finding } from '../../shared/health/checkup.ts'
import { CLIENTS_SHARE } from '../../shared/health/resource-conditions.ts'
import { isSameDisk, Shortages } from '../../shared/health/shortages.ts'
import { percent, size } from '../../shared/health/words.ts'
import type { ClientLimit } from '../../shared/net/client-limit.ts'
import type { ProcessInfo, Resources } from '../../shared/ports/process.ts'
import { evictionPolicy } from '../engine/import-mode.ts'
import type { Server } from '../engine/server.ts'
import { shownExpiring } from '../keyspace/table/slot-table.ts'
import type { RecoveryParts } from './recovery.ts'

type Findings = Generator<Finding, void>
type Parts = RecoveryParts & { readonly limit: ClientLimit }

const MEMORY_SHARE = 0.9
/** A few locks with an expiry among lasting keys do not make a cache. */
const EVICTABLE_SHARE = 0.01
const DISK_RESERVE = 2 ** 30
/** Backups stop at half of this. */
const BACKUP_RESERVE = 2 ** 31
const QUORUM_SLOW_MS = 50
/** Waits are judged by the median of so many seconds with writes, so that one stall does not count. */
const WAIT_SAMPLES = 5
const WAITS_KEPT_MS = 30_000

/** The share of the keys that the policy may evict. */
export function evictableShare(server: Server): number {
  const policy = evictionPolicy(server)
  if (policy === 'noeviction') return 0
  let [all, evictable] = [0, 0]
  for (const db of server.keyspace.databases) {
    all += db.table.shown
    evictable += policy.startsWith('volatile-') ? shownExpiring(db) : db.table.shown
  }
  return evictable / Math.max(1, all)
}

export class Headroom {
  private readonly parts: Parts
  private readonly shortages = new Shortages()
  /** The mean wait for a majority in the last seconds that had any, ms. */
  private readonly means: number[] = []
  private counted = { at: 0, waits: 0, waitedMs: 0 }

  constructor(parts: Parts) {
    this.parts = parts
  }

  tick(): void {
    const { counted, means } = this
    const { confirmation, keyspace } = this.parts.server
    const { waits, waitedMs } = confirmation.commit
    const at = keyspace.state.steadyNow
    if (at - counted.at > WAITS_KEPT_MS) means.length = 0
    if (at - counted.at < 1000 || waits === counted.waits) return
    if (waits > counted.waits) means.push((waitedMs - counted.waitedMs) / (waits - counted.waits))
    if (means.length > WAIT_SAMPLES) means.shift()
    this.counted = { at, waits, waitedMs }
  }

  *findings(process: ProcessInfo): Findings {
    const { resources } = process
    yield* this.ofLimits()
    yield* this.ofWaits()
    const slow = this.parts.replication.wiring.engine.backpressure.slowClients.report()
    if (slow !== '') yield { code: 'slow-clients', detail: slow }
    if (resources === undefined) return
    yield* this.ofDisks(resources)
    yield* this.shortages.ofProcessor(resources.cpu)
    const { limit } = resources.memory
    const share = (resources.memory.used || process.rss) / limit
    if (this.shortages.isNear('machine-memory-low', share, MEMORY_SHARE))
      yield { code: 'machine-memory-low', detail: `${percent(share)} of ${size(limit)} are in use` }
  }

  /** A limit that is reached is another condition. */
  private *ofLimits(): Findings {
    const { limit, replication, server } = this.parts
    const { maxclients } = server.settings
    if (this.shortages.isNear('clients-near-limit', limit.taken / maxclients, CLIENTS_SHARE) && !limit.isFull)
      yield { code: 'clients-near-limit', detail: `${limit.taken} of ${maxclients} (maxclients) are in use` }
    const most = replication.isReplica() ? 0 : server.memoryLimit()
    const share = most === 0 ? 0 : server.countedMemory() / most
    const isNear = this.shortages.isNear('memory-low', share, MEMORY_SHARE)
    if (isNear && share <= 1 && evictableShare(server) < EVICTABLE_SHARE) {
      const policy = evictionPolicy(server)
      const why = policy === 'noeviction' ? 'the policy is noeviction' : `${policy} finds little to evict`
      yield { code: 'memory-low', detail: `${percent(share)} of ${size(most)} are in use and ${why}` }
    }
  }

  private *ofWaits(): Findings {
    const { quorum, server } = this.parts
    const isKnown = quorum.enforced && server.authority.leads && this.means.length === WAIT_SAMPLES
    const ms = isKnown ? this.means.toSorted((a, b) => a - b)[WAIT_SAMPLES >> 1]! : 0
    if (this.shortages.holds('quorum-slow', ms > QUORUM_SLOW_MS, ms > QUORUM_SLOW_MS / 2))
      yield { code: 'quorum-slow', detail: `a write waits ${Math.round(ms)} ms` }
  }

  private *ofDisks({ backupDisk, disk }: Resources): Findings {
    const { persistence, quorum, server } = this.parts
    const { aof, saver } = persistence
    // The present file is no bound: a short command may have made a large value.
    const snapshot = server.keyspace.arena.used
    const persists = aof.enabled || server.settings.savePoints.length > 0
    if (persists || quorum.state !== 'off') {
      const need = { reserve: DISK_RESERVE, snapshot: persists ? snapshot : 0 }
      yield* this.shortages.ofDisk('disk-low', disk, need, aof.inRewrite || saver.running)
    }
    // Where both are one disk, its own condition comes before the backups stop.
    if (!isSameDisk(backupDisk, disk))
      yield* this.shortages.ofDisk('backup-disk-low', backupDisk, { reserve: BACKUP_RESERVE, snapshot })
  }
}
