/**
 * Starts and keeps the worker thread (`worker-thread.ts`), which makes snapshots and returns memory to the
 * system. The thread costs 10 to 20 MB. Its start and the compilation of its code take 0.2 s of processor
 * time, which clients notice on a small machine. So it stays once it has started: when the server holds so
 * much memory that this hardly matters, or else when it is first needed.
 *
 * A snapshot has a thread to itself, because it may wait long for its disk. Other work starts other threads
 * meanwhile, and only one stays.
 */

import { availableParallelism } from 'node:os'
import type { Worker } from 'node:worker_threads'
import { SyncCount } from '../../../shared/io/disk/sync-count.ts'
import { loadLibc } from '../../../shared/io/libc.ts'
import { startWorker } from '../../../shared/io/typescript-modules.ts'
import { CHUNK_BYTES } from '../../memory/chunk.ts'
import type { ChunkPool } from '../../memory/chunk-pool.ts'
import { granuleBytes } from '../../memory/reference.ts'
import { withinLimit } from '../process/mapping-limit.ts'
import { releaseHelpers } from './affinity.ts'
import type { FromWorker, ToWorker } from './messages.ts'
import { addressesOf } from './shared-memory.ts'

/** From this many chunks of 33 MiB on, the thread is worth its memory. */
const CHUNKS_MIN = 8
/** An arena that keeps its size for this long is no longer being filled. */
const STEADY_MS = 1000
/** After a thread has failed, the main thread does its work for this long. */
const RETRY_MS = 60_000
const OPTIONS = { name: 'worker', env: {}, resourceLimits: { maxYoungGenerationSizeMb: 2 } }

/** The main thread's side of a job. */
export interface WorkerUser {
  /** Bytes of copied records that the thread has not written yet. */
  readonly copiedBytes: number
  hear(message: FromWorker): void
  /** The thread has ended before it was released; `error` is what it threw, if anything. */
  lost(error: Error | null): void
}

class Workers {
  /** Of the data's disk, by the main thread and the workers. */
  readonly syncs = new SyncCount()
  /** False when there are too few descriptors for a thread that has no snapshot to make. */
  keepsOne = true
  /** The directive `warm-up`. */
  warmsUp = true
  /** Reports a failed thread. */
  warn: (text: string) => void = () => {}
  /** Both by `performance.now`. */
  private retryAt = 0
  private preparesAt = 0
  /** Size of the arena at the last tick. */
  private chunks = 0
  private readonly users = new Map<Worker, WorkerUser>()
  private idle: Worker | null = null

  private get able(): boolean {
    return performance.now() >= this.retryAt
  }

  /** Whether a second thread can be started and would shorten a save or a load. */
  get areUseful(): boolean {
    return this.able && availableParallelism() > 1
  }

  /** `WorkerUser.copiedBytes` of all jobs. */
  get copiedBytes(): number {
    let bytes = 0
    for (const user of this.users.values()) bytes += user.copiedBytes
    return bytes
  }

  /**
   * Called at each tick. Starts the thread for a large arena, and lets it prepare for a snapshot whenever the
   * arena has changed its size and then kept it for a while.
   */
  watch(pool: ChunkPool): void {
    const chunks = pool.size()
    if (chunks !== this.chunks) this.preparesAt = performance.now() + STEADY_MS
    this.chunks = chunks
    if (chunks < CHUNKS_MIN || this.users.size > 0) return
    const thread = this.idleThread()
    if (thread === null || performance.now() < this.preparesAt) return
    this.preparesAt = Number.POSITIVE_INFINITY
    if (!this.areUseful) return
    loadLibc()
    const addresses = addressesOf(pool.inUse())
    thread.postMessage({ kind: 'prepare', addresses, warmsUp: this.warmsUp } satisfies ToWorker)
  }

  /**
   * Frees unused memory; the buffer is detached at once. Unmapping 33 MiB takes 2 to 3 ms, passing it to the
   * thread 0.02 ms. A single chunk does not start the first thread: that takes longer, and 20 MB.
   */
  readonly free = (memory: ArrayBuffer): void => {
    const starts = memory.byteLength > CHUNK_BYTES || this.users.size > 0
    const thread = starts ? this.idleThread() : this.idle
    if (thread === null) memory.transfer(0)
    else thread.postMessage({ kind: 'free', memory } satisfies ToWorker, [memory])
  }

  /**
   * Returns a thread whose messages go to `user` until `release`.
   * @throws when no thread can be started
   */
  acquire(user: WorkerUser): Worker {
    const thread = this.idle ?? this.start()
    this.idle = null
    this.users.set(thread, user)
    return thread
  }

  /** Takes back a thread that has ended its job. */
  release(thread: Worker): void {
    this.users.delete(thread)
    // Of two threads, this one has the compiled code.
    void this.idle?.terminate()
    if (this.keepsOne) this.idle = thread
    else void thread.terminate()
  }

  /** Starts one if necessary; null when none may be started. */
  private idleThread(): Worker | null {
    try {
      if (this.able && this.keepsOne) this.idle ??= this.start()
    } catch {
      // The system has no thread to spare at the moment.
    }
    return this.idle
  }

  private start(): Worker {
    const options = withinLimit({ ...OPTIONS, workerData: granuleBytes() })
    const thread = startWorker(new URL('./worker-thread.ts', import.meta.url), options)
    let started = false
    let failure: Error | null = null
    thread.on('message', (message: FromWorker) => {
      if (message.kind === 'started') started = true
      else this.users.get(thread)?.hear(message)
    })
    thread.on('error', (error: Error) => {
      failure = error
    })
    thread.on('exit', () => {
      if (this.idle !== thread && !this.users.has(thread)) return
      if (!started || failure !== null) {
        this.retryAt = performance.now() + RETRY_MS
        const reason = failure?.message ?? 'it did not start'
        this.warn(`The worker thread failed (${reason}); no other will start for ${RETRY_MS / 1000} seconds`)
      }
      if (this.idle === thread) this.idle = null
      const user = this.users.get(thread)
      this.users.delete(thread)
      if (user === undefined) return
      releaseHelpers()
      user.lost(failure)
    })
    thread.unref()
    return thread
  }
}

/** The threads of this process. */
export const workers: Workers = new Workers()
