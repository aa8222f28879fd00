/**
 * A server's way to its store. Compression, encryption, HTTP and the calls to a directory all run in a thread
 * of their own, which exists only while the server archives.
 *
 * A call to a directory blocks its thread, and nothing can abort it. One that takes too long is reported as
 * failed and left behind, and requests that wait for it get another thread.
 */
import type { Worker } from 'node:worker_threads'
import { startWorker } from '../../../shared/io/typescript-modules.ts'
import { StoreError, type StorePort } from '../../backup/store.ts'
import { withinLimit } from '../process/mapping-limit.ts'
import type { StoreOptions } from './object-store.ts'
import { Patience, type Watch } from './patience.ts'
import type { StoreAnswer, StoreRequest } from './store-thread.ts'

const IDLE_MS = 30_000
const YOUNG_HEAP_MIB = 2
/** A thread takes memory, so a request waits this long for a busy one. */
const QUEUE_MS = 500
const THREADS_MAX = 8
/** The retries for one file that hangs must not take all threads. */
const THREADS_PER_NAME_MAX = 3
const CALL_MS_MAX = 600_000

interface Job {
  readonly request: StoreRequest
  /** Null once it is called. */
  done: ((result: never) => void) | null
  watch?: Watch
}

interface Thread {
  readonly worker: Worker
  readonly jobs: Map<number, Job>
  readonly idle: NodeJS.Timeout
  isReady: boolean
}

function settle(job: Job, result: unknown): void {
  const { done } = job
  job.done = null
  done?.(result as never)
}

export class ThreadedStore {
  private readonly options: StoreOptions
  private readonly keys: readonly string[]
  private readonly isBlocking: boolean
  private readonly patience = new Patience(CALL_MS_MAX)
  private readonly threads = new Set<Thread>()
  private readonly queue: Job[] = []
  private readonly overdue = setTimeout(() => this.grow(), QUEUE_MS).unref()
  private lastId = 0

  constructor(options: StoreOptions, keys: readonly string[]) {
    this.options = options
    this.keys = keys
    this.isBlocking = !options.location.startsWith('s3://')
  }

  readonly port: StorePort = (verb, name, bytes, done) => {
    const jobs = [...this.threads].flatMap(thread => [...thread.jobs.values()])
    const hung = jobs.filter(job => job.done === null && job.request.name === name)
    if (hung.length >= THREADS_PER_NAME_MAX)
      return void setImmediate(done, this.failure('it does not answer'))
    this.queue.push({ request: { id: ++this.lastId, verb, name, bytes }, done })
    if (this.threads.size === 0) this.grow()
    this.dispatch()
  }

  private dispatch(): void {
    for (const thread of this.threads)
      while (this.queue.length > 0 && thread.isReady && !(this.isBlocking && thread.jobs.size > 0))
        this.run(thread, this.queue.shift()!)
    if (this.queue.length > 0) this.overdue.refresh()
  }

  private run(thread: Thread, job: Job): void {
    const { id, verb, name, bytes } = job.request
    thread.jobs.set(id, job)
    if (this.isBlocking)
      job.watch = this.patience.watch(verb, name, bytes?.length ?? 0, why => settle(job, this.failure(why)))
    // A small buffer is a part of Node's pool.
    const isOwn = bytes !== null && bytes.length > 0 && bytes.length === bytes.buffer.byteLength
    try {
      thread.worker.postMessage(job.request, isOwn ? [bytes.buffer as ArrayBuffer] : [])
    } catch (error) {
      this.end(thread, error as Error)
    }
  }

  private grow(): void {
    if (this.queue.length === 0 || this.threads.values().some(({ isReady }) => !isReady)) return
    try {
      if (this.threads.size < THREADS_MAX) this.threads.add(this.start())
      else this.fail(this.queue.splice(0), 'it does not answer')
    } catch (error) {
      this.fail(this.queue.splice(0), `its thread does not start: ${(error as Error).message}`)
    }
  }

  private start(): Thread {
    const options = withinLimit({
      workerData: { options: this.options, keys: this.keys },
      resourceLimits: { maxYoungGenerationSizeMb: YOUNG_HEAP_MIB },
    })
    const worker = startWorker(new URL('./store-thread.ts', import.meta.url), options)
    const idle = setTimeout(
      () => thread.isReady && thread.jobs.size === 0 && this.end(thread),
      IDLE_MS,
    ).unref()
    const thread: Thread = { worker, jobs: new Map(), idle, isReady: false }
    worker.on('message', (answer: StoreAnswer | 'ready') => {
      idle.refresh()
      if (answer === 'ready') thread.isReady = true
      else this.finish(thread, answer)
      this.dispatch()
    })
    worker.on('error', (error: Error) => this.end(thread, error))
    worker.unref()
    return thread
  }

  private finish({ jobs }: Thread, answer: StoreAnswer): void {
    const job = jobs.get(answer.id)!
    jobs.delete(answer.id)
    job.watch?.end('answered')
    settle(job, 'result' in answer ? answer.result : new StoreError(answer.failure, answer.isUnreadable))
  }

  private end(thread: Thread, error?: Error): void {
    this.threads.delete(thread)
    void thread.worker.terminate()
    if (error)
      this.fail([...thread.jobs.values(), ...this.queue.splice(0)], `its thread has failed: ${error.message}`)
  }

  private fail(jobs: readonly Job[], why: string): void {
    for (const job of jobs) {
      job.watch?.end('failed')
      setImmediate(settle, job, this.failure(why))
    }
  }

  private failure(why: string): StoreError {
    return new StoreError(`Cannot use ${this.options.location}: ${why}`)
  }
}
