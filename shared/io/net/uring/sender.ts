/**
 * Sends short replies to many sockets with one system call. No send waits in the kernel: when `submit`
 * returns, each has been accepted, or its rest is back with its connection.
 */
import { copyBytes } from '../../../bytes/copy.ts'
import { withView } from '../../../bytes/view.ts'
import { Ring } from './ring.ts'
import type { SystemCalls } from './system-calls.ts'

const ENTRIES = 64
const OUTPUT_BYTES = 64 * 1024
/** Copying a longer reply costs more than a system call of its own. */
export const SEND_MAX: number = 8 * 1024

const OP_SEND = 26
/** MSG_DONTWAIT and MSG_NOSIGNAL. */
const AT_ONCE = 0x4040

export interface Origin {
  readonly fd: number
  /** Then its descriptor may already belong to another connection. */
  readonly isClosed: boolean
  /** Whether it has a send that is not submitted. A second one could overtake the rest of the first. */
  isQueued: boolean
  /** For a single send, which the ring makes no cheaper. Returns how much of `bytes[0, n)` has left. */
  writeNow(bytes: Uint8Array, n: number): number
  /** The system has not accepted these bytes, which are valid only during the call. */
  refused(bytes: Uint8Array): void
  /** Follows `refused`, when the sender can be used again. */
  stalled(): void
}

export class Sender {
  private readonly ring: Ring
  private readonly output: Buffer
  private readonly address: number
  /** By entry: who sends, where its bytes begin in `output`, and how many were accepted. */
  private readonly origins: (Origin | null)[] = new Array(ENTRIES).fill(null)
  private readonly starts = new Int32Array(ENTRIES + 1)
  private readonly accepted = new Int32Array(ENTRIES)
  private count = 0

  /** @throws the system's refusal */
  constructor(system: SystemCalls) {
    this.ring = new Ring(system, ENTRIES, ENTRIES)
    const output = system.map(OUTPUT_BYTES)
    this.output = withView(Buffer.from(output.buffer))
    this.address = Number(output.address)
  }

  /** Whether `add` can take so many bytes before the next `submit`. */
  hasRoom(bytes: number): boolean {
    return this.count < ENTRIES && this.starts[this.count]! + bytes <= OUTPUT_BYTES
  }

  /** Queues a copy of `buf[start, end)`. */
  add(origin: Origin, buf: Uint8Array, start: number, end: number): void {
    const entry = this.count++
    const at = this.starts[entry]!
    copyBytes(buf, start, this.output, at, end - start)
    this.origins[entry] = origin
    this.starts[entry + 1] = at + end - start
    this.accepted[entry] = 0
    origin.isQueued = true
  }

  readonly submit = (): void => {
    const { origins, starts, accepted, count } = this
    if (count === 0) return
    this.count = 0
    if (count === 1) accepted[0] = origins[0]!.writeNow(this.output, starts[1]!)
    else this.send(count)
    let stalled: Origin[] | null = null
    for (let entry = 0; entry < count; entry++) {
      const origin = origins[entry]!
      const rest = starts[entry]! + accepted[entry]!
      origins[entry] = null
      origin.isQueued = false
      if (rest === starts[entry + 1]) continue
      origin.refused(this.output.subarray(rest, starts[entry + 1]))
      stalled ??= []
      stalled.push(origin)
    }
    if (stalled !== null) for (const origin of stalled) origin.stalled()
  }

  /** Fills in `accepted`. */
  private send(count: number): void {
    const { ring, starts } = this
    for (let entry = 0; entry < count; entry++) {
      const { fd, isClosed } = this.origins[entry]!
      const at = starts[entry]!
      if (!isClosed) ring.add(OP_SEND, fd, entry, this.address + at, starts[entry + 1]! - at, AT_ONCE)
    }
    const taken = ring.submit()
    while (ring.completed(taken) < taken);
    for (let i = 0; i < taken; i++) {
      ring.next()
      if (ring.result > 0) this.accepted[ring.tag] = ring.result
    }
  }
}
