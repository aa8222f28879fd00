/**
 * `io-threads`: threads that own the clients' sockets and their TLS, so that the main thread makes no system
 * call for a request (docs/internals/io-threads.md). This is the main thread's side of all of them: it gives
 * them accepted sockets, runs what they have read, and starts, retires and replaces them.
 */
import { randomBytes } from 'node:crypto'
import { closeSync } from 'node:fs'
import type { Socket } from 'node:net'
import type { SecureContextOptions } from 'node:tls'
import { trim } from '../../../../shared/bytes/ascii.ts'
import { duplicate } from '../../../../shared/io/libc.ts'
import { descriptorOf } from '../../../../shared/io/net/socket-handle.ts'
import type { Handshakes } from '../../../../shared/io/tls/handshakes.ts'
import type { Tls } from '../../../../shared/io/tls/tls.ts'
import type { Material } from '../../../../shared/io/tls/tls-options.ts'
import type { Server } from '../../../engine/server.ts'
import type { Stats, ThreadFigures } from '../../../engine/stats.ts'
import type { Sessions } from '../../../node/sessions.ts'
import { Bell, bellMemory } from './bell.ts'
import { IoThread, type Pool } from './io-thread.ts'
import { endsOf, ThreadConnection } from './thread-connection.ts'
import { WriteOrder } from './write-order.ts'

/** After a thread could not start, no other is started for this long. */
const RETRY_MS = 60_000
/** How long the end of the process waits for the threads to write what they were given. */
const FINISH_MS = 10_000
const TICKET_KEY_BYTES = 48
const RESOLVED = Promise.resolve()

interface Parts {
  readonly server: Server
  readonly sessions: Sessions
  readonly handshakes: Handshakes
  readonly tls: Tls
}

export class IoThreads implements Pool {
  readonly stats: Stats
  readonly writeOrder: WriteOrder = new WriteOrder()
  readonly bellMemory: Int32Array = bellMemory()
  congested = false
  private readonly parts: Parts
  private readonly bell = new Bell(this.bellMemory)
  private readonly threads: IoThread[] = []
  /** The threads with a number up to this get new connections. */
  private wanted = 0
  private retry: NodeJS.Timeout | null = null
  /** Whether `publishLate` will be called. */
  private publishes = false
  /** Counts the rounds, so that the threads take turns in being first. */
  private round = 0
  private readonly deferred: (() => void)[] = []
  private certificates: { readonly of: Material; readonly options: SecureContextOptions } | null = null

  constructor(parts: Parts) {
    const { server, sessions } = parts
    this.parts = parts
    this.stats = server.stats
    server.onResetStats.push(() => {
      for (const thread of this.threads) thread.reads = thread.writes = 0
    })
    sessions.afterReplies(this.publish)
    this.rest()
  }

  // Threads -------------------------------------------------------------------------------------------------

  get size(): number {
    return this.threads.length
  }

  /**
   * Resolves when the threads run, or have failed. A connection stays with its thread, so a thread that is no
   * longer wanted ends with its last one.
   */
  async resize(count: number): Promise<void> {
    this.wanted = count
    for (const thread of this.threads) if (thread.size === 0) this.emptied(thread)
    this.startMissing()
    await Promise.all(this.threads.map(({ starting }) => starting))
  }

  private startMissing(): void {
    for (let number = 1; number <= this.wanted && this.retry === null; number++) {
      if (this.threads.some(thread => thread.number === number)) continue
      try {
        this.threads.push(new IoThread(number, this))
      } catch (error) {
        this.postpone(number, (error as Error).message)
      }
    }
  }

  private postpone(number: number, reason: string): void {
    const again = `trying again in ${RETRY_MS / 1000} seconds`
    this.parts.server.logger.warning(`I/O thread ${number} could not start (${reason}); ${again}`)
    this.retry ??= setTimeout(() => {
      this.retry = null
      this.startMissing()
    }, RETRY_MS).unref()
  }

  emptied(thread: IoThread): void {
    if (thread.number > this.wanted) thread.stop()
  }

  ended(thread: IoThread, error: Error | null): void {
    const { logger } = this.parts.server
    const { number, size } = thread
    this.threads.splice(this.threads.indexOf(thread), 1)
    const reason = error?.message ?? 'it was stopped'
    if (!thread.isStopping && !thread.hasStarted) this.postpone(number, reason)
    else if (!thread.isStopping) {
      logger.warning(`I/O thread ${number} has ended (${reason}); its ${size} connections are closed`)
      for (const line of error?.stack?.split('\n').slice(1) ?? []) logger.warning(trim(line))
    }
    this.startMissing()
    // Its ring may have been the full one.
    this.bell.ring()
  }

  figures(): ThreadFigures[] {
    return this.threads
      .map(({ number, size, reads, writes, activeSeconds }) => {
        return { number, clients: size, reads, writes, activeSeconds }
      })
      .sort((a, b) => a.number - b.number)
  }

  // New connections -----------------------------------------------------------------------------------------

