/**
 * A server's way to its store. Compression, encryption, HTTP and the calls to a directory all run in a thread
 * of their own, which exists only while the server archives.
 */
import { resolve } from 'node:path'
import type { Worker } from 'node:worker_threads'
import type { ConfigStore } from '../../../shared/config/store.ts'
import { startWorker } from '../../../shared/io/typescript-modules.ts'
import { StoreError, type StorePort } from '../../backup/store.ts'
import type { StoreOptions } from './object-store.ts'
import { readKeys } from './secret-files.ts'
import type { StoreAnswer, StoreRequest } from './store-thread.ts'

const IDLE_MS = 30_000
/** Each archiver that gives up on a directory that hangs leaves a request behind, with its bytes. */
const WAITING_MAX = 12
const YOUNG_HEAP_MIB = 2

class ThreadedStore {
  private readonly workerData: unknown
  private readonly waiting = new Map<number, (result: never) => void>()
  private readonly idle = setTimeout(() => this.waiting.size === 0 && this.end(''), IDLE_MS).unref()
  private worker: Worker | null = null
  private lastId = 0

  constructor(options: StoreOptions, keys: readonly string[]) {
    this.workerData = { options, keys }
  }

  readonly port: StorePort = (verb, name, bytes, done) => {
    if (this.waiting.size >= WAITING_MAX)
      return void setImmediate(done, new StoreError('The store does not answer'))
    const request: StoreRequest = { id: ++this.lastId, verb, name, bytes }
    // A small buffer is a part of Node's pool.
    const isOwn = bytes !== null && bytes.length > 0 && bytes.length === bytes.buffer.byteLength
    this.waiting.set(request.id, done)
    try {
      this.worker ??= this.start()
      this.worker.postMessage(request, isOwn ? [bytes.buffer as ArrayBuffer] : [])
    } catch (error) {
      setImmediate(() => this.end((error as Error).message))
    }
  }

  private start(): Worker {
    const worker = startWorker(new URL('./store-thread.ts', import.meta.url), {
      workerData: this.workerData,
      resourceLimits: { maxYoungGenerationSizeMb: YOUNG_HEAP_MIB },
    })
    worker.on('message', (answer: StoreAnswer) => {
      this.settle(
        answer.id,
        'result' in answer ? answer.result : new StoreError(answer.failure, answer.isUnreadable),
      )
    })
    worker.on('error', (error: Error) => worker === this.worker && this.end(error.message))
    worker.unref()
    return worker
  }

  private settle(id: number, result: unknown): void {
    const done = this.waiting.get(id)
    this.waiting.delete(id)
    this.idle.refresh()
    done?.(result as never)
  }

  private end(reason: string): void {
    void this.worker?.terminate()
    this.worker = null
    for (const id of [...this.waiting.keys()])
      this.settle(id, new StoreError(`The thread for backups has failed: ${reason}`))
  }
}

/** The store that the directives name, or why the server must not start. */
export function storeOf(config: ConfigStore): StorePort | string {
  const place = (name: string): string => {
    const text = config.path(name)
    return text === '' || text.startsWith('s3://') ? text : resolve(text)
  }
  const options = {
    location: place('backup-to'),
    endpoint: config.text('backup-s3-endpoint'),
    region: config.text('backup-s3-region'),
    credentialsFile: place('backup-credentials-file'),
    keyFile: place('backup-key-file'),
  }
  try {
    return new ThreadedStore(options, options.keyFile === '' ? [] : readKeys(options.keyFile)).port
  } catch (error) {
    if (error instanceof StoreError) return `backup-key-file: ${error.message}`
    throw error
  }
}
