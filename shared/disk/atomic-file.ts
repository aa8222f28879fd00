/**
 * The one way to replace a file. After a crash at any point the name has the old content or the new:
 *
 *   1. Whatever has the temporary name is removed, and the file is created anew. Opening it instead would
 *      write through a link that somebody has left there, or wait for the reader of a pipe.
 *   2. The bytes are written and synced. If the rename came first, a loss of power could leave an empty file.
 *   3. The file is renamed. As in Redis, a symbolic link of that name is replaced, not followed.
 *   4. The directory is synced. Before that, a loss of power may bring the old file back.
 *
 * `AtomicFile` blocks; `BackgroundFile` takes the same steps on the system's threads.
 */
import type { Files, OpenFile, Permissions } from '../ports/files.ts'
import { attempt, directoryOf, failureOf } from './attempt.ts'

/** A growing file is synced after this many bytes, as in Redis. */
export const SYNC_EVERY: number = 4 * 1024 * 1024

export interface Replacement {
  /** In the directory of `name`. */
  readonly temporary: string
  readonly name: string
  readonly permissions?: Permissions
  /** Whether the file is synced as it grows. */
  readonly syncsEarly?: boolean
}

export class AtomicFile {
  readonly waiting = 0
  /** The first error, or null; nothing is written after it. */
  error: string | null
  private readonly files: Files
  private readonly place: Replacement
  private file: OpenFile | null
  private unsynced: number

  constructor(files: Files, place: Replacement) {
    this.files = files
    this.place = place
    this.file = null
    this.unsynced = 0
    this.error = failureOf(() => {
      files.removeNow(place.temporary)
      this.file = files.openNow(place.temporary, 'create', place.permissions)
    })
  }

  write(chunk: Uint8Array, length: number): void {
    this.error ??= failureOf(() => {
      const file = this.file!
      for (let from = 0; from < length;) from += file.writeNow(chunk, from, length)
      this.unsynced += length
      if (!this.place.syncsEarly || this.unsynced < SYNC_EVERY) return
      this.unsynced = 0
      file.syncNow('data')
      // As in Redis 7.2: the cache would grow by the size of the file, which counts as a container's memory.
      file.dropCache()
    })
  }

  commit(done: (error: string | null) => void): void {
    this.syncNow()
    this.publish()
    done(this.error)
  }

  /** The first half of `commit`. */
  syncNow(): void {
    this.error ??= failureOf(() => this.file!.syncNow('all'))
  }

  /** The second half. */
  publish(): void {
    this.error ??= failureOf(() => {
      this.close()
      this.files.renameNow(this.place.temporary, this.place.name)
    })
    if (this.error !== null) this.abandon()
    this.error ??= failureOf(() => this.files.syncDirectoryNow(directoryOf(this.place.name)))
  }

  abandon(): void {
    attempt(() => this.close())
    // What cannot be removed is not our file.
    attempt(() => this.files.removeNow(this.place.temporary))
  }

  private close(): void {
    const { file } = this
    this.file = null
    file?.closeNow()
  }
}

/** Replaces a small file, by default with its permissions; returns null, or the system's reason. */
export function replaceFile(
  files: Files,
  temporary: string,
  name: string,
  bytes: Uint8Array,
  permissions: Permissions = { like: name },
): string | null {
  const file = new AtomicFile(files, { temporary, name, permissions })
  file.write(bytes, bytes.length)
  file.commit(() => {})
  return file.error
}
