/**
 * A connection whose short requests and replies go through io_uring. Node's socket still owns the descriptor
 * and does everything else: it reads what comes in bulk or while the ring has no buffer, and writes what is
 * long or has to wait. Only one of the two reads at a time, and the socket takes over after the ring's last
 * completion, so the bytes stay in order.
 */
import type { Socket } from 'node:net'
import type { SendBatch } from '../../../net/send-batch.ts'
import { Connection } from '../connection.ts'
import { writeCopy } from '../write-copy.ts'
import { writeNow } from '../write-now.ts'
import { BUFFER_BYTES, type Receiver, type Recipient } from './receiver.ts'
import { type Origin, SEND_MAX, type Sender } from './sender.ts'

/** After so many short reads in a row, the ring reads again. The two changes cost a few reads. */
const SHORT_READS = 64
const ECONNRESET = 104

interface Rings {
  readonly receiver: Receiver
  readonly sender: Sender
  readonly batch: SendBatch
}

export class UringConnection extends Connection implements Recipient, Origin {
  isQueued = false
  private readonly rings: Rings
  /** Its place in the receiver; -1 while the socket reads, or nothing does. */
  private slot = -1
  private isCancelled = false
  private isPaused = false
  /** Whether anything was sent since the ring last delivered bytes. */
  private hasAnswered = true
  /** How many short reads are missing until the ring may read. */
  private readsMissing = 0

  constructor(accepted: Socket, rings: Rings) {
    super(accepted)
    this.rings = rings
    // The system keeps a connection open for as long as the ring reads it.
    this.onClose(() => this.cancel())
  }

  // Reading -------------------------------------------------------------------------------------------------

  override pause(paused: boolean): void {
    this.isPaused = paused
    if (this.slot >= 0) {
      if (paused) this.cancel()
    } else if (paused || this.readsMissing > 0) super.pause(paused)
    else this.enterRing()
  }

  /** The socket must be paused. */
  private enterRing(): void {
    this.readsMissing = SHORT_READS
    this.isCancelled = false
    if (this.isClosed) return
    this.slot = this.rings.receiver.start(this.fd, this)
    if (this.slot < 0) super.pause(false)
  }

  get isSilent(): boolean {
    return !this.hasAnswered && !this.keeps && !this.events?.willAnswer
  }

  cancel(): void {
    if (this.slot < 0 || this.isCancelled) return
    this.isCancelled = true
    this.rings.receiver.cancel(this.slot)
  }

  arrived(bytes: Uint8Array, n: number): void {
    this.hasAnswered = false
    if (n >= BUFFER_BYTES) this.cancel()
    super.received(bytes, n)
  }

  stopped(result: number): void {
    this.slot = -1
    // The end of the stream would drop the requests that wait. The socket finds it again after the pause.
    if (this.isPaused) return
    if (result === 0 || result === -ECONNRESET) this.peerEnded()
    else super.pause(false)
  }

  /** From the socket. */
  protected override received(bytes: Uint8Array, n: number): void {
    if (n >= BUFFER_BYTES || this.isPaused) this.readsMissing = SHORT_READS
    else if (--this.readsMissing === 0) {
      super.pause(true)
      this.enterRing()
    }
    super.received(bytes, n)
  }

  // Writing -------------------------------------------------------------------------------------------------

  protected override sendNow(buf: Uint8Array, start: number, end: number): boolean {
    return this.queue(buf, start, end) || super.sendNow(buf, start, end)
  }

  protected override pass(bytes: Uint8Array): void {
    if (!this.queue(bytes, 0, bytes.length)) super.pass(bytes)
  }

  /** Returns false if the socket must write the bytes; what was queued before has then left. */
  private queue(buf: Uint8Array, start: number, end: number): boolean {
    const { sender, batch } = this.rings
    const { socket } = this
    const isShort = end - start <= SEND_MAX
    this.hasAnswered = true
    if (this.isQueued || (isShort && !sender.hasRoom(end - start))) sender.submit()
    if (!isShort || !batch.isOpen || socket.writableLength > 0 || !socket.writable) return false
    sender.add(this, buf, start, end)
    return true
  }

  writeNow(bytes: Uint8Array, n: number): number {
    return writeNow(this.socket, this.fd, bytes, 0, n)
  }

  refused(bytes: Uint8Array): void {
    if (this.socket.writable) writeCopy(this.socket, bytes)
  }

  stalled(): void {
    if (this.socket.writableLength > 0) this.events?.stalled?.()
  }

  /** Whatever else happens to the socket follows the queued send. */
  private settle(): void {
    if (this.isQueued) this.rings.sender.submit()
  }

  override write(buf: Uint8Array, start: number, end: number, taken?: () => void): boolean {
    this.settle()
    return super.write(buf, start, end, taken)
  }

  /** Every orderly end of a connection passes here, and so does the wait for its bytes to leave. */
  protected override whenReleased(act: () => void): void {
    this.settle()
    super.whenReleased(act)
  }

  override destroy(): void {
    this.settle()
    this.cancel()
    super.destroy()
  }
}
