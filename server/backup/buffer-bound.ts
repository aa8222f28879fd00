/**
 * Keeps the held log within `backup-buffer-size`, in three steps.
 * - An archiver drops what it has uploaded, and holds only because no mark has announced that yet. On a
 *   replica that lags, that can be much.
 * - Log that continues a stored or running snapshot moves to the spool on disk.
 * - If that does not help, the log is given up. Unless another server holds it, the backups then have a gap.
 */
import type { Server } from '../engine/server.ts'
import type { Turns } from '../scheduler/turns.ts'
import type { Archiver } from './archiver.ts'
import type { HeldLog } from './held-log.ts'
import { bufferBytes } from './reach.ts'
import { MEMORY_SHARE } from './spool.ts'

/** A server that does not archive keeps this share of the buffer when that is exceeded. */
const KEPT_SHARE = 0.75
/** A burst, such as one large value, may exceed the buffer until it has not shrunk for this long. */
const BURST_MS = 2000

export class BufferBound {
  private readonly server: Server
  private readonly held: HeldLog
  private readonly turns: Turns
  /** While the buffer is exceeded: the smallest size of the held log since then, and its time. */
  private burst: { readonly bytes: number; readonly at: number } | null = null

  constructor(server: Server, held: HeldLog, turns: Turns) {
    this.server = server
    this.held = held
    this.turns = turns
  }

  /**
   * Returns false if the log must be given up.
   * @param archived the offset from which this server could go on archiving
   */
  keep(archiver: Archiver | null, archived: number | null): boolean {
    const { held } = this
    const { logger, replicationLog, store } = this.server
    const bytesMax = bufferBytes(store)
    const now = this.turns.nowMs()
    const isNeeded = archiver ? archiver.progress !== null || archiver.isSnapshotting : archived !== null
    const isCrowded = (): boolean => held.bytes > MEMORY_SHARE * bytesMax
    if (isCrowded() && archiver !== null) held.releaseUntil(archiver.uploaded)
    if (isCrowded() && isNeeded) held.spool.spill(isCrowded)
    if (held.bytes <= bytesMax) this.burst = null
    else if (held.bytes < (this.burst?.bytes ?? Infinity)) this.burst = { bytes: held.bytes, at: now }
    const { isWriting, problem } = held.spool
    if (this.burst === null || (isWriting && problem === '' && now - this.burst.at < BURST_MS)) return true
    this.burst = null
    const why = problem || 'The spool does not keep up'
    if (isNeeded) logger.warning(`Backup: more than backup-buffer-size waits here, and is given up. ${why}.`)
    if (archiver === null)
      held.releaseUntil(held.markAfter(replicationLog.end - KEPT_SHARE * bytesMax)?.offset ?? -1)
    return held.bytes <= bytesMax
  }
}
