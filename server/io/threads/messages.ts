/** The messages between the main thread and the worker thread. */

import type { Replacement } from '../../../shared/disk/atomic-file.ts'
import type { ArenaMap } from '../../memory/arena-map.ts'
import type { ImageOrder, WalkOrder } from '../../persistence/worker-image.ts'
import type { Shape } from '../../rdb/write/image.ts'

/** Words in shared memory that both threads can read at any time. */
export const Counter = {
  /** Number of records that the worker has found and written itself. */
  found: 0,
  /** Number of buffers of copies that it has written. */
  pieces: 1,
  /**
   * State of the batches of lent entries: twice their number, plus one when one of the threads has claimed
   * the last.
   */
  lent: 2,
  /** 1 while the worker waits for sockets: then the main thread does not wait for the worker. */
  held: 3,
  /** 1 once the worker is responsible for closing its descriptors. */
  adopted: 4,
} as const
export const COUNTERS = 5

/**
 * When more buffers of copies than this are under way (8 MiB), the main thread waits until one is written,
 * which takes 2 ms: that bounds the memory at any rate of writes.
 */
export const PIECES_MAX = 32

export type ToWorker =
  | JobOrder
  | ToJob
  | { kind: 'free'; memory: ArrayBuffer }
  /** Between jobs: the next snapshot will probably read the chunks at these addresses. */
  | { kind: 'prepare'; addresses: BigInt64Array; warmsUp: boolean }

/** Begins a job. A stream goes to the given sockets; without any, in pieces to the main thread. */
export type JobOrder = { order: ImageOrder; counters: Int32Array } & (
  | ({ kind: 'file'; syncs: SharedArrayBuffer } & Replacement)
  | { kind: 'stream'; sockets: readonly number[] }
)

export type ToJob =
  | ({ kind: 'walk'; addresses: BigInt64Array } & Omit<ArenaMap, 'chunks'> & Omit<WalkOrder, 'arena'>)
  | { kind: 'bytes'; bytes: Uint8Array<ArrayBuffer>; whole: number; db: number }
  /** Entries of a large collection; the bytes sent so far end in the middle of it. */
  | { kind: 'lent'; shape: Shape; refs: Int32Array; number: number }
  | { kind: 'copies'; memory: ArrayBuffer; used: number; count: number }
  /** The main thread has room for this many more bytes of pieces. */
  | { kind: 'resume'; bytes: number }
  /** Stop writing to this socket. */
  | { kind: 'leave'; socket: number }
  | { kind: 'finish' }
  | { kind: 'abandon' }

export type FromWorker =
  /** The first message of a thread. */
  | { kind: 'started' }
  | { kind: 'taken'; bytes: number }
  | { kind: 'written'; memory: ArrayBuffer }
  /** This many of the oldest unwritten buffers of copies wait for the end of the main thread's entry. */
  | { kind: 'parked'; pieces: number }
  | { kind: 'piece'; bytes: Uint8Array }
  /** All sockets have accepted this many more bytes. */
  | { kind: 'sent'; bytes: number }
  /** The worker has finished with the entries it was lent. */
  | { kind: 'returned' }
  | { kind: 'walked' }
  /** The last message of every job, also of an abandoned one. */
  | { kind: 'ended'; error: string | null; size: number; sum: number }

/** Claims the batch with this number, which only one thread can do; false when the other thread has it. */
export function claimBatch(counters: Int32Array, number: number): boolean {
  return Atomics.compareExchange(counters, Counter.lent, number, number + 1) === number
}
