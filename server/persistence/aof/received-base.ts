/**
 * The payload of a full sync on its way to becoming the base of the append only file. It is written to a
 * temporary file while it is loaded, and the rewrite that follows the sync takes that file instead of walking
 * the data. Whenever it is dropped, that rewrite walks the data after all.
 *
 * The link to the primary waits while the disk is behind, and from the end of the payload until the rewrite
 * has its incremental file, which has to begin exactly there. It does not wait long: a replica with a bad
 * disk is still a copy in memory, and the primary's walk may feed others too.
 */
import { crc32 } from '../../../shared/bytes/crc32.ts'
import type { Server } from '../../engine/server.ts'
import type { DraftDisk, DraftFile } from '../disk.ts'
import { isOurDialect } from '../file-dialect.ts'
import type { WrittenImage } from '../image-file.ts'
import type { RdbLoader } from '../rdb-loader.ts'

/** The link waits while at least this many bytes wait for the disk. */
const WAITING_MAX = 16 * 1024 * 1024
/** The longest that it waits in a row; and how many times as long as it has read, in the long run. */
const PATIENCE_MS = 5000
const WAITS_PER_READ = 3
/** A longer time between two looks was a stall of this process, not of the disk. */
const LOOK_MAX_MS = 1000

export class ReceivedBase implements WrittenImage {
  readonly isWalking = false
  bytesWritten = 0
  sum = 0
  isClosing = false
  private readonly server: Server
  private readonly file: DraftFile
  /** The link may go on. */
  private readonly release: () => void
  /** The state of the data when the payload had become it. */
  private loadedAt: { readonly offset: number; readonly dirty: number } | null = null
  private over = false
  private patienceMs = PATIENCE_MS
  private lookedAt: number
  private wasHolding = false

  constructor(server: Server, disk: DraftDisk, temporary: string, release: () => void) {
    this.server = server
    this.file = disk.draft(temporary, release)
    this.release = release
    this.lookedAt = server.keyspace.state.steadyNow
  }

  /** Whether it may still become the base, and no rewrite has taken it. */
  private get isOffered(): boolean {
    return !this.over && !this.isClosing
  }

  /** Takes the next bytes of the payload, which are valid only during the call. */
  write(bytes: Uint8Array): void {
    if (this.over) return
    this.file.write(bytes, bytes.length)
    this.bytesWritten += bytes.length
    this.sum = crc32(bytes, this.sum)
  }

  /** The payload has replaced the data. */
  loaded(image: RdbLoader): void {
    const { dirty, replicationLog } = this.server
    if (image.skipped.count > 0 || image.ignored.size > 0) this.drop('not all of it was loaded')
    else if (!isOurDialect(this.server, image)) this.drop('it is in another dialect than our files')
    else if (image.aofOffset !== replicationLog.end) this.drop('it does not name its offset')
    else this.loadedAt = { offset: replicationLog.end, dirty }
  }

  /** Whether it is an image of the current data, which a rewrite may take. */
  isCurrent(): boolean {
    const { file, loadedAt, server } = this
    if (file.error !== null) this.drop(file.error)
    if (loadedAt === null) return false
    if (loadedAt.offset !== server.replicationLog.end || loadedAt.dirty < server.dirty)
      this.drop('the data has changed since')
    return this.isOffered
  }

  /** Whether the link must wait. It asks after each read, and a few times a second. */
  holdsLink(): boolean {
    if (!this.isOffered) return false
    const now = this.server.keyspace.state.steadyNow
    const elapsedMs = Math.min(now - this.lookedAt, LOOK_MAX_MS)
    const gainMs = this.wasHolding ? -elapsedMs : WAITS_PER_READ * elapsedMs
    this.lookedAt = now
    this.patienceMs = Math.min(PATIENCE_MS, this.patienceMs + gainMs)
    if (this.patienceMs <= 0) this.drop('the disk does not keep up')
    this.wasHolding = this.isCurrent() || (!this.over && this.file.waiting >= WAITING_MAX)
    return this.wasHolding
  }

  /** Makes the file durable under that name; it must be current. */
  keepAs(name: string, ended: (error: string | null) => void): this {
    this.isClosing = true
    this.file.commitAs(name, error => {
      if (this.over) return
      this.over = true
      ended(error)
    })
    this.release()
    return this
  }

  slice(): boolean {
    return false
  }

  /** Removes the file, unless a rewrite has taken it. `why` is for the log. */
  drop(why: string | null = null): void {
    if (!this.isOffered) return
    if (why !== null) this.server.logger.notice(`The full sync is not kept as the AOF base: ${why}`)
    this.stop()
  }

  stop(): void {
    if (this.over) return
    this.over = true
    this.file.abandon()
    this.release()
  }
}
