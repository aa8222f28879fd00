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
const READS_MAX = 32

interface Taker {
  /** Returns whether the descriptor may be read again. */
  take(bytes: Uint8Array, n: number): boolean
}

/** Passes on the `first` bytes, which the loop has just read, and those of further reads. */
export function readOn(loop: EventLoop, fd: number, first: number, taker: Taker): void {
  // A full buffer means that more is probably waiting. If not, or at the end, the next round finds out.
  for (let n = first, left = READS_MAX - 1; n > 0; left--)
    n = taker.take(loop.buffer, n) && n === loop.buffer.length && left > 0 ? loop.read(fd) : 0
}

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
    const n = isBroken ? 0 : loop.read(this.fd)
    if (n > 0) readOn(loop, this.fd, n, this)
    else this.handBack()
  }

  take(bytes: Uint8Array, n: number): boolean {
    this.read(bytes, n)
    return this.isWatched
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
