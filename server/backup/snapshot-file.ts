/**
 * The RDB file of a snapshot on its way to the store. It is written to the local disk first: a snapshot that
 * waited for the store would hold up saves and full syncs, and keep old values in memory.
 */

import { crc32 } from '../../shared/bytes/crc32.ts'
import { attempt } from '../../shared/disk/attempt.ts'
import type { Done, FileError, Files, OpenFile } from '../../shared/ports/files.ts'
import type { Summed } from '../engine/damage.ts'
import type { Server } from '../engine/server.ts'
import type { Disk } from '../persistence/disk.ts'
import { WRONG_SUM } from '../persistence/files/compare-file.ts'
import type { ImageFile } from '../persistence/image-file.ts'
import { beginRdbFile } from '../persistence/open-image.ts'
import { Rank, type SnapshotQueue, type Walker } from '../persistence/snapshot-queue.ts'
import type { Background } from '../scheduler/background.ts'
import type { Task } from '../scheduler/task.ts'
import type { Lane } from './lane.ts'
import { StoreError } from './store.ts'

/** The name has the port in it, because servers may share a directory. */
export function scratchName({ store }: Server, files: Files): string {
  return files.resolve(`temp-backup-${store.number('port') || store.number('tls-port')}`)
}

/** Runs at each start. A crash may have left a file as large as the data, and we may never archive again. */
export function removeScratchFiles(server: Server, files: Files): void {
  const name = scratchName(server, files)
  for (const ending of ['', '.part', '.spool']) attempt(() => files.removeNow(name + ending))
}

/**
 * Reports damage and its repair at once, since a scratch file is simply discarded. Returns the error to
 * throw.
 */
export function damagedScratch({ damage }: Server, path: string, what: string, next: string): StoreError {
  damage.found(path, what, next)
  damage.mended(path)
  return new StoreError(`${path} is damaged: ${what}`)
}

export class SnapshotFile implements Walker {
  readonly rank: number = Rank.routine
  giveWay: () => void = () => {}
  private readonly snapshots: SnapshotQueue
  private readonly server: Server
  private readonly disk: Disk
  private readonly files: Files
  readonly wake: () => void
  private image: ImageFile | null = null
  private file: OpenFile | null = null
  private written: Summed = { size: 0, sum: 0 }
  /** The size and checksum of what `read` has returned so far. */
  private taken: Summed = this.written

  constructor(server: Server, disk: Disk, files: Files, background: Background, snapshots: SnapshotQueue) {
    this.snapshots = snapshots
    this.server = server
    this.disk = disk
    this.files = files
    this.wake = background.add({ slice: us => this.image?.slice(us) ?? false })
  }

  /** Whether the file takes room on the disk. */
  get isInUse(): boolean {
    return this.image !== null || this.file !== null
  }

  /** Takes a place in the queue of snapshots. */
  mayBegin(): boolean {
    const { loading, shuttingDown } = this.server
    return !loading && !shuttingDown && this.snapshots.admits(this)
  }

  /** Continues the snapshot, which may have been waiting for `rdb-key-save-delay`. */
  tick(): void {
    if (this.image !== null) this.wake()
  }

  /**
   * Writes the data as it is now, and returns the size of the file; null if it had to give way.
   * @throws StoreError
   */
  *write(lane: Lane): Task<number | null> {
    const { disk, files, server, wake } = this
    const name = scratchName(server, files)
    this.discard()
    const failure = yield* lane.wait<string | null>(ended => {
      this.image = beginRdbFile(
        server,
        disk,
        { temporary: `${name}.part`, name },
        { place: null, wake, ended },
      )
      this.giveWay = () => {
        this.discard()
        ended(null)
      }
      this.snapshots.began(this, this.image)
      wake()
    })
    if (this.image === null) return null
    if (failure !== null) {
      this.image = null
      throw new StoreError(`Cannot write the snapshot ${name}: ${failure}`)
    }
    this.written = { size: this.image.bytesWritten, sum: this.image.sum }
    this.taken = { size: 0, sum: 0 }
    const error = yield* lane.wait<FileError | null>(done => this.open(name, done))
    this.image = null
    if (error !== null) throw new StoreError(`Cannot open the snapshot ${name}: ${error.message}`)
    return this.written.size
  }

  /**
   * Opens and unlinks the file, so that it disappears with the process. `discard` may be called meanwhile.
   */
  private open(name: string, done: Done): void {
    const { files, image } = this
    files.open(name, 'read', (error, file) => {
      if (error === null && this.image === image) this.file = file
      else if (error === null) file.close()
      files.remove(name, failure => done(error ?? failure))
    })
  }

  /**
   * The next part, in `buffer`. The last one is returned only if all of them are as they were written.
   * @throws StoreError
   */
  *read(lane: Lane, buffer: Uint8Array): Task<Uint8Array> {
    const { files, server, taken, written } = this
    const bytes = buffer.subarray(0, written.size - taken.size)
    let what = yield* lane.read(this.file!, taken.size, bytes, 'the snapshot')
    this.taken = { size: taken.size + bytes.length, sum: crc32(bytes, taken.sum) }
    if (this.taken.size === written.size && this.taken.sum !== written.sum) what ??= WRONG_SUM
    if (what === null) return bytes
    this.discard()
    throw damagedScratch(server, scratchName(server, files), what, 'The snapshot is taken again.')
  }

  discard(): void {
    this.image?.stop()
    this.file?.close()
    this.image = null
    this.file = null
  }
}
