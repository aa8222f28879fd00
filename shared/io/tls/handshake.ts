/** The TLS handshake with one client, on any thread. */
import type { Socket } from 'node:net'
import type { SecureContext, TLSSocket, TlsOptions } from 'node:tls'
import { peek } from '../libc.ts'
import { formatAddress } from '../net/bind-address.ts'
import { failureOf } from '../net/dial.ts'
import { HANDSHAKE } from '../net/opening.ts'
import { Pace } from '../net/pace.ts'
import { descriptorOf, handleOf } from '../net/socket-handle.ts'

export interface HandshakeTerms {
  /** A value of `tls-auth-clients`. */
  readonly authentication: string
  /** The longest time that it may take. */
  readonly seconds: number
  /** Finds the key of a link that has no certificates. */
  readonly pskCallback?: TlsOptions['pskCallback']
}

/** A line for the log. */
export interface HandshakeFailure {
  readonly level: 'verbose' | 'warning'
  readonly text: string
}

/** One of them is called, once. */
export interface Outcomes<Secured = TLSSocket> {
  /** It is paused. */
  secured(secured: Secured): void
  /** The connection is closed after this call. */
  failed(failure: HandshakeFailure): void
}

/** How Node gives the result of OpenSSL's verification to those who create a TLSSocket themselves. */
type Verified = { ssl: { verifyError(): Error | null } }

/** Answering a hello takes a signature, a millisecond or more. A round of the event loop makes so many. */
const hellos = new Pace(4)
/** The client's last message costs as much if it has a certificate. */
const endings = new Pace(8)
const resumptions = new Pace(4)
/** The sockets that are read for that message. */
const awaited = new Set<Socket>()

function awaitEnding(socket: Socket): void {
  if (socket.destroyed) return
  awaited.add(socket)
  handleOf(socket)?.readStart?.()
}

/** OpenSSL works on a message as soon as Node reads it, so the only way to put it off is not to read. */
function putOffEndings(): void {
  for (const socket of awaited) {
    handleOf(socket)?.readStop?.()
    resumptions.defer(() => awaitEnding(socket))
  }
  awaited.clear()
}

/**
 * Whether the client has sent a hello and left. While a process stalls, the system accepts connections for
 * it, and its peers give up one after the other. `raw` has read the first bytes.
 */
function isAbandoned(raw: Socket): boolean {
  if (peek(descriptorOf(raw), Buffer.alloc(1)) !== 0) return false
  const opening: Buffer = raw.read()
  raw.unshift(opening)
  return opening[0] === HANDSHAKE
}

/** Why a handshake fails, if it is not for what the peer has sent. */
export const REASONS = {
  late: (seconds: number): string => `no TLS handshake within ${seconds} seconds`,
  closed: 'closed during the TLS handshake',
  crowded: 'max number of clients reached',
} as const

export function failureAt(addr: string, laddr: string, reason: string, isUsual: boolean): HandshakeFailure {
  const text = `Error accepting a client connection: ${reason} (addr=${addr} laddr=${laddr})`
  return { level: isUsual ? 'verbose' : 'warning', text }
}

/** Returns a function that makes the handshake fail, if it has not ended. */
export function shakeHands(
  raw: Socket,
  secureContext: SecureContext,
  { authentication, seconds, pskCallback }: HandshakeTerms,
  outcomes: Outcomes,
): () => void {
  const addr = formatAddress(raw.remoteAddress, raw.remotePort)
  const laddr = formatAddress(raw.localAddress, raw.localPort)
  let outermost = raw
  let pending = true
  const settle = (): boolean => {
    if (!pending) return false
    pending = false
    clearTimeout(timer)
    hellos.cancel(answer)
    if (awaited.delete(outermost) && !endings.admits()) putOffEndings()
    return true
  }
  const report = (reason: string, isUsual = false): void => {
    if (settle()) outcomes.failed(failureAt(addr, laddr, reason, isUsual))
  }
  // The checks of a load balancer connect and leave without a word.
  const fail = (reason: string, isUsual = raw.bytesRead === 0): void => {
    report(reason, isUsual)
    outermost.destroy()
  }
  const timer = setTimeout(fail, seconds * 1000, REASONS.late(seconds)).unref()
  const closed = (): void => {
    if (pending) fail(REASONS.closed)
  }
  const answer = (): void => {
    if (raw.destroyed) return
    if (isAbandoned(raw)) return fail('closed before its TLS handshake was answered', true)
    // It begins with the bytes that `raw` has read.
    const socket = new (process.getBuiltinModule('node:tls').TLSSocket)(raw, {
      isServer: true,
      secureContext,
      ...(pskCallback && { pskCallback }),
      requestCert: authentication !== 'no',
      rejectUnauthorized: authentication === 'yes',
    })
    outermost = socket
    // Node completes the write of its answer in the next round, and until then it would drop an alert.
    process.nextTick(() => handleOf(socket)?.readStop?.())
    setImmediate(awaitEnding, socket)
    // Node reports errors in TLS records only by `_tlsError`, also after the handshake.
    for (const event of ['error', '_tlsError']) socket.on(event, error => fail(failureOf(error)))
    socket.once('end', closed).once('close', closed)
    socket.once('secure', () => {
      const refusal = refuseCertificate(socket, authentication)
      if (refusal !== null) {
        report(refusal)
        setImmediate(closeWithAlert, socket)
      } else if (settle()) outcomes.secured(socket.pause())
    })
  }
  raw.on('error', error => fail(failureOf(error)))
  raw.once('end', closed).once('close', closed)
  raw.once('readable', () => {
    if (!pending || raw.readableLength === 0) return closed()
    hellos.defer(answer)
  })
  return () => {
    if (pending) fail(REASONS.crowded, true)
  }
}

/** Sends close_notify, the only alert that Node has after the handshake. It does not wait for the client. */
function closeWithAlert(socket: Socket): void {
  socket.end()
  setImmediate(() => socket.destroy())
}

/** With `tls-auth-clients optional` no certificate is required, but one that is shown must be valid. */
function refuseCertificate(socket: TLSSocket, mode: string): string | null {
  if (mode === 'no') return null
  if (socket.getPeerCertificate().raw === undefined) {
    return mode === 'yes' ? 'peer did not return a certificate' : null
  }
  const error = (socket as unknown as Verified).ssl.verifyError()
  if (error !== null) return `certificate verify failed: ${failureOf(error)}`
  socket.authorized = true
  return null
}
