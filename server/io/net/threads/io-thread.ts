/** One I/O thread as the main thread sees it: its rings, its connections, and what is left when it ends. */

import { closeSync } from 'node:fs'
import type { SecureContextOptions } from 'node:tls'
import { MessageChannel, type MessagePort, receiveMessageOnPort, type Worker } from 'node:worker_threads'
import { copyBytes } from '../../../../shared/bytes/copy.ts'
import { viewedBuffer } from '../../../../shared/bytes/view.ts'
import type { HandshakeFailure, HandshakeTerms } from '../../../../shared/io/tls/handshake.ts'
import { startWorker } from '../../../../shared/io/typescript-modules.ts'
import type { Stats } from '../../../engine/stats.ts'
import { withinLimit } from '../../process/mapping-limit.ts'
import { addressOf } from '../../threads/shared-memory.ts'
import { Bell, bellMemory } from './bell.ts'
import { type CertificateNames, Order, Report, type Securing, type Setup } from './protocol.ts'
import { BYTES, RECORD_MAX, RING_BYTES, RingReader, RingWriter, ringPositions } from './ring.ts'
import { type Carrier, type Ends, ThreadConnection } from './thread-connection.ts'
import type { Lane, WriteOrder } from './write-order.ts'

/** So many records are looked at together before they run. */
const AHEAD = 16
/** A longer record is probably a pipeline, in which the engine looks ahead by itself. */
const AHEAD_BYTES = 256
/** The engine reads requests from the beginning of a buffer. */
const CHUNK = viewedBuffer(RECORD_MAX)
const LIMITS = { maxYoungGenerationSizeMb: 4 }

/** What all threads have in common. */
export interface Pool {
  readonly stats: Stats
  readonly writeOrder: WriteOrder
  /** Number of threads. */
  readonly size: number
  /** That of the main thread. */
  readonly bellMemory: Int32Array
  /** Whether a ring of orders is full: no request may be read then. */
  congested: boolean
  /** A record was put, and must be published. */
  wrote(): void
  afterwards(act: () => void): void
  /** Requests are about to be read; `chunk[0, n)` is a copy of some. */
  expect(chunk: Uint8Array, n: number): void
  /** The thread has no connection any more. */
  emptied(thread: IoThread): void
  /** The thread has ended, and its connections are about to be closed; `error` is what it threw. */
  ended(thread: IoThread, error: Error | null): void
}

/** Called once for a handshake; with null if it has ended without an outcome. */
type Settled = (outcome: ThreadConnection | HandshakeFailure | null) => void

export class IoThread implements Carrier {
  readonly number: number
  readonly lane: Lane
  readonly reports: RingReader
  /** Number of sockets that it owns. */
  size = 0
  reads = 0
  writes = 0
  /** Resolves when its program has been loaded, which sets `hasStarted`, or when it has ended. */
  readonly starting: Promise<void>
  hasStarted = false
  isStopping = false
  private readonly pool: Pool
  private readonly worker: Worker
  private readonly messages: MessagePort
  private readonly adopted: Int32Array
  /** By their numbers; and the numbers that are free. */
  private readonly connections: (ThreadConnection | null)[] = []
  private readonly free: number[] = []
  private readonly handshakes = new Map<number, Settled>()
  /** The descriptors that it may not have taken over yet, and how many it was given before them. */
  private readonly handed: number[] = []
  private handedBefore = 0
  /** The certificates that it has. */
  private options: SecureContextOptions | null = null

  /** @throws when no thread can be started */
  constructor(number: number, pool: Pool) {
    this.number = number
    this.pool = pool
    // The thread knows only the addresses. The rings keep the memory until it has ended.
    const memory = [new ArrayBuffer(RING_BYTES), new ArrayBuffer(RING_BYTES)] as const
    const { port1, port2 } = new MessageChannel()
    const setup: Setup = {
      number,
      orders: { address: addressOf(memory[0]), positions: ringPositions() },
      reports: { address: addressOf(memory[1]), positions: ringPositions() },
      bell: bellMemory(),
      mainBell: pool.bellMemory,
      marks: pool.writeOrder.marks,
      adopted: new Int32Array(new SharedArrayBuffer(4)),
      messages: port2,
    }
    this.messages = port1
    this.adopted = setup.adopted
    const options = withinLimit({
      name: `io_thd_${number}`,
      env: {},
      resourceLimits: LIMITS,
      workerData: setup,
      transferList: [port2],
    })
    this.worker = startWorker(new URL('./serving-thread.ts', import.meta.url), options)
    const bell = new Bell(setup.bell)
    this.lane = pool.writeOrder.add(number, new RingWriter(memory[0], setup.orders.positions, bell))
    this.reports = new RingReader(memory[1], setup.reports.positions, bell)
    let failure: Error | null = null
    this.worker.on('error', (error: Error) => {
      failure = error
    })
    this.worker.once('exit', () => this.ended(failure))
    this.starting = new Promise(resolve => {
      this.worker.once('exit', () => resolve())
      this.worker.once('message', () => {
        this.hasStarted = true
        this.worker.unref()
        resolve()
      })
    })
  }

