/**
 * Puts the replies of all shards into the order of the client's requests.
 *
 * A push never overtakes a reply that arrived before it. Otherwise, while the reply to a GET waits for an
 * earlier one from another shard, the key's invalidation could pass it, and the client would cache the old
 * value for ever.
 */
import { ByteQueue } from '../../../shared/bytes/byte-queue.ts'
import { latin1Bytes } from '../../../shared/bytes/text.ts'
import type { Transport } from '../../../shared/ports/transport.ts'
import type { Budget } from '../budget.ts'
import { Call } from './call.ts'
import { TaskReplies } from './task-replies.ts'

export const PUSH: number = '>'.charCodeAt(0)

export class Output {
  readonly bytes: ByteQueue = new ByteQueue(true)
  /**
   * The calls whose replies are not complete in `bytes` yet, in order, and the pushes that wait among them.
   */
  readonly queue: Call[] = []
  /** The bytes that are buffered in `queue`. */
  heldBytes = 0
  readonly taskReplies: TaskReplies
  /** A reply has been passed on in part, so nothing else may be written before its end. */
  isMidReply = false
  /** How many more replies CLIENT REPLY suppresses. While there are any, every request runs as a task. */
  muted = 0
  /** A task is running. Pushes that arrive meanwhile wait until its reply has been written. */
  private isHolding = false

  constructor(budget: Budget) {
    this.taskReplies = new TaskReplies(this, budget)
  }

  /** Takes a piece of the reply to a call in the queue. */
  add(call: Call, buf: Uint8Array, from: number, to: number): void {
    if (call !== this.queue[0]) {
      this.heldBytes += to - from
      return call.keep(buf, from, to)
    }
    this.bytes.append(buf, from, to)
    this.isMidReply = !call.isAnswered
    if (this.isMidReply) return
    this.queue.shift()
    if (this.heldBytes > 0) this.advance()
  }

  /** Takes a piece of a reply that is for the proxy itself. */
  gather(call: Call, buf: Uint8Array, from: number, to: number): void {
    call.keep(buf, from, to)
    if (this.isHolding) this.taskReplies.add(to - from)
  }

  push(buf: Uint8Array, from: number, to: number): void {
    if (this.heldBytes === 0 && !this.isMidReply && !this.isHolding) return this.bytes.append(buf, from, to)
    const call = new Call()
    call.isAnswered = true
    call.keep(buf, from, to)
    this.heldBytes += to - from
    // The push goes behind the last reply that has begun to arrive, not to the end of the queue: a request
    // without a reply, such as BLPOP, may be blocked for ever.
    const after = Math.max(
      this.queue.findLastIndex(({ pieces }) => pieces !== null),
      this.isMidReply ? 0 : -1,
    )
    this.queue.splice(after + 1, 0, call)
  }

  /** Holds pushes back for a task. The queue must be empty. */
  hold(): void {
    this.isHolding = true
  }

  /** Writes a task's reply, unless CLIENT REPLY suppresses it. */
  reply(reply: Uint8Array | string): void {
    if (this.muted === 0) this.confirm(reply)
    else this.muted--
  }

  /** Writes a reply that CLIENT REPLY does not suppress, such as the confirmation of a subscription. */
  confirm(reply: Uint8Array | string): void {
    this.muted = Math.max(0, this.muted - 1)
    const bytes = typeof reply === 'string' ? latin1Bytes(reply) : reply
    this.bytes.append(bytes, 0, bytes.length)
  }

  /** Ends `hold`, and writes the pushes that have waited. */
  release(): void {
    this.isHolding = false
    this.taskReplies.clear()
    this.advance()
  }

  /**
   * Writes the waiting RESP3 pushes before the reply to HELLO 2, after which the client could not parse them.
   * Messages that are already in RESP2 stay behind that reply.
   */
  releasePushes(): void {
    for (const call of this.queue.splice(0)) {
      if (call.pieces![0]![0] === PUSH) this.pass(call)
      else this.queue.push(call)
    }
  }

  private pass(call: Call): void {
    for (const piece of call.pieces!) {
      this.bytes.append(piece, 0, piece.length)
      this.heldBytes -= piece.length
    }
    call.pieces = null
  }

  private advance(): void {
    const { queue } = this
    for (let call = queue[0]; call?.pieces; call = queue[0]) {
      this.pass(call)
      this.isMidReply = !call.isAnswered
      if (call.isAnswered) queue.shift()
    }
  }

  sendTo(client: Transport): void {
    const { bytes } = this
    if (bytes.length === 0) return
    const isFree = client.send(bytes.buf, bytes.start, bytes.end)
    bytes.drop(bytes.length)
    if (isFree) bytes.release()
    else bytes.renew()
  }
}
