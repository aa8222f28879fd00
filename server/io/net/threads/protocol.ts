/**
 * What the main thread and an I/O thread tell each other: the kinds of records in their rings, besides BYTES.
 * What is not a number travels as a message, which is posted before its record and fetched when that is read.
 */
import type { SecureContextOptions } from 'node:tls'
import type { MessagePort } from 'node:worker_threads'
import type { HandshakeTerms } from '../../../../shared/io/tls/handshake.ts'

/** To an I/O thread. */
export const Order = {
  /** Take over the socket whose descriptor is the value, and do not read yet. */
  adopt: 2,
  /** The same, with a handshake; the message is a `Securing`. */
  secure: 3,
  /** Read (1) or do not (0). */
  read: 4,
  /** The value is in ms. */
  keepAlive: 5,
  /** Close after sending. */
  end: 6,
  /** Close our side after sending. */
  linger: 7,
  /** The answer to `Report.ended`: its last replies precede this. */
  leave: 8,
  destroy: 9,
  /** Show that everything before is written (`write-order.ts`); the value is the mark. */
  mark: 10,
  /** The same, when TLS has passed it on too: the process is about to end. */
  lastMark: 11,
  /** Wait until the thread with this number, in place of a connection's, has reached that mark. */
  follow: 12,
} as const

/** From an I/O thread. */
export const Report = {
  /** The system has accepted this many more bytes, and all that the thread was given so far. */
  taken: 2,
  /** It has accepted this many more bytes, but the rest waits for the peer. */
  stalled: 3,
  /** The handshake is complete; the message has the `CertificateNames`. */
  secured: 4,
  /** It has failed; the message is a `HandshakeFailure`. */
  failed: 5,
  /** The peer has closed its side. */
  ended: 6,
  /** The last record of a connection: its number is free. */
  closed: 7,
} as const

/** `Report.taken` comes when so many bytes have added up, and not for every reply. */
export const REPORTED_BYTES = 64 * 1024

export interface Securing {
  readonly terms: HandshakeTerms
  /** The certificates from now on; null if they are the same as before. */
  readonly options: SecureContextOptions | null
}

/** By the value of `tls-auth-clients-user`. */
export type CertificateNames = Readonly<Record<string, string[]>>

export interface RingPlace {
  readonly address: bigint
  readonly positions: Int32Array
}

/** The `workerData` of an I/O thread. */
export interface Setup {
  readonly number: number
  readonly orders: RingPlace
  readonly reports: RingPlace
  readonly bell: Int32Array
  readonly mainBell: Int32Array
  readonly marks: Int32Array
  /** One word: how many sockets it has taken over. The main thread closes the others if it dies. */
  readonly adopted: Int32Array
  readonly messages: MessagePort
}
