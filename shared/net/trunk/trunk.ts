/**
 * One end of a connection that carries many circuits (docs/internals/proxy.md). All that they send in a
 * `SendBatch` is one write.
 *
 * Bulk data takes turns in pieces, and only `TRUNK_WINDOW` of it is under way. Short data does not wait for a
 * turn, unless there is so much of it that the turns would never come. Circuits with long chunks share
 * every other turn, and finish one after the other: the peer holds each reply until it is whole.
 */
import { ByteQueue } from '../../bytes/byte-queue.ts'
import { copyBytes } from '../../bytes/copy.ts'
import { viewedBuffer, withView } from '../../bytes/view.ts'
import type { Timers } from '../../ports/timers.ts'
import type { Transport } from '../../ports/transport.ts'
import type { SendBatch } from '../send-batch.ts'
import type { Carrier, Circuit } from './circuit.ts'
import { CANCELS, Frame, HEAD_BYTES, PIECE_BYTES, TRUNK_WINDOW, WHOLE_TRUNK } from './frames.ts'

const SHORT_BYTES = 4096
/** So much short data may overtake one piece. */
const OVERTAKING_MAX = 128 * 1024
/** After so many pieces a chunk takes ordinary turns, so that a huge one does not stop the others. */
const CHUNK_PIECES = 256
/** A write is made early at this size. */
const WRITE_BYTES = 128 * 1024
/** With so many bytes that the system has not accepted, bulk data waits; all data does; the trunk ends. */
const UNSENT_BULK = 128 * 1024
const UNSENT_DATA = 512 * 1024
const UNSENT_MAX = 2 << 20
const CHUNK = viewedBuffer(SHORT_BYTES)

/** Readers take a chunk from its start. A short copy costs less than a view. */
function startingAt(chunk: Uint8Array, at: number, size: number): Uint8Array {
  if (size > SHORT_BYTES) return withView(chunk.subarray(at, at + size))
  copyBytes(chunk, at, CHUNK, 0, size)
  return CHUNK
}

interface TrunkParts {
  readonly timers: Timers
  readonly batch: SendBatch
  /** The peer opens a circuit, which has to be put into `circuits`. Null at the end that has dialled. */
  readonly opened: ((id: number) => void) | null
  /** The peer has broken the protocol, and the transport is being destroyed. */
  broken(fault: string): void
}

export class Trunk implements Carrier {
  readonly circuits: Map<number, Circuit> = new Map()
  /** Until the peer has agreed to a trunk it knows of no circuit, and gets no frame. */
  isSilent = false
  private isEnded = false
  private readonly transport: Transport
  private readonly parts: TrunkParts
  private readonly out = new ByteQueue()
  /** The circuits with a backlog and credit, in the order of their turns. */
  private readonly waiting = new Set<Circuit>()
  /** The same for those that are about to begin a chunk, and for those in the middle of one. */
  private readonly beginning = new Set<Circuit>()
  private readonly continuing = new Set<Circuit>()
  /** The latter, with or without credit, and how many pieces each has sent. */
  private readonly begun = new Map<Circuit, number>()
  private isChunksTurn = false
  private overtaking = 0
  private credit = TRUNK_WINDOW
  /** `transport.pending()` after the last write. */
  private unsent = 0
  private isDrainAwaited = false
  private isFlushInBatch = false
  private isFlushSoon = false
  /** The frame that is arriving: its head so far, and then its circuit and the bytes that are missing. */
  private readonly head = Buffer.alloc(HEAD_BYTES)
  private headBytes = 0
  private reader: Circuit | undefined = undefined
  private missing = 0
  /** The data since we last gave credit for the trunk. */
  private arrived = 0

  constructor(transport: Transport, parts: TrunkParts) {
    this.transport = transport
    this.parts = parts
  }

  // Reading -------------------------------------------------------------------------------------------------

  received(chunk: Uint8Array, n: number): void {
    for (let at = 0; at < n && !this.isEnded;) {
      if (this.missing > 0) {
        const size = Math.min(this.missing, n - at)
        this.missing -= size
        this.reader?.received(at > 0 ? startingAt(chunk, at, size) : chunk, size)
        at += size
      } else if (this.headBytes === 0 && at + HEAD_BYTES <= n) {
        this.takeHead(chunk, at)
        at += HEAD_BYTES
      } else {
        this.head[this.headBytes] = chunk[at++]!
        this.headBytes = (this.headBytes + 1) % HEAD_BYTES
        if (this.headBytes === 0) this.takeHead(this.head, 0)
      }
    }
    if (this.arrived < TRUNK_WINDOW / 4) return
    this.signal(WHOLE_TRUNK, Frame.credit, this.arrived)
    this.arrived = 0
  }

  /**
   * Before `received`: ends the circuits that these bytes cancel, so that they get none of them.
   * @param areLast the peer has gone, which cancels the circuits that it has not ended
   */
  cancelAhead(bytes: Uint8Array, areLast: boolean): void {
    const frames = Buffer.concat([this.head.subarray(0, this.headBytes), bytes.subarray(this.missing)])
    const orphans = new Set(areLast ? this.circuits.keys() : [])
    for (let at = 0; at + HEAD_BYTES <= frames.length; at += HEAD_BYTES) {
      const [id, kind, value] = [frames.readInt32BE(at), frames[at + 4], frames.readUIntBE(at + 5, 3)]
      if (kind === Frame.close || kind === Frame.end) orphans.delete(id)
      if (kind === Frame.close && value === CANCELS) this.circuits.get(id)?.cut(null)
      if (kind === Frame.data) at += value
    }
    for (const id of orphans) this.circuits.get(id)?.cut(null)
  }

