/**
 * Reads a plain socket in our event loop. Node's socket still owns the descriptor. It takes over for good at
 * the end of the stream and after an error, so those have one implementation.
 */
import type { Socket } from 'node:net'
import type { EventLoop, Watcher } from '../loop/event-loop.ts'
import { own } from '../loop/own-loop.ts'
import { setPaused } from './pausing.ts'
import type { Reader } from './read-into.ts'

/** In one round, as in Node's loop. */
export const READS_MAX = 32

export class SocketReader implements Watcher {
  /** Null while Node's socket reads, which passes its bytes to the same `Reader`. */
  private loop: EventLoop | null = null
  private isWatched = false
  private fd = -1
  private readonly socket: Socket
  private readonly read: Reader

  constructor(socket: Socket, read: Reader) {
    this.socket = socket
    this.read = read
  }

  /** Takes the reading from a socket that is connected, not encrypted, and has read nothing yet. */
  takeOver(fd: number): void {
    const { socket } = this
    const destroy = socket._destroy
    if (own.loop === null) return
    this.loop = own.loop
    this.fd = fd
    socket._destroy = (error, done) => {
      this.unwatch()
      this.loop = null
      destroy.call(socket, error, done)
    }
    if (!socket.isPaused()) {
      socket.pause()
      this.pause(false)
    }
  }

  pause(paused: boolean): void {
    if (this.loop === null) setPaused(this.socket, paused)
    else if (paused) this.unwatch()
    else if (!this.isWatched) {
      this.isWatched = this.loop.watch(this.fd, this)
      if (!this.isWatched) this.handBack()
    }
  }

  readable(isBroken: boolean): void {
    const loop = this.loop!
    let n = isBroken ? 0 : loop.read(this.fd)
    if (n <= 0) return this.handBack()
    // A full buffer means that more is probably waiting. If not, or at the end, the next round finds out.
    for (let left = READS_MAX - 1; n > 0; left--) {
      this.read(loop.buffer, n)
      n = n === loop.buffer.length && left > 0 && this.isWatched ? loop.read(this.fd) : 0
    }
  }

  private unwatch(): void {
    if (this.isWatched) this.loop!.unwatch(this.fd)
    this.isWatched = false
  }

  private handBack(): void {
    this.unwatch()
    this.loop = null
    this.socket.resume()
  }
}
