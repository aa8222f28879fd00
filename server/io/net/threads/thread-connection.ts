/**
 * A connection whose socket an I/O thread owns, as the main thread sees it. Replies are held here, so what
 * the thread gets may leave at once.
 *
 * The way through the thread counts as a part of the socket's buffer: bytes on it are not `pending`, unless
 * they are many, or the thread has reported that the peer does not read.
 */
import type { Socket } from 'node:net'
import { formatAddress } from '../../../../shared/io/net/bind-address.ts'
import { Greeting } from '../../../../shared/io/net/greeting.ts'
import { HoldingConnection, IN_TRANSIT_BYTES } from '../../../../shared/net/holding-connection.ts'
import type { Accepted, ConnectionEvents } from '../../../../shared/ports/network.ts'
import { type CertificateNames, Order, REPORTED_BYTES } from './protocol.ts'

/** The most bytes on their way that do not count; those that were not reported yet are among them. */
const WINDOW = 4 * REPORTED_BYTES

/** The thread of a connection. */
export interface Carrier {
  /** Takes the place of `WINDOW` for a replica. */
  readonly streamWindow: number
  reply(id: number, buf: Uint8Array, start: number, end: number): void
  /** Sends bytes to a replica. */
  stream(id: number, buf: Uint8Array, start: number, end: number): void
  order(kind: number, id: number, value?: number): void
  /** Calls `act` after the running callback, and before any further request is read. */
  afterwards(act: () => void): void
}

/** Both ends of a socket. */
export type Ends = Pick<Accepted, 'remoteHost' | 'addr' | 'laddr'>

export function endsOf(socket: Socket): Ends {
  return {
    remoteHost: socket.remoteAddress,
    addr: formatAddress(socket.remoteAddress, socket.remotePort),
    laddr: formatAddress(socket.localAddress, socket.localPort),
  }
}

export class ThreadConnection extends HoldingConnection implements Accepted {
  readonly fd: number
  readonly remoteHost: string | undefined
  readonly addr: string
  readonly laddr: string
  /** No other thread may write to the descriptor, because its owner closes it at any time. */
  readonly isPlain = false
  isClosed = false
  names: CertificateNames = {}
  private readonly thread: Carrier
  private readonly id: number
  private events: ConnectionEvents | null = null
  /** Gets what arrives; null before `open` and after `end`. */
  private reader: ConnectionEvents | null = null
  private readonly greeting = new Greeting((bytes, n) => this.reader?.data(bytes, n))
  protected writable = true
  /** Bytes that the thread was given and has not reported as accepted by the system. */
  private underWay = 0
  private window = WINDOW
  private stalled = false
  private afterDrain: (() => void)[] = []
  private afterClose: (() => void)[] = []
  /** That of the last `write`. Bytes may begin to wait after it has returned, so it is kept. */
  private onTaken: (() => void) | undefined = undefined

  constructor(thread: Carrier, id: number, fd: number, ends: Ends) {
    super()
    this.thread = thread
    this.id = id
    this.fd = fd
    this.remoteHost = ends.remoteHost
    this.addr = ends.addr
    this.laddr = ends.laddr
  }

  // From the thread -----------------------------------------------------------------------------------------

  received(chunk: Uint8Array, n: number): void {
    this.greeting.receive(chunk, n)
  }

  /** The system has accepted `bytes` more; `stalled`: the rest waits for the peer. */
  progressed(bytes: number, stalled: boolean): void {
    if (this.isClosed) return
    const waited = this.waiting > 0
    const begins = stalled && !this.stalled
    this.underWay -= bytes
    this.stalled = stalled
    if (begins && this.onTaken === undefined) this.events?.stalled?.()
    if (!waited || this.waiting > 0) return
    this.onTaken?.()
    for (const act of this.afterDrain.splice(0)) act()
  }

  /** The peer has closed its side. As with `Connection`, the replies of this turn still leave. */
  peerEnded(): void {
    if (!this.greeting.delays(() => this.peerEnded())) setImmediate(() => this.leave())
  }

  /** The socket is closed, and the number of this connection may be given to another. */
  closed(): void {
    // Its thread may be gone, so no reply is sent.
    this.isClosed = true
    this.writable = false
    this.greeting.flush()
    this.shut()
    this.gone()
    for (const act of this.afterClose.splice(0)) act()
  }

  private leave(): void {
    this.gone()
    this.whenReleased(() => this.finish(Order.leave))
  }

  private gone(): void {
    const { events } = this
    this.events = null
    this.reader = null
    events?.closed()
  }

  private shut(): void {
    this.isClosed = true
    this.writable = false
    this.reader = null
    this.underWay = 0
  }

  // From the server -----------------------------------------------------------------------------------------

  onClose(callback: () => void): void {
    this.afterClose.push(callback)
  }

  keepAlive(ms: number): void {
    this.order(Order.keepAlive, Math.min(ms, 0x7fffffff))
  }

  certificateNames(field: string): string[] {
    return this.names[field] ?? []
  }

  open(events: ConnectionEvents): void {
    this.events = events
    this.reader = events
    this.pause(false)
  }

  pause(paused: boolean): void {
    this.order(Order.read, paused ? 0 : 1)
  }

  protected sendNow(buf: Uint8Array, start: number, end: number): boolean {
    this.reply(buf, start, end)
    return true
  }

  protected pass(bytes: Uint8Array): void {
    this.reply(bytes, 0, bytes.length)
  }

  private reply(buf: Uint8Array, start: number, end: number): void {
    if (!this.writable) return
    this.underWay += end - start
    this.thread.reply(this.id, buf, start, end)
  }

  write(buf: Uint8Array, start: number, end: number, taken?: () => void): boolean {
    if (!this.writable) return true
    this.onTaken = taken
    this.window = this.thread.streamWindow
    this.underWay += end - start
    this.thread.stream(this.id, buf, start, end)
    return this.waiting === 0
  }

  private get waiting(): number {
    return this.stalled ? this.underWay : Math.max(0, this.underWay - this.window)
  }

  pending(): number {
    return this.waiting + this.keptBytes
  }

  unread(): number {
    return this.stalled && !this.keeps ? this.pending() : Math.max(0, this.pending() - IN_TRANSIT_BYTES)
  }

  protected whenSent(callback: () => void): void {
    if (this.waiting === 0) callback()
    else this.afterDrain.push(callback)
  }

  protected stopReading(): void {
    this.reader = null
  }

  protected endNow(linger: boolean): void {
    this.finish(linger ? Order.linger : Order.end)
  }

  refuse(message: Uint8Array): void {
    this.reply(message, 0, message.length)
    this.end()
  }

  destroy(): void {
    if (this.isClosed) return
    this.order(Order.destroy)
    this.shut()
    // Not when the thread has answered: a client that was killed must be missing in the next CLIENT LIST.
    this.thread.afterwards(() => this.closed())
  }

  private finish(how: number): void {
    this.writable = false
    this.order(how)
  }

  private order(kind: number, value = 0): void {
    if (!this.isClosed) this.thread.order(kind, this.id, value)
  }
}
