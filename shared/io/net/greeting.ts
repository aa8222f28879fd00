/**
 * The first reads of a connection, in which a client library logs in and asks for INFO. A round of the event
 * loop serves only some greetings; the bytes of the others wait here, while older connections are served.
 */
import { withView } from '../../bytes/view.ts'
import { Pace } from './pace.ts'

const greetings = new Pace(32)
/** A greeting ends after so many reads, after such a pause, or when more bytes would have to wait. */
const READS_MAX = 8
const PAUSE_MS = 1000
const BYTES_MAX = 4096

export class Greeting {
  private readonly deliver: (bytes: Uint8Array, n: number) => void
  private readsLeft = READS_MAX
  private servedAt: number | null = null
  private held: Buffer | null = null
  private isOver = false

  constructor(deliver: (bytes: Uint8Array, n: number) => void) {
    this.deliver = deliver
  }

  /** Delivers `bytes[0, n)`: at once if the greeting is over, and otherwise in its turn. */
  receive(bytes: Uint8Array, n: number): void {
    if (this.isOver) return this.deliver(bytes, n)
    const { held, servedAt } = this
    const hasPaused = servedAt !== null && performance.now() - servedAt > PAUSE_MS
    if (n + (held?.length ?? 0) > BYTES_MAX || (held === null && (this.readsLeft === 0 || hasPaused))) {
      this.flush()
      this.isOver = true
      this.deliver(bytes, n)
    } else if (held === null && greetings.admits()) this.serve(bytes, n)
    else {
      this.held = Buffer.concat([...(held === null ? [] : [held]), bytes.subarray(0, n)])
      greetings.defer(this.flush)
    }
  }

  /** Whether bytes wait. If so, `then` is called when they have been delivered. */
  delays(then: () => void): boolean {
    if (this.held !== null) greetings.defer(then)
    return this.held !== null
  }

  /** Delivers the bytes that wait. */
  readonly flush = (): void => {
    const { held } = this
    if (held === null) return
    this.held = null
    greetings.cancel(this.flush)
    this.serve(withView(held), held.length)
  }

  private serve(bytes: Uint8Array, n: number): void {
    this.readsLeft--
    this.servedAt = performance.now()
    this.deliver(bytes, n)
  }
}
