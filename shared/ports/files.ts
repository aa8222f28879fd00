/**
 * The file system, at the level of system calls, so that the order of writes, syncs and renames is decided by
 * code that can run on a simulated disk. Relative paths begin at the working directory.
 *
 * Calls that end in `Now` block until they are done, and throw a `FileError`. The others return at once and
 * call back later, never from within the call.
 */

/** `code` is the system's name, such as `ENOSPC`; the message its text, such as `No space left on device`. */
export class FileError extends Error {
  readonly code: string

  constructor(code: string, reason: string) {
    super(reason)
    this.code = code
  }
}

export type Done = (error: FileError | null) => void
/** `value` has a meaning only without an error. */
export type Result<T> = (error: FileError | null, value: T) => void

export interface FileInfo {
  /** Whether it is a regular file. */
  readonly isFile: boolean
  readonly size: number
  /** Time of the last write, ms since 1970. */
  readonly modifiedMs: number
  /** Number of its names; 0 for an open file that was removed. */
  readonly links: number
}

/**
 * Those that create fail if the name exists. The two that append write at the end, wherever that is after a
 * truncation, and do not wait for the reader of a pipe. `overwrite` creates a missing file, and each write
 * begins at the first byte.
 */
export type OpenMode = 'read' | 'append' | 'create' | 'create-append' | 'create-read' | 'overwrite'

/** Of a new file, less the umask: the owner's and group's of the file `like`, else `bits`, else 0640. */
export interface Permissions {
  readonly like?: string
  readonly bits?: number | undefined
}

/** `data` leaves out what is not needed to read the bytes back (fdatasync). */
export type SyncScope = 'data' | 'all'

export interface OpenFile {
  /** For other threads. */
  readonly fd: number
  infoNow(): FileInfo
  /** Fills `bytes` from `position`, or after the last read; returns how many were read, 0 at the end. */
  readNow(bytes: Uint8Array, position?: number): number
  /** Writes `bytes[start, end)`, or only its beginning; returns how many were written. */
  writeNow(bytes: Uint8Array, start: number, end: number): number
  syncNow(scope: SyncScope): void
  truncateNow(length: number): void
  /** Reserves disk space beyond the end; false if the system cannot do that. Throws if there is none. */
  reserveNow(bytes: number): boolean
  /** Removes what is synced from the system's cache; by default of the whole file. */
  dropCache(from?: number, length?: number): void
  closeNow(): void
  read(bytes: Uint8Array, position: number, done: Result<number>): void
  write(bytes: Uint8Array, start: number, end: number, done: Result<number>): void
  sync(scope: SyncScope, done: Done): void
  truncate(length: number, done: Done): void
  /** Closes the file when the calls under way have ended. */
  close(done?: Done): void
}

export interface Files {
  /** Whether any file or directory is being synced. A write to another file may have to wait for that. */
  isSyncing(): boolean
  /** The working directory. */
  directory(): string
  changeDirectoryNow(path: string): void
  /** The absolute path for a name; only the name if the working directory no longer exists. */
  resolve(name: string): string
  /** Follows links. */
  infoNow(path: string): FileInfo
  /** Whether the name is taken, be it by a link that leads nowhere. */
  existsNow(path: string): boolean
  listNow(directory: string): string[]
  readNow(path: string): Uint8Array
  openNow(path: string, mode: OpenMode, permissions?: Permissions): OpenFile
  truncateNow(path: string, length: number): void
  /** Reads the bytes `[start, end)` and writes them back in place, so that the next sync covers them. */
  writeAgainNow(path: string, start: number, end: number): void
  /** Creates a directory with its parents; returns the first that was missing, or null. */
  makeDirectoryNow(path: string): string | null
  /** Makes the new, renamed and removed names in a directory durable. */
  syncDirectoryNow(path: string): void
  renameNow(from: string, to: string): void
  /** A missing file is no error. */
  removeNow(path: string): void
  /**
   * Locks a file of that absolute path, instead of the one locked before, until `unlock` or the end of the
   * process. `taken`: another process has it. `unsupported`: the file system has no locks. The
   * lock of the `cluster` is a second one, which `unlock` leaves alone.
   */
  lockNow(path: string, of?: 'cluster'): 'locked' | 'taken' | 'unsupported'
  unlock(): void
  open(path: string, mode: OpenMode, done: Result<OpenFile>, permissions?: Permissions): void
  makeDirectory(path: string, done: Result<string | null>): void
  syncDirectory(path: string, done: Done): void
  rename(from: string, to: string, done: Done): void
  remove(path: string, done: Done): void
  /** What this process may still write to the file system of that path. */
  freeBytes(path: string, done: Result<number>): void
  /** Closes all files and releases the lock; no callbacks follow. */
  close(): void
}
