/** Starts the watchdog's thread (`watchdog-thread.ts`), and passes it the pulse and the orders. */
import { isDeepStrictEqual } from 'node:util'
import type { Worker } from 'node:worker_threads'
import type { Tls } from '../../../shared/io/tls/tls.ts'
import { startWorker } from '../../../shared/io/typescript-modules.ts'
import type { Log } from '../../../shared/ports/log.ts'
import { RunningRequest } from '../../engine/proxied/running-request.ts'
import type { Orders, WatchdogPort } from '../../node/busy/watchdog.ts'
import { withinLimit } from '../process/mapping-limit.ts'

export interface Instruction {
  readonly orders: Orders
  readonly secure: Tls['forThread']
}

const OPTIONS = { name: 'watchdog', env: {}, resourceLimits: { maxYoungGenerationSizeMb: 1 } }
const RETRY_MS = 60_000
const LAST_WORDS_MS = 700

export class SystemWatchdog implements WatchdogPort {
  readonly running: RunningRequest = new RunningRequest()
  private readonly tls: Tls
  private readonly log: Log
  /** The time of the last pulse, by `process.hrtime`, which all threads share. */
  private readonly pulsedAt = new BigInt64Array(new SharedArrayBuffer(8))
  private readonly busyTotalMs = new BigInt64Array(new SharedArrayBuffer(8))
  private thread: Worker | null = null
  /** What the thread has been told. */
  private orders = ''
  private secure: Instruction['secure'] = null
  /** By `performance.now`. */
  private retryAt = 0

  constructor(tls: Tls, log: Log) {
    this.tls = tls
    this.log = log
  }

  pulse(): void {
    Atomics.store(this.pulsedAt, 0, process.hrtime.bigint())
  }

  busyMs(): number {
    return Number(Atomics.load(this.busyTotalMs, 0))
  }

  instruct(orders: Orders): void {
    if (this.thread === null && performance.now() >= this.retryAt) this.start()
    const text = JSON.stringify(orders)
    const secure = this.tls.forThread
    if (this.thread === null || (text === this.orders && isDeepStrictEqual(secure, this.secure))) return
    this.orders = text
    this.secure = secure
    this.thread.postMessage({ orders, secure } satisfies Instruction)
  }

  /** The process ends. If it does in the middle of a proxy's request, the thread gets time to name that. */
  readonly lastWords = (code: number): void => {
    if (code === 0 || this.thread === null || this.running.name === null) return
    this.running.fail()
    Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, LAST_WORDS_MS)
  }

  private start(): void {
    this.orders = ''
    try {
      const options = withinLimit({
        ...OPTIONS,
        workerData: [this.pulsedAt, this.busyTotalMs, this.running.cells],
      })
      this.thread = startWorker(new URL('./watchdog-thread.ts', import.meta.url), options)
      this.thread.on('message', (text: string) => this.log.warning(text))
      this.thread.on('error', this.failed).unref()
    } catch (error) {
      this.failed(error as Error)
    }
  }

  private readonly failed = ({ message }: Error): void => {
    this.thread = null
    this.retryAt = performance.now() + RETRY_MS
    this.log.warning(
      `The watchdog's thread failed (${message}). For ${RETRY_MS / 1000} seconds, a long command may start ` +
        'a failover.',
    )
  }
}
