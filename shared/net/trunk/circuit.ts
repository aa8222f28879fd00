/**
 * One connection among the many on a trunk. Its credit stands for a socket's buffers in the kernel: what
 * exceeds it is `pending`, and a reader that pauses gives no more.
 */
import { assert } from '../../bytes/assert.ts'
import { ByteQueue } from '../../bytes/byte-queue.ts'
import { SPARE_MIN } from '../../bytes/spare-buffers.ts'
import type { Transport } from '../../ports/transport.ts'
import { HoldingConnection } from '../holding-connection.ts'
import { CANCELS, CIRCUIT_WINDOW, Frame, PIECE_BYTES } from './frames.ts'

/** One that waits to close is given up when none of its bytes has left for so many seconds. */
const STALLED_MAX_S = 30

/** What a circuit needs of its trunk. */
export interface Carrier {
  /** Whether so many bytes of a circuit without a backlog may go before those that wait. */
  admits(bytes: number): boolean
  carry(id: number, buf: Uint8Array, from: number, bytes: number): void
  signal(id: number, kind: number, value: number): void
  /** Calls `sendPiece` when it is that circuit's turn. */
  enqueue(circuit: Circuit): void
  chunkSent(circuit: Circuit): void
  forget(circuit: Circuit): void
  soon(run: () => void): void
}

interface CircuitEvents {
  data(chunk: Uint8Array, n: number): void
  /** Called once, and never from within a call of its user. The reason is as in `DialEvents`. */
  closed(reason: string | null): void
}

export class Circuit extends HoldingConnection implements Transport {
  readonly id: number
  isClosed = false
  protected writable = true
  private readonly trunk: Carrier
  private events: CircuitEvents | null = null
  private isReading = true
  private isPaused = false
  private hasPeerEnded = false
  /** What we may still send, and what has arrived since we last gave credit. */
  private credit = CIRCUIT_WINDOW
  private arrived = 0
  /** Copies, in parts so that none is ever moved, and the rests of chunks that need no copy. */
  private readonly backlog: (ByteQueue | Uint8Array)[] = []
  private backlogBytes = 0
  private stalledS = 0
  private readonly afterDrain: (() => void)[] = []
  private readonly afterClose: (() => void)[] = []

  constructor(trunk: Carrier, id: number) {
    super()
    this.trunk = trunk
    this.id = id
  }

  open(events: CircuitEvents): void {
    this.events = events
  }

  // Reading -------------------------------------------------------------------------------------------------

  /** Whether the peer has the credit for so many bytes. */
  expects(bytes: number): boolean {
    return this.arrived + bytes <= CIRCUIT_WINDOW
  }

  received(chunk: Uint8Array, n: number): void {
    this.arrived += n
    if (this.isReading) this.events?.data(chunk, n)
    this.giveCredit()
  }

  private giveCredit(): void {
    if (this.arrived < CIRCUIT_WINDOW / 2 || this.isPaused || this.isClosed) return
    this.trunk.signal(this.id, Frame.credit, this.arrived)
    this.arrived = 0
  }

  pause(paused: boolean): void {
    this.isPaused = paused
    this.giveCredit()
    if (this.hasPeerEnded && !paused) this.trunk.soon(() => this.leave())
  }

  protected stopReading(): void {
    this.isReading = false
  }

  // Writing -------------------------------------------------------------------------------------------------

  protected sendNow(buf: Uint8Array, start: number, end: number): boolean {
    const at = this.sendAdmitted(buf, start, end)
    if (at < end && this.writable) this.store(buf, at, end)
    return true
  }

  /** Returns where the rest begins. */
  private sendAdmitted(buf: Uint8Array, start: number, end: number): number {
    let at = start
    while (at < end && this.backlogBytes === 0 && this.writable) {
      const n = Math.min(end - at, this.credit, PIECE_BYTES)
      if (n === 0 || !this.trunk.admits(n)) break
      this.credit -= n
      this.trunk.carry(this.id, buf, at, n)
      at += n
    }
    return at
  }

  protected override get refers(): boolean {
    return true
  }

