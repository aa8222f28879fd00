/** Outgoing connections: how to open one, and its events. */
import type { Transport } from './transport.ts'

/** The reason of `closed` when nothing listens on the port. */
export const REFUSED = 'Connection refused'

/** Events of an outgoing connection; none follows `closed`. */
export interface DialEvents {
  /** The connection is open; addresses as `ip:port`. */
  opened(transport: Transport, addr: string, laddr: string): void
  /** `chunk[0, n)` arrived; the bytes are valid only during the call. */
  data(chunk: Uint8Array, n: number): void
  /**
   * The connection was closed, or could not be opened: the system's reason, or null when the peer just closed
   * it.
   */
  closed(reason: string | null): void
}

export interface Dial {
  /** Opens a connection and resolves host names. Returns a function that gives it up without an event. */
  connect(host: string, port: number, events: DialEvents): { destroy(): void }
}
