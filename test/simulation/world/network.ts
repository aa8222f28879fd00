/*
 * TCP in memory: bytes arrive in order, late and in pieces of random size. A sender has to wait when its peer
 * does not read; between hosts that are cut off from each other nothing arrives until they are joined again.
 */
import type { DialEvents } from '../../../shared/ports/dial.ts'
import type { Accepted, ConnectionEvents } from '../../../shared/ports/network.ts'
import type { Random } from '../../../shared/ports/random.ts'
import type { Keeper, ReplyBarrier, Transport } from '../../../shared/ports/transport.ts'
import type { VirtualClock } from '../clock.ts'
import type { Life } from './life.ts'

/** How many bytes the system accepts before a sender has to wait; also the size of a read. */
const WINDOW = 16 * 1024
const RETRANSMIT_MS = 200
const NOTHING = Buffer.alloc(0)

export class VirtualNetwork {
  readonly time: VirtualClock
  readonly random: Random
  private readonly listening = new Map<string, { life: Life; accept: (connection: Accepted) => void }>()
  /** `from>to` for each direction that loses everything. */
  private readonly lossy = new Set<string>()
  private nextPort = 30_000

  constructor(time: VirtualClock, random: Random) {
    this.time = time
    this.random = random
  }

  /** Nothing gets from one host to the other, until `heal`. */
  cut(from: string, to: string): void {
    this.lossy.add(`${from}>${to}`)
  }

  heal(): void {
    this.lossy.clear()
  }

  /** Calls `arrive` when a packet has got through. */
  carry(from: string, to: string, arrive: () => void): void {
    if (this.lossy.has(`${from}>${to}`)) this.time.after(RETRANSMIT_MS, () => this.carry(from, to, arrive))
    else this.time.after(0.05 + this.random.below(500) / 1000, arrive)
  }

  /** Returns the function that stops listening; null if the address is in use. */
  listen(life: Life, port: number, accept: (connection: Accepted) => void): (() => void) | null {
    const address = `${life.host}:${port}`
    if (this.listening.has(address)) return null
    this.listening.set(address, { life, accept })
    const stop = (): void => {
      if (life.atEnd.delete(stop)) this.listening.delete(address)
    }
    life.atEnd.add(stop)
    return stop
  }

  dial(life: Life, host: string, port: number, events: DialEvents): Transport {
    const near = new Socket(this, life, `${life.host}:${this.nextPort++}`, host, port)
    let reason: string | null = null
    near.onClose(() => events.closed(reason))
    this.carry(life.host, host, () => {
      if (near.isClosed) return
      const listener = this.listening.get(near.addr)
      if (listener === undefined) reason = 'Connection refused'
      else {
        const far = new Socket(this, listener.life, near.addr, life.host, Number(near.laddr.split(':')[1]))
        far.peer = near
        near.peer = far
        listener.accept(far)
      }
      this.carry(host, life.host, () => {
        if (reason !== null) near.destroy()
        if (near.isClosed) return
        near.open({ data: events.data, closed() {} })
        events.opened(near, near.addr, near.laddr)
      })
    })
    return near
  }
}

/** One end of a connection. */
class Socket implements Accepted, Keeper {
  readonly fd = -1
  readonly remoteHost: string
  readonly addr: string
  readonly laddr: string
  peer: Socket | null = null
  barrier: ReplyBarrier | null = null
  isClosed = false
  private readonly network: VirtualNetwork
  private readonly life: Life
  private events: ConnectionEvents | null = null
  private paused = false
  /** Sent and not read yet. The first `WINDOW` bytes are the system's, and outlive the process. */
  private unread: Buffer = NOTHING
  private carrying = false
  /** Whether the end of the stream follows `unread`. */
  private ended = false
  private readonly kept: Buffer[] = []
  private readonly onDrained: (() => void)[] = []
  private readonly onClosed: (() => void)[] = []

  constructor(network: VirtualNetwork, life: Life, laddr: string, host: string, port: number) {
    this.network = network
    this.life = life
    this.laddr = laddr
    this.remoteHost = host
    this.addr = `${host}:${port}`
    life.atEnd.add(this.destroy)
    if (!life.alive) this.destroy()
  }

  open(events: ConnectionEvents): void {
    this.events = events
    this.onClose(events.closed)
    this.peer?.transmit()
  }

  onClose(callback: () => void): void {
    this.onClosed.push(callback)
  }

  get keeps(): boolean {
    return this.kept.length > 0
  }

  send(buf: Uint8Array, start: number, end: number): boolean {
    if (!this.keeps && !this.barrier?.holds()) return this.write(buf, start, end)
    this.kept.push(Buffer.from(buf.subarray(start, end)))
    this.barrier!.keep(this)
    return true
  }

  release(): void {
    const bytes = this.kept.shift()
    if (bytes !== undefined) this.write(bytes, 0, bytes.length)
  }

  write(buf: Uint8Array, start: number, end: number, taken?: () => void): boolean {
    if (this.ended) return true
    this.unread = Buffer.concat([this.unread, buf.subarray(start, end)])
    this.transmit()
    if (taken === undefined || this.pending() === 0) return true
    this.onDrained.push(taken)
    return false
  }

  pending(): number {
    return Math.max(0, this.unread.length - WINDOW) + this.kept.reduce((sum, { length }) => sum + length, 0)
  }

  drained(callback: () => void): void {
    if (this.pending() === 0) callback()
    else this.onDrained.push(callback)
  }

  refuse(message: Uint8Array): void {
    this.write(message, 0, message.length)
    this.destroy()
  }

  end(linger = false): void {
    if (!linger) this.events = null
    this.drained(() => {
      if (!linger) return this.destroy()
      this.ended = true
      this.transmit()
    })
  }

  readonly destroy = (): void => {
    if (this.isClosed) return
    this.isClosed = true
    this.ended = true
    this.events = null
    this.kept.length = 0
    this.onDrained.length = 0
    this.unread = this.unread.subarray(0, WINDOW)
    this.life.atEnd.delete(this.destroy)
    this.transmit()
    this.life.soon(() => {
      for (const callback of this.onClosed.splice(0)) callback()
    })
  }

  pause(paused: boolean): void {
    this.paused = paused
    this.peer?.transmit()
  }

  keepAlive(): void {}

  certificateNames(): string[] {
    return []
  }

  private transmit(): void {
    const { peer } = this
    if (this.carrying || peer === null || (this.unread.length === 0 && !this.ended)) return
    this.carrying = true
    this.network.carry(this.life.host, this.remoteHost, () => {
      this.carrying = false
      this.arrive(peer)
    })
  }

  private arrive(peer: Socket): void {
    if (peer.isClosed || peer.paused || peer.events === null) return
    if (this.unread.length === 0) return peer.destroy()
    const { random } = this.network
    const most = Math.min(this.unread.length, WINDOW)
    const n = random.below(4) === 0 ? 1 + random.below(most) : most
    // As from a real socket: the buffer is full only if more may be waiting.
    const chunk = Buffer.alloc(Math.min(n + 1, WINDOW))
    this.unread.copy(chunk, 0, 0, n)
    this.unread = this.unread.subarray(n)
    this.transmit()
    peer.events.data(chunk, n)
    if (this.pending() === 0) for (const callback of this.onDrained.splice(0)) callback()
  }
}
