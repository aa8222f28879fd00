/**
 * Reads sockets without a system call for each: the kernel puts what arrives into buffers that were provided
 * in advance (multishot receive), until the receive is cancelled or fails, or the buffers run out.
 *
 * Older kernels (6.12.43, but not 6.12.122) never report a reset that arrives together with the last bytes. A
 * reply would fail and so reveal it; a recipient that sends none must leave the ring.
 */
import { copyBytes } from '../../../bytes/copy.ts'
import { viewedBuffer, withView } from '../../../bytes/view.ts'
import { Ring } from './ring.ts'
import type { SystemCalls } from './system-calls.ts'

/** The most that one completion delivers. */
export const BUFFER_BYTES = 4096
/** With a cache line between the buffers, their first bytes do not compete for the same place in a cache. */
const STRIDE = BUFFER_BYTES + 64
const BUFFERS = 256
/** Full buffers of one socket are joined up to this size, that of a read by Node's socket. */
const CHUNK_BYTES = 65536
const COMPLETIONS = 1024

/** IORING_OP_RECV with IOSQE_BUFFER_SELECT and IORING_RECV_MULTISHOT. */
const RECEIVE = 27 | (32 << 8) | (2 << 16)
const CQE_F_BUFFER = 1
const CQE_F_MORE = 2
const CQE_BUFFER_SHIFT = 16
const REGISTER_PBUF_RING = 22
const REGISTER_SYNC_CANCEL = 24
/** An `io_uring_buf` has an address, a length and an ID. The queue's tail overlays the end of the first. */
const PROVIDED_BYTES = 16
const Provided = { address: 0, length: 8, id: 12, tail: 14 } as const

export interface Recipient {
  /** Whether it has sent nothing since bytes last arrived, and has nothing to send. */
  readonly isSilent: boolean
  /** `bytes[0, n)` are valid only during the call. */
  arrived(bytes: Uint8Array, n: number): void
  /** Nothing more arrives. `result` is 0 at the end of the stream, or else any count or negative errno. */
  stopped(result: number): void
  /** Asks it to cancel its receive, if it has one. */
  cancel(): void
}

export class Receiver {
  private readonly system: SystemCalls
  private readonly ring: Ring
  private readonly buffers: Buffer
  private readonly address: number
  /** The queue of free buffers, and how many were ever put into it, modulo 2^16. */
  private readonly provided: DataView
  private providedCount = 0
  /** The parser reads from the start of a chunk. */
  private readonly chunk = viewedBuffer(CHUNK_BYTES)
  /** By slot, which is the tag of the completions. */
  private readonly recipients: (Recipient | null)[] = []
  private readonly freeSlots: number[] = []
  /** The slots for which bytes have arrived in this round. */
  private readonly served = new Int32Array(COMPLETIONS)
  private servedCount = 0
  /** An `io_uring_sync_cancel_reg`: the tag, no flags, no timeout. */
  private readonly cancellation = new BigInt64Array([0n, 0n, -1n, -1n, 0n, 0n, 0n, 0n])

  /** `inOneTurn` gets the function that delivers what has arrived. @throws the system's refusal */
  constructor(system: SystemCalls, inOneTurn: (deliver: () => void) => void) {
    this.system = system
    this.ring = new Ring(system, 1, COMPLETIONS)
    const buffers = system.map(BUFFERS * STRIDE)
    this.buffers = withView(Buffer.from(buffers.buffer))
    this.address = Number(buffers.address)
    const queue = system.map(BUFFERS * PROVIDED_BYTES)
    this.provided = new DataView(queue.buffer)
    for (let id = 0; id < BUFFERS; id++) this.provide(id)
    const registration = new BigInt64Array([queue.address, BigInt(BUFFERS), 0n, 0n, 0n])
    if (!system.register(this.ring.fd, REGISTER_PBUF_RING, registration))
      throw system.failure('io_uring_register')
    system.watch(this.ring.fd, () => {
      inOneTurn(this.deliver)
      // If the turn was open before, its replies leave at the end of the round.
      if (this.hasSilent()) setImmediate(this.dismissSilent)
    })
  }

  /** Returns the slot that `cancel` takes, until the recipient hears `stopped`; -1 if the kernel refuses. */
  start(fd: number, recipient: Recipient): number {
    const slot = this.freeSlots.at(-1) ?? this.recipients.length
    this.ring.add(RECEIVE, fd, slot)
    if (this.ring.submit() === 0) return -1
    this.freeSlots.pop()
    this.recipients[slot] = recipient
    return slot
  }

  /** What was received before still arrives. It fails only if the receive has ended by itself. */
  cancel(slot: number): void {
    this.cancellation[0] = BigInt(slot)
    this.system.register(this.ring.fd, REGISTER_SYNC_CANCEL, this.cancellation)
  }

  /** What arrives meanwhile waits for the next round, so a turn has at most all buffers once. */
  private readonly deliver = (): void => {
    const { ring, chunk } = this
    let filled = 0
    this.servedCount = 0
    for (let left = ring.completed(); left > 0; left--) {
      ring.next()
      const { tag: slot, result, flags } = ring
      const recipient = this.recipients[slot]!
      if ((flags & CQE_F_BUFFER) !== 0) {
        const id = flags >>> CQE_BUFFER_SHIFT
        if (result > 0) copyBytes(this.buffers, id * STRIDE, chunk, filled, result)
        this.provide(id)
      }
      const goesOn = (flags & CQE_F_MORE) !== 0
      if (result > 0) filled += result
      if (result === BUFFER_BYTES && goesOn && filled < CHUNK_BYTES && left > 1 && ring.nextTag === slot)
        continue
      if (filled > 0) recipient.arrived(chunk, filled)
      filled = 0
      if (goesOn) {
        this.served[this.servedCount++] = slot
        continue
      }
      this.recipients[slot] = null
      this.freeSlots.push(slot)
      recipient.stopped(result)
    }
  }

  private hasSilent(): boolean {
    for (let i = 0; i < this.servedCount; i++) if (this.recipients[this.served[i]!]?.isSilent) return true
    return false
  }

  private readonly dismissSilent = (): void => {
    for (let i = 0; i < this.servedCount; i++) {
      const recipient = this.recipients[this.served[i]!]
      if (recipient?.isSilent) recipient.cancel()
    }
  }

  private provide(id: number): void {
    const { provided } = this
    const at = (this.providedCount & (BUFFERS - 1)) * PROVIDED_BYTES
    const address = this.address + id * STRIDE
    provided.setUint32(at + Provided.address, address, true)
    provided.setUint32(at + Provided.address + 4, address / 2 ** 32, true)
    provided.setUint32(at + Provided.length, BUFFER_BYTES, true)
    provided.setUint16(at + Provided.id, id, true)
    this.providedCount = (this.providedCount + 1) & 0xffff
    provided.setUint16(Provided.tail, this.providedCount, true)
  }
}
