/*
 * TCP in memory: bytes arrive in order, late and in pieces of random size. A sender has to wait when its peer
 * does not read; between hosts that are cut off from each other nothing arrives until they are joined again.
 * A lost packet is sent again, so it only delays what follows it.
 */
import { latin1 } from '../../../shared/bytes/text.ts'
import { HoldingConnection } from '../../../shared/net/holding-connection.ts'
import { type DialEvents, REFUSED } from '../../../shared/ports/dial.ts'
import type { Accepted, ConnectionEvents } from '../../../shared/ports/network.ts'
import type { Random } from '../../../shared/ports/random.ts'
import type { VirtualClock } from './clock.ts'
import type { Life } from './life.ts'

const RETRANSMIT_MS = 200
const RESET = 'Connection reset by peer'
const READ_BUFFER = Buffer.alloc(16 * 1024)

export class VirtualNetwork {
  readonly time: VirtualClock
  readonly random: Random
  /** The ends of all open connections. */
  readonly sockets = new Set<Socket>()
  /** How many bytes the system accepts before a sender has to wait; also the size of a read. */
  window = READ_BUFFER.length
  /** The least time that a packet takes, how much longer it may take, and how many of a thousand are lost. */
  fastestMs = 0.05
  slowestMs = 0.5
  lostPerMille = 0
  /** Whether a read may get only a part of what has arrived. */
  splitsPackets = true
  /** Clients that a partition treats like the host that they stand beside. */
  readonly beside = new Map<string, string>()
  /** Where hosts are on a line, in the ms that a packet takes. Any other host is near to all. */
  readonly places = new Map<string, number>()
  /** Host names, with their addresses. */
  readonly names = new Map<string, string>()
  private readonly listening = new Map<string, { life: Life; accept: (connection: Socket) => void }>()
  /** `from>to` for each direction that loses everything. */
  private readonly lossy = new Set<string>()
  /** By `from>to`: the error of each attempt to connect. */
  private readonly rejected = new Map<string, string>()
  /** The hosts without power. */
  private readonly unplugged = new Set<string>()
  /** By host: what it may send in a millisecond, over all its connections, and until when that is used up. */
  readonly slowLinks = new Map<string, { bytesPerMs: number; busyUntil: number }>()
  private nextPort = 30_000

  constructor(time: VirtualClock, random: Random) {
    this.time = time
    this.random = random
  }

  /** Nothing gets from one host to the other, until `heal`. */
  cut(from: string, to: string): void {
    this.lossy.add(`${from}>${to}`)
  }

  isCut(from: string, to: string): boolean {
    return this.lossy.has(`${from}>${to}`)
  }

  /** A firewall resets the connections between two hosts, and rejects new ones from the first, until `heal`. */
  reject(from: string, to: string, reason = REFUSED): void {
    this.rejected.set(`${from}>${to}`, reason)
    for (const socket of this.sockets)
      if (socket.life.host === from && socket.remoteHost === to) socket.reset()
  }

  heal(): void {
    this.rejected.clear()
    this.lossy.clear()
  }

  unplug(host: string): void {
    this.unplugged.add(host)
    for (const socket of this.sockets) if (socket.life.host === host) socket.vanish()
  }

  plugIn(host: string): void {
    this.unplugged.delete(host)
  }

  /** Calls `arrive` when a packet has got through, unless its sender has given up by then. */
  carry(from: string, to: string, arrive: () => void, wanted: () => boolean): void {
    const { beside, lossy, random, time } = this
    const cut = lossy.size > 0 && lossy.has(`${beside.get(from) ?? from}>${beside.get(to) ?? to}`)
    if (cut || this.unplugged.has(to) || (this.lostPerMille > 0 && random.below(1000) < this.lostPerMille)) {
      time.after(RETRANSMIT_MS, () => wanted() && this.carry(from, to, arrive, wanted))
      return
    }
    const distanceMs = Math.abs(this.places.get(from)! - this.places.get(to)!) || 0
    const jitterMs = (this.slowestMs * random.below(1000)) / 1000
    time.after(distanceMs + this.queueMs(from) + this.fastestMs + jitterMs, arrive)
  }

  private queueMs(from: string): number {
    return this.slowLinks.size === 0
      ? 0
      : Math.max(0, (this.slowLinks.get(from)?.busyUntil ?? 0) - this.time.now)
  }

