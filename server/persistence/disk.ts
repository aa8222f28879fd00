/**
 * What persistence needs from the disk; implemented in files/. Names are relative to the working
 * directory (`dir`). Errors are the system's texts, such as `No space left on device`.
 */
import type { ImageWorker } from './image-worker.ts'
import type { ImageOrder } from './worker-image.ts'

/**
 * A file that is being written. It gets its name only when it is complete and durable; until then it has a
 * temporary one.
 */
export interface NewFile {
  /** Bytes accepted but not yet passed to the system. */
  readonly waiting: number
  /** The first error, or null; nothing is written after it. */
  readonly error: string | null
  /** Accepts `chunk[0, length)`, which is valid only during the call. */
  write(chunk: Uint8Array, length: number): void
  /**
   * Called after the last write: makes the file durable and gives it its name; calls `done` with the error,
   * or null.
   */
  commit(done: (error: string | null) => void): void
  /** After the last write: begins the sync of `commit`, which then takes less time. */
  syncAhead?(): void
  /** Abandons and removes the file. */
  abandon(): void
}

/**
 * A file that a worker writes, including the image's end; `write` takes what the main thread encodes itself.
 */
export interface WorkerFile extends NewFile, ImageWorker {}

/** A `NewFile` whose name is chosen at its end. */
export interface DraftFile extends Omit<NewFile, 'commit'> {
  /** `commit`; not after an error. */
  commitAs(name: string, done: (error: string | null) => void): void
}

export interface DraftDisk {
  /** See `Disk.create`. */
  draft(temporary: string, onRoom: () => void): DraftFile
}

export interface Disk {
  /**
   * Begins a file without ever waiting for the disk. `onRoom` is called, in a turn, when most of the waiting
   * bytes are written, or after an error.
   */
  create(temporary: string, name: string, onRoom: () => void): NewFile
  /** `create` by a worker, which writes the image's end itself; null when no second thread is available. */
  createByWorker?(temporary: string, name: string, onRoom: () => void, order: ImageOrder): WorkerFile | null
  /** `create`, but every call returns only when its work is done; no client is served meanwhile. */
  createNow(temporary: string, name: string): NewFile
  /** Reads a whole file without serving clients; returns null, or why it cannot be read. */
  readNow(name: string, take: (bytes: Uint8Array, length: number) => void): string | null
}
