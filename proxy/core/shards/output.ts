/**
 * Puts the replies of all shards into the order of a client's requests. A push never overtakes a reply that
 * arrived before it: an invalidation that came first would leave the old value in the client's cache.
 */
import { ByteQueue } from '../../../shared/bytes/byte-queue.ts'
import { latin1Bytes } from '../../../shared/bytes/text.ts'
import type { Transport } from '../../../shared/ports/transport.ts'
import type { Budget } from '../budget.ts'
import { Call } from './call.ts'
import { Gathered } from './gathered.ts'

export const PUSH: number = '>'.charCodeAt(0)

export class Output {
  readonly bytes: ByteQueue = new ByteQueue(true)
  /** The calls whose replies have not left yet, and pushes that wait among them. */
  readonly queue: Call[] = []
  /** The bytes that these have. */
  heldBytes = 0
  readonly gathered: Gathered
  /** The client has a part of a reply. */
  isTorn = false
  /** How many replies CLIENT REPLY still switches off. Only errands heed that. */
  muted = 0
  /** An errand will add its reply before the pushes that arrive meanwhile. */
  private isHolding = false

  constructor(budget: Budget) {
    this.gathered = new Gathered(this, budget)
  }

  /** A piece of the reply to a call in the queue. */
  add(call: Call, buf: Uint8Array, from: number, to: number): void {
    if (call !== this.queue[0]) {
      this.heldBytes += to - from
      return call.keep(buf, from, to)
    }
    this.bytes.append(buf, from, to)
    this.isTorn = !call.isAnswered
    if (this.isTorn) return
    this.queue.shift()
    if (this.heldBytes > 0) this.advance()
  }

  /** A piece of the reply to any other call. */
  gather(call: Call, buf: Uint8Array, from: number, to: number): void {
    call.keep(buf, from, to)
    if (this.isHolding) this.gathered.add(to - from)
  }

  push(buf: Uint8Array, from: number, to: number): void {
    if (this.heldBytes === 0 && !this.isTorn && !this.isHolding) return this.bytes.append(buf, from, to)
    const call = new Call()
    call.isAnswered = true
    call.keep(buf, from, to)
    this.heldBytes += to - from
    // A request that is still without a reply may be blocked for ever.
    const after = Math.max(
      this.queue.findLastIndex(({ pieces }) => pieces !== null),
      this.isTorn ? 0 : -1,
    )
    this.queue.splice(after + 1, 0, call)
  }

  /** Only while no reply is due. */
  hold(): void {
    this.isHolding = true
  }

  /** The reply of an errand. */
  reply(reply: Uint8Array | string): void {
    if (this.muted === 0) this.confirm(reply)
    else this.muted--
  }

  /** The reply to a change of subscriptions, which cannot be switched off. */
  confirm(reply: Uint8Array | string): void {
    this.muted = Math.max(0, this.muted - 1)
    const bytes = typeof reply === 'string' ? latin1Bytes(reply) : reply
    this.bytes.append(bytes, 0, bytes.length)
  }

  release(): void {
    this.isHolding = false
    this.gathered.clear()
    this.advance()
  }

  /** Before the reply that changes to RESP2, which no push may follow and no message of RESP2 may precede. */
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
      this.isTorn = !call.isAnswered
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
