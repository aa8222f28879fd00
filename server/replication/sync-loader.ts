/**
 * Loads the payload of a full sync. The new data is built next to the old, which remains available as stale
 * data until the new is complete and its checksum right: so an empty or dying primary, a damaged payload or a
 * lost link destroys nothing. That needs memory for both. `repl-diskless-load` says when the old data is
 * removed from the memory earlier (`former-data.ts`):
 *
 *   disabled, on-empty-db   when both together exceed maxmemory; without files, only if memory is short
 *   flush-before-load       when the payload begins
 *   swapdb                  never
 */

import type { Server } from '../engine/server.ts'
import { CHANGED_FIELD } from '../engine/since-promotion.ts'
import type { Database } from '../keyspace/database.ts'
import { SESSIONS_FIELD } from '../log/session-table.ts'
import { reportStream } from '../persistence/load-report.ts'
import { RdbLoader } from '../persistence/rdb-loader.ts'
import { dropDatabases, freshDatabases, replaceData } from '../persistence/replace-data.ts'
import { RdbError } from '../rdb/rdb-error.ts'

export class SyncLoader {
  readonly image: RdbLoader
  /** The old data had to be removed and may not be yet, so the load must be aborted. */
  isPutOff = false
  private readonly server: Server
  /** The value of repl-diskless-load. */
  private readonly mode: string
  /** See `FormerData.release`. */
  private readonly release: () => boolean
  private readonly fresh: Database[]

  constructor(server: Server, release: () => boolean) {
    this.server = server
    this.mode = server.store.text('repl-diskless-load')
    this.release = release
    this.fresh = freshDatabases(server)
    const onHeader = (): void => {
      if (this.mode === 'flush-before-load' || this.mode === 'flushdb') this.flush()
    }
    this.image = new RdbLoader(server, this.fresh, { dropExpired: false, onHeader })
  }

  /** Whether the payload is complete. */
  get done(): boolean {
    return this.image.done
  }

  get keys(): number {
    return this.image.keys
  }

  /** Database of the stream that follows the payload. */
  get streamDb(): number {
    return this.image.streamDb
  }

  /**
   * Takes bytes of the payload; returns how many, fewer than given when it ends among them.
   * @throws RdbError
   */
  push(chunk: Uint8Array, off: number, len: number): number {
    const { arena } = this.server.keyspace
    const before = arena.used
    try {
      const taken = this.image.push(chunk, off, len)
      if (arena.used > before && !this.done) this.makeRoom()
      return taken
    } catch (error) {
      if (error instanceof RdbError) reportStream(this.server.logger, error)
      throw error
    }
  }

  /** Replaces the old data by the new. */
  commit(): void {
    const { server } = this
    const { skipped } = this.image
    this.image.takeLibraries()
    server.skippedKeys = skipped.count
    if (skipped.count > 0) {
      server.logger.warning(
        'This replica lacks the skipped keys. If it is promoted, servers that sync from it lose them too.',
      )
    }
    replaceData(server, this.fresh)
    server.metadata.replace(this.image.metadata)
    server.sessionTable.replace(this.image.auxiliary.get(SESSIONS_FIELD), true)
    server.sincePromotion.replace(this.image.auxiliary.get(CHANGED_FIELD))
  }

  /** Abandons the load and frees what was built. */
  abort(): void {
    this.image.discard()
    dropDatabases(this.server, this.fresh)
  }

  /** Above maxmemory, or near the end of the arena: frees what was removed before, and then the old data. */
  private makeRoom(): void {
    if (this.mode === 'swapdb' || this.fits()) return
    const { keyspace, logger } = this.server
    // At once and completely: slices would not keep pace with the payload, and only empty pages can take
    // values of other sizes.
    while (keyspace.reclaim());
    if (this.fits() || keyspace.keys() === 0 || !this.flush()) return
    logger.warning(
      'MASTER <-> REPLICA sync: The old and the new data together exceed the room for data, so the old ' +
        'data is removed from the memory now. repl-diskless-load swapdb would keep it there.',
    )
    while (keyspace.reclaim());
  }

  private fits(): boolean {
    const { maxmemoryBytes } = this.server.settings
    const { arena } = this.server.keyspace
    // A piece of the payload can become much larger when it is unpacked.
    if (arena.crowded && !arena.fits(1, 0, arena.reserve)) return false
    return maxmemoryBytes === 0 || this.server.usedMemory() <= maxmemoryBytes || this.mayExceedLimit()
  }

  /** Without files, the memory has the only copy. Half stays free for other replicas that do the same. */
  private mayExceedLimit(): boolean {
    const { server } = this
    if (server.store.bool('appendonly') || server.settings.savePoints.length > 0) return false
    const memory = server.parts.world.process().resources?.memory
    // The measurement may be older than the sync.
    return memory !== undefined && memory.used + server.usedMemory() <= memory.limit / 2
  }

  private flush(): boolean {
    const { keyspace } = this.server
    this.isPutOff ||= !this.release()
    if (!this.isPutOff) keyspace.state.events.asOneFlush(() => keyspace.flushAll())
    return !this.isPutOff
  }
}