  /** Bytes have got through, and a slow link makes the next ones wait for that. */
  carried(from: string, bytes: number): void {
    const link = this.slowLinks.get(from)
    if (link !== undefined) link.busyUntil = Math.max(link.busyUntil, this.time.now) + bytes / link.bytesPerMs
  }

  /** Returns the function that stops listening; null if the address is in use. */
  listen(life: Life, port: number, accept: (connection: Socket) => void): (() => void) | null {
    const address = `${life.host}:${port}`
    if (this.listening.has(address)) return null
    this.listening.set(address, { life, accept })
    const stop = (): void => {
      if (life.atEnd.delete(stop)) this.listening.delete(address)
    }
    life.atEnd.add(stop)
    return stop
  }

  dial(life: Life, name: string, port: number, events: DialEvents): Socket {
    const host = this.names.get(name) ?? name
    const near = new Socket(this, life, `${life.host}:${this.nextPort++}`, host, port)
    const wanted = (): boolean => !near.isClosed
    const rejection = this.rejected.get(`${life.host}>${host}`)
    const answered = (): void => {
      if (near.peer === null) near.fail(rejection ?? REFUSED)
      if (near.isClosed) return
      near.open({ data: events.data, closed() {} })
      events.opened(near, near.addr, near.laddr)
    }
    const asked = (): void => {
      if (near.isClosed) return
      const listener = this.listening.get(near.addr)
      if (listener !== undefined && rejection === undefined) {
        const far = new Socket(this, listener.life, near.addr, life.host, Number(near.laddr.split(':')[1]))
        far.peer = near
        near.peer = far
        listener.life.now(() => listener.accept(far))
      }
      this.carry(host, life.host, () => life.now(answered), wanted)
    }
    near.onClose(() => events.closed(near.failure))
    this.carry(life.host, host, asked, wanted)
    return near
  }
}

/** One end of a connection. */
export class Socket extends HoldingConnection implements Accepted {
  readonly fd = -1
  readonly remoteHost: string
  readonly addr: string
  readonly laddr: string
  peer: Socket | null = null
  isClosed = false
  /** The system's reason, if it has closed the connection. */
  failure: string | null = null
  readonly life: Life
  /** Its system knows nothing of it any more, and answers its peer with a reset. */
  private vanished = false
  private readonly network: VirtualNetwork
  private events: ConnectionEvents | null = null
  private paused = false
  /** Sent and not read yet, as Latin-1. The first `window` bytes are the system's, and outlive the process. */
  private underWay = ''
  /** Sent by a thread that is still working (`Life.work`), so that it is not under way yet. */
  private unsent = ''
  private carrying = false
  /** Takes what the peer has posted. */
  onMessage: (message: never) => void = () => {}
  private readonly posted: unknown[] = []
  /** Whether the end of the stream follows `underWay`. */
  private ended = false
  private readonly onDrained: (() => void)[] = []
  private readonly onClosed: (() => void)[] = []