  /** For how long it has not slept. */
  get activeSeconds(): number {
    return this.worker.performance.eventLoopUtilization().active / 1000
  }

  stop(): void {
    this.isStopping = true
    void this.worker.terminate()
  }

  // Connections ---------------------------------------------------------------------------------------------

  /** Gives it the socket with this descriptor, which nothing else owns. */
  adopt(fd: number, ends: Ends): ThreadConnection {
    return this.connections[this.hand(Order.adopt, fd, ends)]!
  }

  /** The same for a connection that begins with a TLS handshake. Returns what aborts it, before `done`. */
  secure(
    fd: number,
    ends: Ends,
    terms: HandshakeTerms,
    options: SecureContextOptions,
    done: Settled,
  ): () => void {
    this.messages.postMessage({
      terms,
      options: options === this.options ? null : options,
    } satisfies Securing)
    this.options = options
    const id = this.hand(Order.secure, fd, ends)
    this.handshakes.set(id, done)
    return () => this.order(Order.destroy, id)
  }

  private hand(how: number, fd: number, ends: Ends): number {
    const id = this.free.pop() ?? this.connections.length
    this.connections[id] = new ThreadConnection(this, id, fd, ends)
    this.size++
    this.forgetAdopted()
    this.handed.push(fd)
    this.order(how, id, fd)
    return id
  }

  private forgetAdopted(): void {
    const adopted = Atomics.load(this.adopted, 0)
    this.handed.splice(0, (adopted - this.handedBefore) | 0)
    this.handedBefore = adopted
  }

  reply(id: number, buf: Uint8Array, start: number, end: number): void {
    this.pool.writeOrder.reply(this.lane, id, buf, start, end)
    this.sent()
  }

  /**
   * Progress is heard once per turn, and a turn may run all that the rings hold. With a smaller window, a
   * replica would fall behind further with each such turn.
   */
  get streamWindow(): number {
    return 2 * RING_BYTES * (this.pool.size + 1)
  }

  stream(id: number, buf: Uint8Array, start: number, end: number): void {
    this.pool.writeOrder.stream(this.lane, id, buf, start, end)
    this.sent()
  }

  private sent(): void {
    const { pool } = this
    this.writes++
    pool.stats.threadedWrites++
    if (this.lane.orders.isFull) pool.congested = true
    pool.wrote()
  }

  order(kind: number, id: number, value = 0): void {
    this.lane.orders.put(kind, id, value)
    this.pool.wrote()
  }

  afterwards(act: () => void): void {
    this.pool.afterwards(act)
  }

  // Reports -------------------------------------------------------------------------------------------------

  /** Passes on what the thread has reported so far, and so runs the requests that it has read. */
  take(): void {
    const { reports, pool } = this
    if (!reports.look()) return
    for (let count = 0; !pool.congested; count++) {
      if (count % AHEAD === 0) pool.expect(CHUNK, reports.preview(CHUNK, AHEAD, AHEAD_BYTES))
      if (!reports.next()) break
      const { kind, id, value } = reports
      const connection = this.connections[id]!
      if (kind === BYTES) {
        this.reads++
        pool.stats.threadedReads++
        copyBytes(reports.bytes, reports.at, CHUNK, 0, value)
        connection.received(CHUNK, value)
      } else this.hear(kind, id, value, connection)
    }
    reports.release()
  }

  private hear(kind: number, id: number, value: number, connection: ThreadConnection): void {
    switch (kind) {
      case Report.taken:
      case Report.stalled:
        return connection.progressed(value, kind === Report.stalled)
      case Report.secured:
        connection.names = receiveMessageOnPort(this.messages)!.message as CertificateNames
        return this.settle(id, connection)
      case Report.failed:
        return this.settle(id, receiveMessageOnPort(this.messages)!.message as HandshakeFailure)
      case Report.ended:
        return connection.peerEnded()
      case Report.closed:
        this.remove(id)
        if (this.size === 0) this.pool.emptied(this)
    }
  }

  private settle(id: number, outcome: Parameters<Settled>[0]): void {
    const done = this.handshakes.get(id)
    this.handshakes.delete(id)
    done?.(outcome)
  }

  private remove(id: number): void {
    const connection = this.connections[id]!
    this.connections[id] = null
    this.size--
    this.settle(id, null)
    connection.closed()
    this.free.push(id)
  }

  /** Node has closed the sockets that the thread had taken over. Requests that it had read do not run. */
  private ended(error: Error | null): void {
    this.forgetAdopted()
    for (const fd of this.handed.splice(0)) closeSync(fd)
    this.messages.close()
    this.pool.writeOrder.remove(this.lane)
    this.pool.ended(this, error)
    for (const [id, connection] of this.connections.entries()) if (connection !== null) this.remove(id)
  }
}