  /** Only a share is a long chunk. A short one waits as a copy among its neighbours. */
  protected pass(bytes: Uint8Array): void {
    if (bytes.length < SPARE_MIN) return void this.sendNow(bytes, 0, bytes.length)
    const at = this.sendAdmitted(bytes, 0, bytes.length)
    if (at === bytes.length || !this.writable) return
    this.backlog.push(at === 0 ? bytes : bytes.subarray(at))
    this.backlogBytes += bytes.length - at
    this.credited(0)
  }

  private store(buf: Uint8Array, start: number, end: number): void {
    const { backlog } = this
    for (let at = start; at < end;) {
      let part = backlog.at(-1)
      if (!(part instanceof ByteQueue) || part.end >= PIECE_BYTES) backlog.push((part = new ByteQueue(true)))
      const to = Math.min(end, at + PIECE_BYTES - part.end)
      part.append(buf, at, to)
      at = to
    }
    this.backlogBytes += end - start
    this.credited(0)
  }

  credited(bytes: number): void {
    this.credit += bytes
    if (this.backlogBytes > 0 && this.credit > 0) this.trunk.enqueue(this)
  }

  override get isBlocked(): boolean {
    return this.backlogBytes > 0 && this.credit === 0
  }

  /** Whether its next bytes are of a chunk, which is mostly a single reply or message. */
  get sendsChunk(): boolean {
    return this.backlog[0] instanceof Uint8Array
  }

  sendPiece(): void {
    const { backlog } = this
    const part = backlog[0]!
    const n = Math.min(part.length, this.credit, PIECE_BYTES)
    assert(n > 0, 'only a circuit that can send waits for its turn')
    this.backlogBytes -= n
    this.stalledS = 0
    if (n === part.length) backlog.shift()
    else if (part instanceof Uint8Array) backlog[0] = part.subarray(n)
    if (part instanceof Uint8Array) {
      if (n === part.length) this.trunk.chunkSent(this)
      this.trunk.carry(this.id, part, 0, n)
    } else {
      this.trunk.carry(this.id, part.buf, part.start, n)
      part.drop(n)
      if (part.length === 0) part.dispose()
    }
    this.credited(-n)
    if (this.backlogBytes === 0) for (const act of this.afterDrain.splice(0)) act()
  }

  pending(): number {
    return this.backlogBytes + this.keptBytes
  }

  protected whenSent(callback: () => void): void {
    if (this.backlogBytes > 0) this.afterDrain.push(callback)
    else if (!this.isClosed) callback()
  }

  /** Every second. */
  tick(): void {
    if (this.backlogBytes > 0 && !this.isReading && ++this.stalledS >= STALLED_MAX_S) this.destroy()
  }

  // The end -------------------------------------------------------------------------------------------------

  /** As with a socket, the replies of this turn still leave, and a reader that pauses learns of it later. */
  peerEnded(): void {
    this.hasPeerEnded = true
    this.pause(this.isPaused)
  }

  private leave(): void {
    if (this.isPaused || this.events === null) return
    this.end()
    this.tellClosed(null)
  }

  protected endNow(linger: boolean): void {
    this.writable = false
    this.whenSent(() => (linger ? this.trunk.signal(this.id, Frame.end, 0) : this.destroy(null, 0)))
  }

  refuse(message: Uint8Array): void {
    if (this.writable && this.backlogBytes === 0 && message.length <= this.credit)
      this.trunk.carry(this.id, message, 0, message.length)
    this.destroy()
  }

  destroy(reason: string | null = null, value: number = CANCELS): void {
    if (this.isClosed) return
    this.trunk.signal(this.id, Frame.close, value)
    this.shut()
    this.trunk.soon(() => this.tellClosed(reason))
  }

  /** The peer has closed it, or the trunk has ended. */
  cut(reason: string | null): void {
    if (this.isClosed) return
    this.shut()
    this.tellClosed(reason)
  }

  onClose(callback: () => void): void {
    this.afterClose.push(callback)
  }

  private shut(): void {
    this.isClosed = true
    this.writable = this.isReading = false
    for (const part of this.backlog) if (part instanceof ByteQueue) part.dispose()
    this.backlog.length = this.backlogBytes = this.afterDrain.length = 0
    this.trunk.forget(this)
    for (const act of this.afterClose.splice(0)) act()
  }

  private tellClosed(reason: string | null): void {
    const { events } = this
    this.events = null
    events?.closed(reason)
  }
}