  constructor(network: VirtualNetwork, life: Life, laddr: string, host: string, port: number) {
    super()
    this.network = network
    this.life = life
    this.laddr = laddr
    this.remoteHost = host
    this.addr = `${host}:${port}`
    network.sockets.add(this)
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

  protected get writable(): boolean {
    return !this.ended
  }

  protected sendNow(buf: Uint8Array, start: number, end: number): boolean {
    return this.write(buf, start, end)
  }

  protected pass(bytes: Uint8Array): void {
    this.write(bytes, 0, bytes.length)
  }

  write(buf: Uint8Array, start: number, end: number, taken?: () => void): boolean {
    if (this.ended) return true
    const text = latin1(buf, start, end - start)
    if (this.life.isWorking || this.unsent !== '') {
      if (this.unsent === '') this.life.now(this.endWork)
      this.unsent += text
      return true
    }
    this.underWay += text
    this.transmit()
    if (taken === undefined || this.underWay.length <= this.network.window) return true
    this.onDrained.push(taken)
    return false
  }

  private readonly endWork = (): void => {
    this.underWay += this.unsent
    this.unsent = ''
    this.transmit()
  }

  /** For models, which need no bytes: a value in a packet of its own. It is lost if either end closes first. */
  post(message: unknown): void {
    this.posted.push(message)
    this.network.carry(this.life.host, this.remoteHost, this.arrivePosted, this.isOpen)
  }

  private readonly isOpen = (): boolean => !this.isClosed

  private readonly arrivePosted = (): void => {
    const peer = this.peer!
    const message = this.posted.shift() as never
    if (peer.vanished) this.bounce()
    else peer.life.now(() => this.isClosed || peer.isClosed || peer.onMessage(message))
  }

  private bounce(): void {
    this.network.carry(this.remoteHost, this.life.host, () => this.fail(RESET), this.wantsToSend)
  }

  pending(): number {
    return Math.max(0, this.underWay.length - this.network.window) + this.keptBytes
  }

  protected whenSent(callback: () => void): void {
    if (this.underWay.length <= this.network.window) callback()
    else this.onDrained.push(callback)
  }

  refuse(message: Uint8Array): void {
    this.write(message, 0, message.length)
    this.destroy()
  }

  protected stopReading(): void {
    this.events = null
  }

  protected endNow(linger: boolean): void {
    this.whenSent(() => {
      if (!linger) return this.destroy()
      this.ended = true
      this.transmit()
    })
  }

  readonly destroy = (): void => {
    if (this.isClosed) return
    this.isClosed = true
    this.closedAt = this.network.time.now
    this.ended = true
    this.events = null
    this.onDrained.length = 0
    this.underWay = this.underWay.slice(0, this.network.window)
    this.life.atEnd.delete(this.destroy)
    this.network.sockets.delete(this)
    this.transmit()
    this.life.soon(() => {
      for (const callback of this.onClosed.splice(0)) callback()
    })
  }

  fail(reason: string): void {
    if (this.isClosed) return
    this.failure = reason
    this.vanish()
  }

  /** Closes this end without a word to the peer. */
  vanish(): void {
    this.vanished = true
    this.destroy()
  }

  /** Something between the two ends has reset the connection. */
  reset(): void {
    this.fail(RESET)
    this.peer?.fail(RESET)
  }

  pause(paused: boolean): void {
    this.paused = paused
    this.peer?.transmit()
  }

  keepAlive(): void {}

  certificateNames(): string[] {
    return []
  }

  private readonly transmit = (): void => {
    if (this.carrying || this.vanished || this.peer === null || (this.underWay.length === 0 && !this.ended))
      return
    this.carrying = true
    this.network.carry(this.life.host, this.remoteHost, this.arrive, this.wantsToSend)
  }

  private readonly wantsToSend = (): boolean => !this.vanished && !(this.isClosed && this.peer!.isClosed)

  /** Bytes wait in the receiver's kernel, so a row of long commands cannot keep overtaking them. */
  private metWork = false
  private closedAt = Number.POSITIVE_INFINITY
  private readonly arriveAtOnce = (): void =>
    this.carrying || this.underWay === '' ? this.transmit() : this.arrive()

  private readonly arrive = (): void => {
    const peer = this.peer!
    if (this.life.blockedMs > 0)
      return this.network.time.after(Math.min(this.life.blockedMs, 50), this.arrive)
    this.carrying = false
    if (this.vanished) return
    if (peer.vanished) this.bounce()
    if (peer.isClosed || peer.paused || peer.events === null) return
    const isPassedOver = this.metWork && peer.life.isWorking
    this.metWork = peer.life.isWorking
    if (peer.life.isPaused) return peer.life.now(isPassedOver ? this.arriveAtOnce : this.transmit)
    if (this.underWay.length === 0) return this.unsent !== '' && this.life.alive ? undefined : peer.destroy()
    const { random, splitsPackets } = this.network
    const most = Math.min(this.underWay.length, this.network.window)
    // If their sender has died while they were held up, all its bytes and its end arrive together.
    const isOldEnd = !this.life.alive && this.network.time.now - this.closedAt > RETRANSMIT_MS / 4
    const n = splitsPackets && !isOldEnd && random.below(4) === 0 ? 1 + random.below(most) : most
    // The slice flattens the string. If latin1Write has to, and that collects garbage, V8 may abort.
    const { underWay } = this
    this.underWay = underWay.slice(n)
    READ_BUFFER.latin1Write(underWay, 0, n)
    this.network.carried(this.life.host, n)
    this.transmit()
    peer.events.data(READ_BUFFER, n)
    if (isOldEnd && this.underWay === '' && !peer.paused && peer.life.alive) peer.destroy()
    if (this.onDrained.length === 0 || this.underWay.length > this.network.window) return
    for (const callback of this.onDrained.splice(0)) this.life.now(callback)
  }
}
