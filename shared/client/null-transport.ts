/** The transport of a client without a socket: discards what is sent. */
import type { Transport } from '../ports/transport.ts'

export class NullTransport implements Transport {
  send(_buf: Uint8Array, _start: number, _end: number): boolean {
    return true
  }

  pending(): number {
    return 0
  }

  drained(): void {}
  end(): void {}
  destroy(): void {}
  pause(): void {}
}