  /** A frame for an unknown circuit has crossed our `close`. */
  private takeHead(buf: Uint8Array, at: number): void {
    const id = (buf[at]! << 24) | (buf[at + 1]! << 16) | (buf[at + 2]! << 8) | buf[at + 3]!
    const kind = buf[at + 4]!
    const value = (buf[at + 5]! << 16) | (buf[at + 6]! << 8) | buf[at + 7]!
    const circuit = this.circuits.get(id)
    if (kind === Frame.data) {
      if (value > PIECE_BYTES || circuit?.expects(value) === false) return this.fail('data beyond the credit')
      this.reader = circuit
      this.missing = value
      this.arrived += value
    } else if (kind === Frame.credit) {
      if (id === WHOLE_TRUNK) this.credit += value
      else circuit?.credited(value)
      if (this.hasWaiting) this.flushSoon()
    } else if (kind === Frame.end) circuit?.peerEnded()
    else if (kind === Frame.close) circuit?.cut(null)
    else if (kind === Frame.open && this.parts.opened !== null && id > 0 && circuit === undefined) {
      this.signal(id, Frame.credit, 0)
      this.parts.opened(id)
    } else this.fail(`an unexpected frame of kind ${kind}`)
  }

  // Writing -------------------------------------------------------------------------------------------------

  admits(bytes: number): boolean {
    if (!this.hasWaiting) return bytes <= SHORT_BYTES ? this.unsent < UNSENT_DATA : this.hasRoom
    if (bytes > SHORT_BYTES) return false
    this.overtaking += bytes
    return this.overtaking <= OVERTAKING_MAX && this.unsent < UNSENT_DATA
  }

  private get hasWaiting(): boolean {
    return this.waiting.size + this.beginning.size + this.continuing.size > 0
  }

  private get hasRoom(): boolean {
    return this.credit > 0 && this.unsent < UNSENT_BULK
  }

  /** Outside a batch, data leaves at once: a server relies on the order of its writes. */
  carry(id: number, buf: Uint8Array, from: number, bytes: number): void {
    const { batch } = this.parts
    const at = this.addHead(id, Frame.data, bytes, bytes)
    copyBytes(buf, from, this.out.buf, at, bytes)
    this.credit -= bytes
    if (!batch.isOpen || this.out.end >= WRITE_BYTES) this.write()
    else if (!this.isFlushInBatch) {
      this.isFlushInBatch = true
      batch.atClose.push(this.endBatch)
    }
  }

  signal(id: number, kind: number, value: number): void {
    if (this.isSilent) return
    this.addHead(id, kind, value, 0)
    this.flushSoon()
  }

  /** Returns the place of the data. */
  private addHead(id: number, kind: number, value: number, dataBytes: number): number {
    const at = this.out.extend(HEAD_BYTES + dataBytes)
    const { view } = this.out.buf
    view.setInt32(at, id)
    view.setInt32(at + 4, (kind << 24) | value)
    return at + HEAD_BYTES
  }

  enqueue(circuit: Circuit): void {
    const pieces = this.begun.get(circuit) ?? 0
    if (!circuit.sendsChunk || pieces >= CHUNK_PIECES) this.waiting.add(circuit)
    else if (pieces > 0) this.continuing.add(circuit)
    else this.beginning.add(circuit)
    if (this.hasRoom) this.flushSoon()
  }

  chunkSent(circuit: Circuit): void {
    this.begun.delete(circuit)
  }

  private readonly endBatch = (): void => {
    this.isFlushInBatch = false
    this.write()
  }

  private flushSoon(): void {
    if (!this.isFlushSoon) this.soon(this.flush)
    this.isFlushSoon = true
  }

  private readonly flush = (): void => {
    this.parts.batch.open()
    while (this.hasWaiting && this.hasRoom) {
      const chunks = this.continuing.size > 0 ? this.continuing : this.beginning
      this.isChunksTurn = chunks.size > 0 && (!this.isChunksTurn || this.waiting.size === 0)
      const queue = this.isChunksTurn ? chunks : this.waiting
      const circuit = queue.values().next().value!
      queue.delete(circuit)
      if (this.isChunksTurn) this.begun.set(circuit, (this.begun.get(circuit) ?? 0) + 1)
      this.overtaking = 0
      circuit.sendPiece()
    }
    this.isFlushSoon = false
    this.parts.batch.close()
    this.write()
  }

  private write(): void {
    const { out, transport } = this
    if (out.end === 0) return
    const isFree = this.isEnded || transport.send(out.buf, 0, out.end)
    out.drop(out.end)
    if (!isFree) out.renew()
    this.measure()
  }

  private measure(): void {
    this.unsent = this.transport.pending()
    if (this.unsent > UNSENT_MAX) return this.fail('it does not read')
    if (this.hasWaiting && this.hasRoom) this.flushSoon()
    if (this.unsent < UNSENT_BULK || this.isDrainAwaited) return
    this.isDrainAwaited = true
    this.transport.drained(() => {
      this.isDrainAwaited = false
      this.measure()
    })
  }

  soon(run: () => void): void {
    this.parts.timers.soon(run)
  }

  /** Every second. */
  tick(): void {
    this.out.shrink()
    for (const circuit of this.circuits.values()) circuit.tick()
  }

  // The end -------------------------------------------------------------------------------------------------

  forget(circuit: Circuit): void {
    this.circuits.delete(circuit.id)
    for (const each of [this.waiting, this.beginning, this.continuing, this.begun]) each.delete(circuit)
  }

  private fail(fault: string): void {
    if (!this.isEnded) this.parts.broken(fault)
    this.isEnded = true
    this.transport.destroy()
  }

  /** Its transport has closed. */
  closed(reason: string | null): void {
    this.isEnded = true
    for (const circuit of this.circuits.values()) circuit.cut(reason)
  }
}
