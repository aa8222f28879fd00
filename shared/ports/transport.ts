/**
 * A connection as the pure code sees it: it can send bytes and be closed. Implemented with sockets in
 * shared/io/, and with arrays in tests and simulations.
 */
export interface Transport {
  /**
   * Sends `buf[start, end)`. True when the caller may reuse `buf`; false when the kernel did not accept
   * everything and `buf` now belongs to the transport.
   */
  send(buf: Uint8Array, start: number, end: number): boolean
  /** Sends bytes that will never change, and makes no copy if they have to wait. */
  share?(bytes: Uint8Array): void
  /** Bytes sent that the kernel has not accepted yet. */
  pending(): number
  /** Those of them that certainly wait because the peer does not read; all, if this is missing. */
  unread?(): number
  /** False if a read may arrive in parts, and a write may leave in a later round, as with Node's TLS. */
  readonly isDirect?: boolean
  /** Whether the peer has to read before more can leave. */
  readonly isBlocked?: boolean
  /** Changes when a part of a write leaves, which `pending` may not show. */
  progress?(): number
  /** Whether any of them wait for a `ReplyBarrier`. */
  readonly keeps?: boolean
  /**
   * Calls `callback` once when the kernel, which has not accepted everything yet, has done so; not if the
   * connection ends before.
   */
  drained(callback: () => void): void
  /**
   * `end` is about to follow, and the last bytes should arrive together with it. Otherwise a pool that has
   * read the reply to QUIT finds the connection still open, and reuses it.
   */
  cork?(): void
  /**
   * Closes the connection after everything that was sent has left. With `linger` only our side is closed:
   * bytes still arrive until the peer closes its side, or the caller destroys the connection.
   */
  end(linger?: boolean): void
  /** Closes the connection at once; unsent bytes are lost. */
  destroy(): void
  /** Stops (true) or resumes (false) reading. What has been read already may still arrive. */
  pause(paused: boolean): void
}

/** Decides whether what is sent must wait before it may leave. There is one for each connection. */
export interface ReplyBarrier {
  /**
   * Whether what is sent now must wait. Called before anything is sent; may first do the work that it would
   * wait for.
   */
  holds(): boolean
  /** A connection stores a piece that was sent to it: called once per piece, in order. */
  keep(keeper: Keeper): void
}

export interface Keeper {
  /** The first stored piece may leave. */
  release(): void
  /** Closes the connection; its stored pieces never leave. */
  destroy(): void
}
