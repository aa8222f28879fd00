/**
 * Replies too large to write at once. A reply of millions of elements is made in pieces from the value
 * itself, as fast as its client reads. So there is no second copy of the value in memory, and no other client
 * waits for more than a slice. The client's own further requests wait until its reply is complete.
 *
 * The reply shows the value as it was when the command ran. Before a command changes the value in place, it
 * has the rest of the reply made at once (`settle`), or the producer copies what it still needs. A value that
 * is deleted or replaced is kept until the reply is complete.
 */
import { type Client, clientState } from '../../../shared/client/client.ts'
import { ReplyWriter, replyBuffer } from '../../../shared/resp/reply-writer.ts'
import { collectionType } from '../../rdb/types/all.ts'
import type { TypeNumber } from '../../values/type-numbers.ts'
import type { ValueOwner, View } from '../../values/value-owner.ts'
import { writeRoot } from '../../values/value-owner.ts'
import { Values } from '../../values/values.ts'
import type { Server } from '../server.ts'
import { SLICE_US } from '../slices.ts'

/** The most bytes of a reply that may wait for one client. */
const WINDOW = 256 * 1024
/** A reply of more elements, or from a value of more bytes, is sent in pieces. */
const ELEMENTS = 16_384
const BYTES = 1024 * 1024
/** A piece has about this many bytes, or this many elements. */
export const PIECE_BYTES = 65_536
export const PIECE_ELEMENTS = 2048

/**
 * Makes a reply piece by piece. It stores its position as numbers, because other commands use the flyweights
 * between pieces.
 */
export interface Producer {
  /** Writes about one more piece of the value that `owner` holds; false when the reply is complete. */
  step(values: Values, owner: ValueOwner, reply: ReplyWriter): boolean
  /**
   * Called before the value changes. A producer that can copies what the rest of the reply needs and returns
   * true: the value is not read again. Otherwise the rest is made now.
   */
  detach?(values: Values, owner: ValueOwner, resp3: boolean): boolean
}

/** A large value that no record need hold any more; read-only. Root 0: no value. */
class Root implements ValueOwner {
  readonly records: View
  readonly root: number

  constructor(meta: number, root: number) {
    const valueBytes = Buffer.allocUnsafeSlow(4)
    writeRoot(valueBytes, 0, root)
    this.records = { valueBytes, valueAt: 0, valueLength: 4, meta }
    this.root = root
  }

  resizeValue(): void {
    throw new Error('a value is only read while its reply is sent')
  }

  setEncoding(): void {
    this.resizeValue()
  }
}

const NO_ROOT = new Root(0, 0)

class LargeReply {
  readonly client: Client
  root: Root
  readonly producer: Producer
  /** Whether the reply's first bytes, which the command wrote, may still be in the shared buffer. */
  fresh = true
  /** Waits until the kernel has accepted the bytes sent so far. */
  waiting = false
  /** Bytes sent, without the first ones that the command wrote. */
  bytes = 0
  /** Called with that number when the reply is complete. */
  readonly onSent: ((bytes: number) => void)[] = []

  constructor(client: Client, root: Root, producer: Producer) {
    this.client = client
    this.root = root
    this.producer = producer
  }
}

export class LargeReplies {
  /** Replies with more elements than this are made in pieces. */
  elements: number = ELEMENTS
  /** Asks for slices; set by the owner of the timer. */
  onWork: () => void = () => {}
  private readonly server: Server
  private readonly resume: (client: Client) => void
  private readonly values: Values
  private readonly writer: ReplyWriter
  private readonly pending: LargeReply[] = []
  /** Index of the reply whose turn is next. */
  private next = 0
  /** The reply that is being written. */
  private current: LargeReply | null = null
  /** Clients whose reply is complete and whose further requests are still unread. */
  private freed: Client[] = []

  constructor(server: Server, resume: (client: Client) => void) {
    this.server = server
    this.resume = resume
    this.values = new Values(server.keyspace.arena, server.keyspace.limits)
    this.writer = new ReplyWriter({
      piece() {},
      flush: (buf, start, end) => (start === end ? buf : this.send(buf, start, end)),
    })
    server.keyspace.state.onChanging = root => this.settle(root)
  }

