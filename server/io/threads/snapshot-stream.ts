/**
 * The image of a snapshot for replicas, made by a worker. The worker writes to the replicas' sockets itself,
 * through its own descriptors of the main thread's connections, so the main thread has no work with it. If a
 * connection uses TLS, or already has bytes waiting, the image comes back in pieces instead.
 */
import { closeSync } from 'node:fs'
import { duplicate } from '../../../shared/io/libc.ts'
import type { Connection } from '../../../shared/io/net/connection.ts'
import type { Transport } from '../../../shared/ports/transport.ts'
import type { StreamEvents, WorkerStream } from '../../persistence/image-worker.ts'
import type { ImageOrder } from '../../persistence/worker-image.ts'
import type { Turns } from '../../scheduler/turns.ts'
import { ImageThread } from './image-thread.ts'
import { Counter, type FromWorker } from './messages.ts'

export class SnapshotStream extends ImageThread implements WorkerStream {
  private readonly events: StreamEvents
  /** Bytes of pieces received since the last `resume`. */
  private received: number
  /** The worker's descriptors of the connections that it writes to. */
  private readonly sockets: Map<Connection, number>

  /** @throws when no thread can be started */
  constructor(turns: Turns, order: ImageOrder, to: readonly Connection[], events: StreamEvents) {
    super(turns, order)
    this.events = events
    this.received = 0
    this.sockets = new Map()
    if (to.every(connection => connection.isPlain && connection.pending() === 0)) this.share(to)
    this.post({ kind: 'stream', order, counters: this.counters, sockets: [...this.sockets.values()] })
  }

  private share(to: readonly Connection[]): void {
    for (const connection of to) {
      const socket = duplicate(connection.fd)
      if (socket < 0) {
        this.closeSockets()
        return
      }
      this.sockets.set(connection, socket)
    }
  }

  private closeSockets(): void {
    for (const socket of this.sockets.values()) closeSync(socket)
    this.sockets.clear()
  }

  override hear(message: FromWorker): void {
    super.hear(message)
    if (this.over) return
    if (message.kind === 'sent') this.events.sent(message.bytes)
    if (message.kind !== 'piece') return
    this.received += message.bytes.length
    this.events.piece(message.bytes)
  }

  leave(transport: Transport): void {
    const socket = this.sockets.get(transport as Connection)
    if (socket !== undefined) this.post({ kind: 'leave', socket })
  }

  resume(): void {
    if (this.received === 0) return
    this.post({ kind: 'resume', bytes: this.received })
    this.received = 0
  }

  protected room(): void {
    this.events.room()
  }

  protected ended(error: string | null): void {
    this.events.ended(error)
  }

  protected gone(): void {
    // Once it has adopted them, the thread closes them itself, however it ends.
    if (Atomics.load(this.counters, Counter.adopted) === 0) this.closeSockets()
  }
}
