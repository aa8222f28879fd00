/**
 * The sockets of replicas to which the worker of a snapshot writes. Each is a descriptor of the worker's own
 * for a connection that the main thread also has open, reads from, and later writes to again. If a socket
 * fails, the worker forgets it; the main thread notices by itself.
 */
import { Socket } from 'node:net'
import { writeNow } from '../../../shared/io/net/write-now.ts'
import { BUFFER_SIZE } from '../../rdb/write/rdb-writer.ts'

/** The most bytes that may wait for the slowest replica. */
const BEHIND_MAX = 256 * 1024
/** How often the main thread is informed of progress, ms. */
const REPORT_MS = 50

export class ReplicaSockets {
  private readonly sockets: Map<number, Socket>
  private readonly spare: Buffer<ArrayBuffer>[]
  private readonly sent: (bytes: number) => void
  private readonly room: () => void
  /** Bytes that some socket has not accepted yet; bytes that all have accepted since the last report. */
  private waiting: number
  private unreported: number
  private reportedAt: number
  private ended: (() => void) | null

  /**
   * `sent` is called periodically with the number of bytes that all sockets have accepted, `room` when more
   * can be written.
   */
  constructor(descriptors: readonly number[], sent: (bytes: number) => void, room: () => void) {
    this.sockets = new Map()
    this.spare = []
    this.sent = sent
    this.room = room
    this.waiting = 0
    this.unreported = 0
    this.reportedAt = 0
    this.ended = null
    for (const fd of descriptors) {
      const socket = new Socket({ fd, readable: false, writable: true })
      socket.on('error', () => this.leave(fd))
      this.sockets.set(fd, socket)
    }
  }

  get hasRoom(): boolean {
    return this.waiting < BEHIND_MAX
  }

  /** Sends `chunk[0, length)`, at most `BUFFER_SIZE` bytes, which are valid only during the call. */
  write(chunk: Uint8Array, length: number): void {
    if (this.sockets.size === 0) return
    const behind: [Socket, number][] = []
    for (const [fd, socket] of this.sockets) {
      const accepted = writeNow(socket, fd, chunk, 0, length)
      if (accepted < length) behind.push([socket, accepted])
    }
    this.waiting += length
    if (behind.length === 0) this.took(length)
    else this.queue(chunk.subarray(0, length), behind)
  }

  /** Lets a copy of the bytes wait for these sockets, each from the position that it has reached. */
  private queue(bytes: Uint8Array, behind: readonly [Socket, number][]): void {
    const { length } = bytes
    const block = this.spare.pop() ?? Buffer.allocUnsafeSlow(BUFFER_SIZE)
    block.set(bytes)
    let users = behind.length
    const taken = (): void => {
      if (--users > 0) return
      this.spare.push(block)
      this.took(length)
    }
    for (const [socket, from] of behind) socket.write(block.subarray(from, length), taken)
  }

  private took(length: number): void {
    const { hasRoom } = this
    this.waiting -= length
    this.unreported += length
    if (performance.now() - this.reportedAt >= REPORT_MS) this.report()
    if (this.ended === null) {
      if (!hasRoom && this.hasRoom) this.room()
    } else if (this.waiting === 0) this.close(this.ended)
  }

  private report(): void {
    this.sent(this.unreported)
    this.unreported = 0
    this.reportedAt = performance.now()
  }

  /** Stops writing to this socket. */
  leave(descriptor: number): void {
    this.sockets.get(descriptor)?.destroy()
    this.sockets.delete(descriptor)
  }

  /** Closes the descriptors when all bytes have been accepted, then calls `done`. */
  end(done: () => void): void {
    if (this.waiting === 0) this.close(done)
    else this.ended = done
  }

  private close(done: () => void): void {
    this.report()
    this.abandon()
    done()
  }

  abandon(): void {
    for (const { buffer } of this.spare.splice(0)) buffer.transfer(0)
    for (const descriptor of [...this.sockets.keys()]) this.leave(descriptor)
  }
}
