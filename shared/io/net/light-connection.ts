/**
 * An accepted connection that is only a descriptor in our event loop. Many applications connect for each web
 * request, and Node's socket then costs more than the requests. This class knows the usual life of such a
 * connection: reads, writes that the system takes whole, and an end that the peer begins. For anything else
 * it becomes a `Connection`, so back pressure and errors have one implementation.
 */
import { Socket } from 'node:net'
import type { ConnectionEvents, Incoming } from '../../ports/network.ts'
import type { EventLoop, Watcher } from '../loop/event-loop.ts'
import { depart } from './closing.ts'
import { Connection } from './connection.ts'
import { Greeting } from './greeting.ts'
import { readOn } from './socket-reader.ts'
import { writeToDescriptor } from './write-now.ts'

export class LightConnection implements Incoming, Watcher {
  readonly fd: number
  readonly addr: string
  readonly laddr: string
  private readonly loop: EventLoop
  private full: Connection | null = null
  private events: ConnectionEvents | null = null
  private readonly greeting = new Greeting((bytes, n) => this.events?.data(bytes, n))
  private readonly afterClose: (() => void)[] = []
  private isWatched = false
  private hasPeerEnded = false
  private isEnded = false

  constructor(loop: EventLoop, fd: number, addr: string, laddr: string) {
    this.loop = loop
    this.fd = fd
    this.addr = addr
    this.laddr = laddr
  }

  get remoteHost(): string {
    return this.addr.slice(0, this.addr.indexOf(':'))
  }

  get isClosed(): boolean {
    return this.full?.isClosed ?? this.isEnded
  }

  /** Returns null if it has ended as a light one. */
  grow(): Connection | null {
    if (this.full !== null || this.isEnded) return this.full
    this.unwatch()
    const options = { fd: this.fd, readable: true, writable: true, allowHalfOpen: true, pauseOnCreate: true }
    this.full = new Connection(new Socket(options))
    this.full.onClose(() => this.gone())
    if (this.events !== null) this.open(this.events)
    return this.full
  }

  open(events: ConnectionEvents): void {
    this.events = events
    if (this.full !== null) {
      const data = (bytes: Uint8Array, n: number): void => {
        this.greeting.flush()
        events.data(bytes, n)
      }
      this.full.open({ data, ended: () => this.leave(), closed: () => this.tellClosed() })
    } else if (this.loop.watch(this.fd, this)) this.isWatched = true
    else this.grow()
  }

  readable(isBroken: boolean): void {
    const { fd, loop } = this
    const n = isBroken ? -1 : loop.read(fd)
    if (n < 0) this.grow()
    else if (n === 0) this.peerEnded()
    else readOn(loop, fd, n, this)
  }

  take(bytes: Uint8Array, n: number): boolean {
    this.greeting.receive(bytes, n)
    return this.isWatched
  }

  private peerEnded(): void {
    this.unwatch()
    if (this.greeting.delays(() => this.peerEnded())) return
    this.loop.soon(() => this.full !== null || this.leave() || this.end())
  }

  /** Returns like `ConnectionEvents.ended`. */
  private leave(): boolean {
    if (this.hasPeerEnded) return true
    this.hasPeerEnded = true
    this.greeting.flush()
    return this.events?.ended?.() === true
  }

  send(buf: Uint8Array, start: number, end: number): boolean {
    const rest =
      this.full === null && !this.isEnded ? start + writeToDescriptor(this.fd, buf, start, end) : start
    return rest === end || (this.grow()?.send(buf, rest, end) ?? true)
  }

  pending(): number {
    return this.full?.pending() ?? 0
  }

  progress(): number {
    return this.full?.progress() ?? 0
  }

  drained(callback: () => void): void {
    if (this.full === null) callback()
    else this.full.drained(callback)
  }

  cork(): void {
    if (!this.hasPeerEnded) this.grow()?.cork()
  }

  /** After the peer's end nothing is unread, so closing resets nothing. */
  end(linger = false): void {
    if (this.full !== null || !this.hasPeerEnded) return this.grow()?.end(linger)
    if (this.isEnded) return
    this.isEnded = true
    depart(() => {
      this.loop.sockets.close(this.fd)
      this.loop.soon(() => this.gone())
    })
  }

  destroy(): void {
    this.grow()?.destroy()
  }

  refuse(message: Uint8Array): void {
    this.grow()?.refuse(message)
  }

  pause(paused: boolean): void {
    if (paused || this.full !== null) this.grow()?.pause(paused)
  }

  /** A light one has inherited it from the listening socket. */
  keepAlive(ms: number): void {
    this.full?.keepAlive(ms)
  }

  certificateNames(): string[] {
    return []
  }

  onClose(callback: () => void): void {
    this.afterClose.push(callback)
  }

  private unwatch(): void {
    if (this.isWatched) this.loop.unwatch(this.fd)
    this.isWatched = false
  }

  private tellClosed(): void {
    this.greeting.flush()
    const { events } = this
    this.events = null
    events?.closed()
  }

  private gone(): void {
    this.tellClosed()
    for (const act of this.afterClose.splice(0)) act()
  }
}
