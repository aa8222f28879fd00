/**
 * The bytes of one link, in both directions.
 *
 * Departs from Redis: messages of pub/sub wait in a queue of their own while the peer is slow to read, so
 * that heartbeats and votes pass them; and those of one round of the event loop leave in one write.
 */
import type { Random } from '../../../shared/ports/random.ts'
import type { Timers } from '../../../shared/ports/timers.ts'
import type { Transport } from '../../../shared/ports/transport.ts'
import { decode, MalformedPacket } from './decode.ts'
import { decodeLogin, type Login } from './login.ts'
import type { Header, Packet } from './packet.ts'
import { PacketReader } from './packet-reader.ts'
import { SecretExchange } from './secret.ts'

/** The most bytes of pub/sub that are ahead of a heartbeat, unless one message is larger. */
const AHEAD_BYTES = 256 * 1024

export interface ConnectionEvents {
  /** Packets may be sent from now on. */
  ready(): void
  /** Its bytes are valid only during the call. */
  packet(packet: Packet): void
  login(login: Login): void
  /** The connection has been closed because of what the peer sent. */
  refused(reason: string): void
  /** See `packetLength`. */
  publicationMax(): number
}

export class BusConnection {
  private readonly transport: Transport
  private readonly events: ConnectionEvents
  private readonly timers: Pick<Timers, 'soon'>
  private readonly reader = new PacketReader()
  private exchange: SecretExchange | null = null
  private lastHeader: Header | null = null
  private isClosed = false
  private queue: Buffer[] = []
  /** How many of `queue` have left. */
  private dequeued = 0
  private queuedBytes = 0
  /** See `hold`; null unless we do. */
  private held: { readonly packets: Buffer[]; bytes: number; hasGreeted: boolean } | null = null

  constructor(transport: Transport, events: ConnectionEvents, timers: Pick<Timers, 'soon'>) {
    this.transport = transport
    this.events = events
    this.timers = timers
  }

  /** Bytes that wait to be sent. */
  get unsent(): number {
    return this.transport.pending() + this.queuedBytes + (this.held?.bytes ?? 0)
  }

  get memory(): number {
    return this.unsent + this.reader.held
  }

  /** The transport is open. `secret` is '' for none. */
  begin(secret: string, isDialler: boolean, random: Random): void {
    if (secret === '') this.events.ready()
    else this.exchange = new SecretExchange(secret, isDialler, random, bytes => this.send(bytes))
  }

  read(chunk: Uint8Array, n: number): void {
    if (this.isClosed) return
    const { reader, events, exchange } = this
    try {
      let bytes = Buffer.from(chunk.buffer, chunk.byteOffset, n)
      if (exchange?.isDone === false) {
        bytes = exchange.read(bytes)
        if (exchange.isDone) events.ready()
      }
      reader.publicationMax = events.publicationMax()
      for (const whole of reader.read(bytes)) {
        this.take(whole)
        if (this.isClosed) return
        reader.publicationMax = events.publicationMax()
      }
    } catch (error) {
      if (!(error instanceof MalformedPacket)) throw error
      this.close()
      events.refused(error.message)
    }
  }

  private take(bytes: Buffer): void {
    const packet = decode(bytes, this.lastHeader)
    if (packet !== null) {
      this.lastHeader = packet.header ?? this.lastHeader
      this.release()
      return this.events.packet(packet)
    }
    const login = decodeLogin(bytes)
    if (login !== null) this.events.login(login)
  }

  /** Until the peer's first packet only one greeting leaves: the peer may have to admit us first. */
  hold(): void {
    this.held = { packets: [], bytes: 0, hasGreeted: false }
  }

  get isHolding(): boolean {
    return this.held !== null
  }

  private release(): void {
    const { held } = this
    if (held === null) return
    this.held = null
    for (const bytes of held.packets) this.send(bytes)
  }

  /** `bytes` must never change. */
  send(bytes: Buffer): void {
    if (this.held === null) return this.sendAtOnce(bytes)
    this.held.packets.push(bytes)
    this.held.bytes += bytes.length
  }

  /** Like `send`, for a packet that gets an answer. */
  greet(bytes: Buffer): void {
    if (this.held?.hasGreeted !== false) return this.send(bytes)
    this.held.hasGreeted = true
    this.sendAtOnce(bytes)
  }

  /** Like `send`, for what is never held. */
  sendAtOnce(bytes: Buffer): void {
    if (!this.isClosed) this.transport.send(bytes, 0, bytes.length)
  }

  /** Like `send`, for what may be overtaken. */
  enqueue(bytes: Buffer): void {
    if (this.isClosed) return
    if (this.queuedBytes === 0) this.timers.soon(this.flush)
    this.queue.push(bytes)
    this.queuedBytes += bytes.length
  }

  private readonly flush = (): void => {
    const { queue, transport } = this
    while (this.queuedBytes > 0 && !this.isClosed) {
      if (transport.pending() >= AHEAD_BYTES) return transport.drained(this.flush)
      const from = this.dequeued
      let bytes = 0
      while (this.dequeued < queue.length && bytes < AHEAD_BYTES) bytes += queue[this.dequeued++]!.length
      this.queuedBytes -= bytes
      this.send(this.dequeued - from === 1 ? queue[from]! : Buffer.concat(queue.slice(from, this.dequeued)))
      if (this.dequeued * 2 < queue.length) continue
      queue.splice(0, this.dequeued)
      this.dequeued = 0
    }
  }

  close(): void {
    this.isClosed = true
    this.held = null
    this.queue = []
    this.queuedBytes = 0
    this.transport.destroy()
  }
}
