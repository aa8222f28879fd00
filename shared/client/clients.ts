/**
 * All connections of a process: their IDs, lookup, and messages that commands of one connection send to
 * others.
 */
import { SPARE_MIN } from '../bytes/spare-buffers.ts'
import type { Transport } from '../ports/transport.ts'
import type { ReplyWriter } from '../resp/reply-writer.ts'
import { Client, clientState } from './client.ts'
import { REFERENCE_BYTES, type Share, Shares } from './shares.ts'
import { Tally } from './tally.ts'

/** Queueing a message costs as much as this many bytes of a reply. */
const MESSAGE_WORK = 1024
/** A long message is stored once if its copies would take this much. */
const SHARED_COPIES_MIN = 256 * 1024

/** A message that waits for the end of a reply; the `last` ones follow all others. */
type Deferred = { readonly bytes: Uint8Array; readonly last: boolean }

export class Clients {
  readonly byId: Map<number, Client>
  readonly tally: Tally
  /** The client whose request is running, and the writer of its reply. */
  current: Client | null
  /** Messages that the current client has caused for itself; `settle` writes them after the reply. */
  readonly own: Deferred[]
  /** The client whose script is suspended: its reply is incomplete, although others are served. */
  suspended: Client | null
  /** Grows by `MESSAGE_WORK` with each queued message, and wraps around at some limit. */
  delivered: number
  readonly shares: Shares = new Shares()
  /** The memory of the messages since the last `drain`. Each beyond `muchQueued` calls `onMuchQueued`. */
  queuedBytes = 0
  muchQueued: number = Number.POSITIVE_INFINITY
  onMuchQueued: () => void = () => {}
  /** The messages for the suspended client. */
  private readonly parked: Deferred[]
  private readonly writer: ReplyWriter
  private nextId: number
  private waiting: Client[]

  constructor(writer: ReplyWriter) {
    this.byId = new Map()
    this.tally = new Tally()
    this.current = null
    this.own = []
    this.suspended = null
    this.parked = []
    this.delivered = 0
    this.writer = writer
    this.nextId = 1
    this.waiting = []
  }

  /** Whether they are so many that INFO must not look at each, and may be asked for by all at once. */
  get areMany(): boolean {
    return this.byId.size > 100
  }

  /** Lets IDs begin at a random place, so that one of another server or run names no client here. */
  numberFor(runId: string): void {
    this.nextId = 2 ** 32 + Number.parseInt(runId.slice(0, 11), 16)
  }

  /** Gives a new client the ID that it had on an earlier connection, unless that is taken. */
  renumber(client: Client, id: number): void {
    if (this.byId.get(id)?.has(clientState.closed) === false) return
    this.byId.delete(client.id)
    client.id = id
    this.byId.set(id, client)
  }

  add(transport: Transport, addr: string, laddr: string, unixSocket: boolean, now: number): Client {
    while (this.byId.has(this.nextId)) this.nextId++
    const client = new Client(this.nextId++, transport, addr, laddr, unixSocket, now)
    this.byId.set(client.id, client)
    this.tally.add(client)
    return client
  }

  remove(client: Client): void {
    client.set(clientState.closed)
    if (this.byId.get(client.id) === client) this.byId.delete(client.id)
    this.tally.remove(client)
  }

  /**
   * Queues `bytes` for `client`, independent of its replies. If that is the current client, they follow the
   * complete reply of the running command, so that they never appear inside the reply of an EXEC: the engine
   * calls `settle` after each command that left something in `own`. There, those that are `last` follow all
   * others, as invalidations do in Redis. The bytes are copied.
   */
  queue(client: Client, bytes: Uint8Array, last = false): void {
    if (client.has(clientState.closed)) return
    this.delivered = (this.delivered + MESSAGE_WORK) & 0x3fffffff
    if (client === this.suspended) this.parked.push({ bytes: new Uint8Array(bytes), last })
    else if (client === this.current) this.own.push({ bytes: new Uint8Array(bytes), last })
    else this.append(client, bytes)
  }

  private append(client: Client, bytes: Uint8Array): void {
    if (client.outLength === 0) this.waiting.push(client)
    client.append(bytes)
    this.queuedBytes += bytes.length
    if (this.queuedBytes > this.muchQueued) this.onMuchQueued()
  }

  /** For `queueShared`, or null if copies are better. The first byte, which tells RESP3, is not shared. */
  shareOf(message: Uint8Array, receivers: number): Share | null {
    const isWorthIt = message.length > SPARE_MIN && message.length * (receivers - 1) >= SHARED_COPIES_MIN
    if (!isWorthIt || !Number.isFinite(this.muchQueued)) return null
    this.queuedBytes += message.length
    return this.shares.ofMessage(message.subarray(1))
  }

  /** `queue` for a message with a share. */
  queueShared(client: Client, message: Uint8Array, share: Share): void {
    const isInReply = client === this.suspended || client === this.current || client.has(clientState.replying)
    if (isInReply || client.has(clientState.closed) || !client.transport.share)
      return this.queue(client, message)
    this.queuedBytes += REFERENCE_BYTES
    this.queue(client, message.subarray(0, 1))
    client.insert(share)
  }

  /**
   * Writes the messages that the current client caused for itself, also while its replies are discarded.
   * Those that follow a reply in pieces wait for its end.
   */
  settle(): void {
    const { own, writer } = this
    const client = this.current!
    const muted = writer.beginPush()
    for (const { bytes } of own.sort((a, b) => Number(a.last) - Number(b.last))) {
      if (client.has(clientState.replying)) this.append(client, bytes)
      else writer.raw(bytes)
    }
    writer.endPush(muted)
    own.length = 0
  }

  /** The client's script is suspended: all messages for it wait until `complete`. */
  suspend(client: Client): void {
    this.suspended = client
    if (client === this.current) for (const message of this.own.splice(0)) this.parked.push(message)
  }

  /** The command that was suspended has ended, and its client is the current one again. */
  complete(): void {
    this.suspended = null
    for (const message of this.parked.splice(0)) this.own.push(message)
  }

  /**
   * Sends everything queued in this turn; then calls `check` for each client, to apply output buffer limits.
   */
  drain(check: (client: Client) => void): void {
    this.queuedBytes = 0
    if (this.waiting.length === 0) return
    const waiting = this.waiting
    this.waiting = []
    for (const client of waiting) {
      if (client.has(clientState.closed)) continue
      if (client.has(clientState.replying)) this.waiting.push(client)
      else client.drain()
      check(client)
    }
  }
}
