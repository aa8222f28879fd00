/** One client's socket in an I/O thread: it stores what the system does not accept, and reports progress. */
import type { Socket } from 'node:net'
import { closeAfterPeer, closeAfterSending } from '../../../../shared/io/net/closing.ts'
import { setPaused } from '../../../../shared/io/net/pausing.ts'
import { writeCopy } from '../../../../shared/io/net/write-copy.ts'
import { writeNow } from '../../../../shared/io/net/write-now.ts'
import { IN_TRANSIT_BYTES } from '../../../../shared/net/holding-connection.ts'
import { Order, REPORTED_BYTES, Report } from './protocol.ts'

/** The most bytes in one report. */
const VALUE_MAX = 1 << 30

type Reporter = (kind: number, id: number, value?: number) => void

export class ServedSocket {
  readonly socket: Socket
  private readonly id: number
  /** -1 with TLS. */
  private readonly fd: number
  private readonly report: Reporter
  /** Whether the main thread wants it to be read. */
  private reads = false
  /** Bytes that it was given and has not reported as accepted. */
  private unreported = 0
  private stalled = false
  private closed = false

  /** @param fd the descriptor if bytes may be written to it, else -1 */
  constructor(id: number, socket: Socket, fd: number, report: Reporter) {
    this.id = id
    this.socket = socket
    this.fd = fd
    this.report = report
    socket.setNoDelay(true)
    socket.on('error', () => socket.destroy())
    socket.on('end', () => this.closed || report(Report.ended, id))
    socket.once('close', () => {
      this.closed = true
      report(Report.closed, id)
    })
  }

  /** Sends `buf[start, end)`, which is valid only during the call. */
  send(buf: Uint8Array, start: number, end: number): void {
    const { socket, fd } = this
    if (!socket.writable) return
    this.unreported += end - start
    const rest = fd < 0 ? start : start + writeNow(socket, fd, buf, start, end)
    if (rest < end) writeCopy(socket, buf.subarray(rest, end), this.check)
    this.check()
  }

  /** Reports when a stall begins or ends, and when enough bytes have added up. */
  private readonly check = (): void => {
    if (this.socket.destroyed) return
    const waiting = this.socket.writableLength
    // With TLS, bytes also wait for the next round, however fast the peer reads.
    const stalled = waiting > (this.fd < 0 ? IN_TRANSIT_BYTES : 0)
    if (stalled === this.stalled && this.unreported - waiting < REPORTED_BYTES) return
    this.stalled = stalled
    do {
      const bytes = Math.min(this.unreported - waiting, VALUE_MAX)
      this.unreported -= bytes
      this.report(stalled ? Report.stalled : Report.taken, this.id, bytes)
    } while (this.unreported > waiting)
  }

  /** Goes on reading after a pause for a full ring. */
  resume(): void {
    if (this.reads) this.socket.resume()
  }

  obey(order: number, value: number): void {
    const { socket } = this
    switch (order) {
      case Order.read:
        this.reads = value === 1
        setPaused(socket, !this.reads)
        break
      case Order.keepAlive:
        socket.setKeepAlive(true, value)
        break
      case Order.end:
        closeAfterSending(socket)
        break
      case Order.linger:
        socket.end()
        break
      case Order.leave:
        closeAfterPeer(socket)
        break
      case Order.destroy:
        socket.destroy()
    }
  }
}
