/** The worker that makes the image of a snapshot, as the main thread sees it; implemented in server/io/. */
import type { Transport } from '../../shared/ports/transport.ts'
import type { SnapshotWorker } from '../keyspace/snapshot/snapshot-worker.ts'

export interface ImageWorker extends SnapshotWorker {
  /** Whether it has done anything yet. */
  readonly started: boolean
  /** Whether it is visiting buckets: until that ends, the main thread has nothing to walk. */
  readonly walking: boolean
  /** Size of the whole image in bytes, once it is complete. */
  readonly size: number
  /** Its CRC32, if it is a file. */
  readonly sum: number
}

/** The image for the sockets of replicas, written by the worker itself or, in pieces, by the main thread. */
export interface WorkerStream extends ImageWorker {
  /** Bytes accepted that the worker has not seen yet. */
  readonly waiting: number
  /** Accepts what the main thread encodes itself; valid only during the call. */
  write(chunk: Uint8Array, length: number): void
  /** Allows further pieces: without this call the worker pauses after some. */
  resume(): void
  /** A replica has disconnected. */
  leave(transport: Transport): void
  /** Everything was passed on: the worker must write the end. */
  finish(): void
  /** Abandons the image; no callbacks follow. */
  abandon(): void
}

export interface StreamEvents {
  /** The next piece of the image, which the receiver owns. */
  piece(bytes: Uint8Array): void
  /** This many more bytes were sent to every replica, without `piece`. */
  sent(bytes: number): void
  /** There is room for `write` again, or the worker has visited all buckets. */
  room(): void
  /** The whole image was sent, or failed with this error. */
  ended(error: string | null): void
}
