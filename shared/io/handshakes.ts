/**
 * Owns the connections to a TLS port until their handshake is complete. As in Redis, each takes a place of
 * `maxclients`. Departs from Redis: a handshake has a deadline, and a few clients beyond the limit get theirs
 * too, so that they can be told why they are refused.
 */
import type { Socket } from 'node:net'
import type { TLSSocket } from 'node:tls'
import type { ConfigStore } from '../config/store.ts'
import type { ClientLimit } from '../net/client-limit.ts'
import type { Log } from '../ports/log.ts'
import { formatAddress } from './bind-address.ts'
import { descriptorOf } from './connection.ts'
import { failureOf } from './dial.ts'
import type { Tls } from './tls.ts'

/** The longest time from the connection to the end of its handshake, unless `timeout` is shorter. */
const DEADLINE_S = 10
/** The most handshakes at a time with clients for which there is no place. */
const SURPLUS_MAX = 8

/** How Node gives the result of OpenSSL's verification to those who create a TLSSocket themselves. */
type Verified = { ssl: { verifyError(): Error | null } }

export class Handshakes {
  private readonly store: ConfigStore
  private readonly log: Log
  private readonly tls: Tls
  private readonly limit: ClientLimit
  private surplus: number

  constructor(store: ConfigStore, log: Log, tls: Tls, limit: ClientLimit) {
    this.store = store
    this.log = log
    this.tls = tls
    this.limit = limit
    this.surplus = 0
  }

  /**
   * Calls `done` with the encrypted socket, paused, or closes the connection. `mustCertify`: the peer needs a
   * certificate, whatever `tls-auth-clients` says.
   */
  begin(raw: Socket, done: (socket: Socket) => void, mustCertify = false): void {
    const authentication = mustCertify ? 'yes' : this.store.text('tls-auth-clients')
    const release = this.placeFor(raw)
    if (release === null) {
      this.limit.onRejected()
      raw.destroy()
      return
    }
    const addr = formatAddress(raw.remoteAddress, raw.remotePort)
    const laddr = formatAddress(raw.localAddress, raw.localPort)
    const socket = this.tls.accept(raw, authentication)
    let pending = true
    const settle = (): boolean => {
      if (!pending) return false
      pending = false
      clearTimeout(timer)
      release()
      return true
    }
    const fail = (reason: string): void => {
      if (settle()) {
        // The checks of a load balancer connect and leave without a word.
        const level = raw.bytesRead === 0 ? 'verbose' : 'warning'
        this.log[level](`Error accepting a client connection: ${reason} (addr=${addr} laddr=${laddr})`)
      }
      socket.destroy()
    }
    const seconds = Math.min(DEADLINE_S, this.store.number('timeout') || DEADLINE_S)
    const timer = setTimeout(fail, seconds * 1000, `no TLS handshake within ${seconds} seconds`).unref()
    const closed = (): void => {
      if (pending) fail('closed during the TLS handshake')
    }
    // Node reports errors in TLS records only by `_tlsError`, also after the handshake.
    for (const event of ['error', '_tlsError']) socket.on(event, error => fail(failureOf(error)))
    socket.once('end', closed).once('close', closed)
    socket.once('secure', () => {
      const refusal = refuseCertificate(socket, authentication)
      if (refusal !== null) fail(refusal)
      else if (settle()) done(socket.pause())
    })
  }

  /** Returns the function that frees the place; null if there is none. */
  private placeFor(raw: Socket): (() => void) | null {
    const fd = descriptorOf(raw)
    if (!this.limit.reached(fd)) {
      const release = this.limit.reserve()
      raw.once('close', release)
      return release
    }
    if (this.surplus >= SURPLUS_MAX || this.limit.descriptors.scarce(fd)) return null
    this.surplus++
    return () => this.surplus--
  }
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