  /** Whether a reply of this many elements and bytes should be made in pieces. */
  worthwhile(count: number, bytes: number): boolean {
    return count >= this.elements || bytes > BYTES
  }

  /** Size in bytes of a large value, whichever value a command has open. */
  footprint(type: TypeNumber, root: number): number {
    return collectionType(type).footprint(this.values, root)
  }

  /**
   * Begins a reply whose header the command has written. `meta` holds the type and encoding bits of the
   * value's record. Root 0: the producer needs no value.
   */
  start(client: Client, meta: number, root: number, producer: Producer): void {
    const { keyspace } = this.server
    this.pending.push(new LargeReply(client, new Root(meta, root), producer))
    if (root !== 0) {
      keyspace.pin(root)
      keyspace.state.replying++
    }
    client.set(clientState.replying)
    this.onWork()
  }

  /** Calls `onSent` with the size in bytes of the client's large reply when it has been sent. */
  follow(client: Client, onSent: ((bytes: number) => void) | null): void {
    const large = this.pending.find(each => each.client === client)
    if (onSent !== null) large?.onSent.push(onSent)
  }

  /** Works for a slice; true when there is more to do in a later turn. */
  slice(budgetUs = SLICE_US): boolean {
    const { pending } = this
    if (pending.length === 0) return false
    const { clock } = this.server.parts
    const until = clock.monotonicUs() + budgetUs
    for (let idle = 0; idle < pending.length;) {
      if (this.next >= pending.length) this.next = 0
      const large = pending[this.next++]!
      if (large.waiting) idle++
      else {
        idle = 0
        this.advance(large)
        if (clock.monotonicUs() >= until) return true
      }
    }
    return false
  }

  /** At the end of a turn: reads the requests that clients sent while their reply was being made. */
  work(): void {
    while (this.freed.length > 0) {
      const freed = this.freed
      this.freed = []
      for (const client of freed) this.resume(client)
    }
  }

  /** Writes and sends one piece. */
  private advance(large: LargeReply): void {
    const { client } = large
    if (!this.produce(large)) {
      this.end(large)
      return
    }
    client.lastInteraction = this.server.keyspace.state.now
    if (client.transport.pending() < WINDOW) return
    large.waiting = true
    client.transport.drained(() => {
      large.waiting = false
      this.onWork()
    })
  }

  private produce(large: LargeReply): boolean {
    const { server, writer } = this
    const { client, producer, root } = large
    if (client.has(clientState.closed)) return false
    if (large.fresh) server.reply.spill()
    large.fresh = false
    this.current = large
    writer.resp3 = client.resp3
    const more = producer.step(this.values, root, writer)
    writer.spill()
    this.current = null
    return more && !client.has(clientState.closed)
  }

  private send(buf: Uint8Array, start: number, end: number): Uint8Array {
    const large = this.current!
    large.bytes += end - start
    return this.server.outbox.send(large.client, buf, start, end) ? buf : replyBuffer()
  }

  /**
   * Called before the value at a root changes: completes the replies that are made from it, or has them copy
   * what they need.
   */
  private settle(root: number): void {
    for (let i = this.pending.length - 1; i >= 0; i--) {
      const large = this.pending[i]!
      if (large.root.root !== root) continue
      const { client, producer } = large
      if (!client.has(clientState.closed) && producer.detach?.(this.values, large.root, client.resp3)) {
        this.release(large)
        continue
      }
      while (this.produce(large));
      this.end(large)
    }
  }

  /** The reply no longer needs its value. */
  private release(large: LargeReply): void {
    const { root } = large.root
    if (root === 0) return
    const { keyspace } = this.server
    large.root = NO_ROOT
    keyspace.state.replying--
    keyspace.unpin(root)
  }

  private end(large: LargeReply): void {
    this.pending.splice(this.pending.indexOf(large), 1)
    this.release(large)
    large.client.clear(clientState.replying)
    for (const tell of large.onSent) tell(large.bytes)
    this.freed.push(large.client)
    this.onWork()
  }

  /** Forgets a closed connection. */
  disconnected(client: Client): void {
    const large = this.pending.find(large => large.client === client)
    if (large !== undefined) this.end(large)
  }
}
