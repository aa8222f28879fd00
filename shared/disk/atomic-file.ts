/** Writes a new file: it gets its name only when it is complete and durable. */
import type { Files, OpenFile } from '../ports/files.ts'
import { attempt, directoryOf, failureOf } from './attempt.ts'

/** A growing file is synced after this many bytes, as in Redis. */
export const SYNC_EVERY: number = 4 * 1024 * 1024

export class AtomicFile {
  readonly waiting = 0
  /** The first error, or null; nothing is written after it. */
  error: string | null
  private readonly files: Files
  private readonly temporary: string
  private readonly name: string
  private readonly syncsEarly: boolean
  private file: OpenFile | null
  private unsynced: number

  constructor(files: Files, temporary: string, name: string, syncsEarly = false) {
    this.files = files
    this.temporary = temporary
    this.name = name
    this.syncsEarly = syncsEarly
    this.file = null
    this.unsynced = 0
    this.error = failureOf(() => {
      files.removeNow(temporary)
      this.file = files.openNow(temporary, 'create')
    })
  }

  write(chunk: Uint8Array, length: number): void {
    this.error ??= failureOf(() => {
      const file = this.file!
      for (let from = 0; from < length; ) from += file.writeNow(chunk, from, length)
      this.unsynced += length
      if (!this.syncsEarly || this.unsynced < SYNC_EVERY) return
      this.unsynced = 0
      file.syncNow('data')
      // As in Redis 7.2: the cache would grow by the size of the file, which counts as a container's memory.
      file.dropCache()
    })
  }

  commit(done: (error: string | null) => void): void {
    this.error ??= failureOf(() => this.file!.syncNow('all'))
    this.rename()
    this.error ??= failureOf(() => this.files.syncDirectoryNow(directoryOf(this.name)))
    done(this.error)
  }

  /** The first step of a commit that does not block: the system's threads make the bytes durable. */
  sync(done: () => void): void {
    this.file!.sync('all', error => {
      this.error = error?.message ?? null
      done()
    })
  }

  /** The second step. The name is durable once the directory is synced. */
  rename(): void {
    this.error ??= failureOf(() => {
      this.close()
      this.files.renameNow(this.temporary, this.name)
    })
    if (this.error !== null) this.abandon()
  }

  abandon(): void {
    attempt(() => this.close())
    // What cannot be removed is not our file.
    attempt(() => this.files.removeNow(this.temporary))
  }

  private close(): void {
    const { file } = this
    this.file = null
    file?.closeNow()
  }
}

/** Replaces a small file; returns null, or the system's reason why that failed. */
export function replaceFile(files: Files, temporary: string, name: string, bytes: Uint8Array): string | null {
  const file = new AtomicFile(files, temporary, name)
  file.write(bytes, bytes.length)
  file.commit(() => {})
  return file.error
}