  /** Takes a socket that was just accepted; false if the main thread must serve it, or refuse it. */
  take(socket: Socket, unixPath: string | null, secure: boolean): boolean {
    const { sessions } = this.parts
    const thread = this.leastBusy()
    const accepted = descriptorOf(socket)
    if (thread === null || accepted < 0) return false
    if (!secure && sessions.policy.refusal(accepted, socket.remoteAddress) !== null) return false
    const copy = duplicate(accepted)
    if (copy < 0) return false
    if (secure) this.shakeHands(thread, socket, copy)
    else {
      const ends = endsOf(socket)
      sessions.accept(thread.adopt(detach(socket, copy), ends), unixPath)
    }
    return true
  }

  private leastBusy(): IoThread | null {
    let found: IoThread | null = null
    for (const thread of this.threads) {
      if (thread.number > this.wanted || thread.isStopping) continue
      if (found === null || thread.size < found.size) found = thread
    }
    return found
  }

  private shakeHands(thread: IoThread, socket: Socket, copy: number): void {
    const { handshakes, sessions, server } = this.parts
    const release = handshakes.admit(socket, () => abort())
    if (release === null) return closeSync(copy)
    const ends = endsOf(socket)
    const abort = thread.secure(
      detach(socket, copy),
      ends,
      handshakes.terms(),
      this.tlsOptions(),
      outcome => {
        release()
        if (outcome instanceof ThreadConnection) {
          this.stats.threadedHandshakes++
          sessions.accept(outcome, null)
        } else if (outcome !== null) server.logger[outcome.level](outcome.text)
      },
    )
  }

  /** All threads have the same keys for tickets, so that a session can be resumed on any of them. */
  private tlsOptions(): SecureContextOptions {
    const material = this.parts.tls.current()
    if (this.certificates?.of !== material) {
      const options = { ...material.options, ticketKeys: randomBytes(TICKET_KEY_BYTES) }
      this.certificates = { of: material, options }
    }
    return this.certificates.options
  }

  // Requests and replies ------------------------------------------------------------------------------------

  /** Runs what all threads have read, in one turn. */
  private readonly work = (): void => {
    const { threads } = this
    this.publishes = true
    this.runDeferred()
    if (this.congested) this.publish()
    const first = this.round++ & 0xffff
    for (let i = 0; i < threads.length; i++) threads[(first + i) % threads.length]!.take()
    // After the end of the turn. Until then the threads need not wake this one.
    setImmediate(this.rest)
  }

  private readonly rest = (): void => {
    this.publishLate()
    if (!this.bell.sleep(this.hasWork, this.work)) this.work()
  }

  /**
   * While a thread is a whole ring behind, no requests are read. It catches up however slow its clients are,
   * and without this a publisher could outrun the thread of its subscribers for ever.
   */
  private readonly hasWork = (): boolean => {
    let full = false
    let reported = false
    for (const { lane, reports } of this.threads) {
      if (lane.orders.canRefill) return true
      full ||= lane.orders.isFull
      reported ||= reports.look()
    }
    return reported && !full
  }

  expect(chunk: Uint8Array, n: number): void {
    this.parts.sessions.expect(chunk, n)
  }

  /** Records are published at the end of the turn that `work` began, or when the running callback returns. */
  wrote(): void {
    if (this.publishes) return
    this.publishes = true
    void RESOLVED.then(this.publishLate)
  }

  private readonly publishLate = (): void => {
    this.publishes = false
    this.publish()
  }

  private readonly publish = (): void => {
    const wasCongested = this.congested
    this.congested = false
    for (const { lane } of this.threads) {
      lane.orders.publish()
      lane.replied = false
      if (lane.orders.isFull) this.congested = true
    }
    // This thread may have gone to sleep on unread requests. If a timer's turn finds the room before the
    // reader has seen that it is wanted, nobody else rings.
    if (wasCongested && !this.congested) this.bell.ring()
  }

  afterwards(act: () => void): void {
    if (this.deferred.push(act) === 1) setImmediate(this.runDeferred)
  }

  private readonly runDeferred = (): void => {
    if (this.deferred.length > 0) for (const act of this.deferred.splice(0)) act()
  }

  /** Blocks until the threads have offered everything that was sent to the system: the process will end. */
  finish(): void {
    const { writeOrder } = this
    const lanes = this.threads.filter(({ size }) => size > 0).map(({ lane }) => lane)
    for (const lane of lanes) writeOrder.finish(lane)
    const deadline = performance.now() + FINISH_MS
    do this.publish()
    while (!lanes.every(lane => writeOrder.waitFor(lane, 1)) && performance.now() < deadline)
  }
}

/**
 * Closes `socket`, of which `copy` is a second descriptor, and returns one that nothing owns. That is the
 * lowest free number again, by which `Descriptors` judges how many are left.
 */
function detach(socket: Socket, copy: number): number {
  socket.destroy()
  const lowest = duplicate(copy)
  if (lowest < 0) return copy
  closeSync(copy)
  return lowest
}
