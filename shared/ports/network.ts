/** Connections: those that a process has accepted, and those that it opens. */
import type { DialEvents } from './dial.ts'
import type { ReplyBarrier, Transport } from './transport.ts'

export interface ConnectionEvents {
  /** `chunk[0, n)` arrived; the bytes are valid only during the call. */
  data(chunk: Uint8Array, n: number): void
  /** Bytes have begun to wait for the peer, which was not known yet when they were sent. */
  stalled?(): void
  /** The peer has closed its side. Unless this returns true, the connection then counts as closed. */
  ended?(): boolean
  /** The connection is closed; called once. */
  closed(): void
}

/** An accepted connection, after its TLS handshake if it has one. Nothing arrives before `open`. */
export interface Incoming extends Transport {
  /** The file descriptor, or -1 where the platform hides it. */
  readonly fd: number
  /** The peer's IP address; undefined for a unix socket, or when the peer has gone. */
  readonly remoteHost: string | undefined
  /** Both ends of a TCP connection, as `ip:port`. */
  readonly addr: string
  readonly laddr: string
  readonly isClosed: boolean
  /** Starts reading. */
  open(events: ConnectionEvents): void
  /** Sends a last message and closes. */
  refuse(message: Uint8Array): void
  /** Calls `callback` when the connection is closed, whether it was opened or not. */
  onClose(callback: () => void): void
  /** Lets the system probe a peer that has been silent for `ms`. */
  keepAlive(ms: number): void
  /** The names in that field (`tls-auth-clients-user`) of the peer's verified certificate. */
  certificateNames(field: string): string[]
}

/** The same, with what a server needs besides. */
export interface Accepted extends Incoming {
  /** May delay what is sent; null: nothing does. */
  barrier: ReplyBarrier | null
  /** Whether anything that was sent waits for the barrier. */
  readonly keeps: boolean
  /**
   * Sends bytes without copying them and regardless of `barrier`. Returns false when some have to wait: the
   * caller must then not change them until `taken` is called. That happens whenever bytes have waited and no
   * longer do.
   */
  write(buf: Uint8Array, start: number, end: number, taken?: () => void): boolean
}

export interface Destination {
  readonly host: string
  /** The name that `host` was resolved from, if the caller has done that. */
  readonly name?: string
  readonly port: number
  /** The local address to connect from, '' for any. */
  readonly source: string
  /** The directive that decides whether the connection has TLS. */
  readonly tls: 'tls-replication' | 'tls-cluster'
  /** It is no node of this deployment, so `encrypt-links` does not apply. */
  readonly isForeign?: boolean
}

/** The limit on open files, as far as it concerns sockets. */
export interface DescriptorLimit {
  /** How many of those that are not `scarce` are kept for the connections beyond `maxclients`. */
  readonly forPeers: number
  /** Whether a socket with this descriptor would take one of those that are kept for files. */
  scarce(fd: number): boolean
  /** Whether the next socket would be `scarce`, or within `margin` descriptors of that. */
  exhausted(margin?: number): boolean
}

export interface Network {
  readonly descriptors: DescriptorLimit
  /**
   * Opens a connection, and resolves host names. Never throws, and no event comes from within the call. The
   * last event is `closed`, also after `destroy`. A chunk that is full means that more bytes are waiting.
   */
  dial(to: Destination, events: DialEvents): Transport
  /** Stops listening and closes the connections that it has opened. */
  close(): void
}
