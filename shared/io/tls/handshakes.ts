/**
 * Owns the connections to a TLS port until their handshake is complete. As in Redis, each takes a place of
 * `maxclients`. Departs from Redis: a handshake has a deadline, and those beyond the limit take places of
 * the lobby, so that peers get in and applications can be told why they are refused.
 */
import { createRequire } from 'node:module'
import type { Socket } from 'node:net'
import type { ConfigStore } from '../../config/store.ts'
import type { ClientLimit } from '../../net/client-limit.ts'
import type { Log } from '../../ports/log.ts'
import { lazyModule } from '../lazy-module.ts'
import type { Connection } from '../net/connection.ts'
import { awaitOpening } from '../net/opening.ts'
import { descriptorOf } from '../net/socket-handle.ts'
import type { HandshakeTerms, Outcomes } from './handshake.ts'
import type * as Shaking from './link-handshake.ts'
import { keyFinder } from './link-key.ts'
import type { Tls } from './tls.ts'

/**
 * The longest time from the connection to the end of its handshake, unless `timeout` is shorter. A busy
 * process that opens thousands of connections at once is late with all of them, by tens of seconds.
 */
const DEADLINE_S = 60

/** A process without any TLS never loads it. */
const shaking = lazyModule<typeof Shaking>(() => createRequire(import.meta.url)('./link-handshake.ts'))

export class Handshakes {
  private readonly store: ConfigStore
  private readonly log: Log
  private readonly tls: Tls
  private readonly limit: ClientLimit

  constructor(store: ConfigStore, log: Log, tls: Tls, limit: ClientLimit) {
    this.store = store
    this.log = log
    this.tls = tls
    this.limit = limit
  }

  /**
   * Calls `done` with the encrypted socket, paused, or closes the connection. `mustCertify`: the peer needs a
   * certificate, whatever `tls-auth-clients` says.
   */
  begin(raw: Socket, done: (socket: Socket) => void, mustCertify = false): void {
    const { server } = this.tls.current()
    this.shake(raw, outcomes => shaking().shakeHands(raw, server, this.terms(mustCertify), outcomes), done)
  }

  /**
   * For a connection to a plain port. With `encrypt-links` it waits for the first bytes, and calls `secured`
   * like `begin` if they open an encrypted link. Otherwise it calls `plain`.
   */
  screen(raw: Socket, plain: () => void, secured: (connection: Connection) => void): void {
    const { hashesOf } = this.tls.secrets
    if (hashesOf === undefined || this.store.text('encrypt-links') === 'no') return plain()
    const release = this.admit(raw, () => {
      cancel()
      release!()
      raw.destroy()
    })
    if (release === null) return
    const { seconds } = this.terms()
    const cancel = awaitOpening(raw, seconds * 1000, opening => {
      release()
      if (opening === 'plain') plain()
      if (opening !== 'encrypted') return
      const unknown = `The key of an encrypted link fits no password here (addr=${raw.remoteAddress})`
      const findKey = keyFinder(hashesOf, () => this.log.warning(unknown))
      this.shake(raw, outcomes => shaking().shakeByKey(raw, findKey, seconds, outcomes), secured)
    })
  }

  private shake<T>(raw: Socket, begin: (outcomes: Outcomes<T>) => () => void, done: (secured: T) => void) {
    const release = this.admit(raw, () => abort())
    if (release === null) return
    const abort = begin({
      secured(secured) {
        release()
        done(secured)
      },
      failed: ({ level, text }) => {
        release()
        this.log[level](text)
      },
    })
  }

  terms(mustCertify = false): HandshakeTerms {
    return {
      authentication: mustCertify ? 'yes' : this.store.text('tls-auth-clients'),
      seconds: Math.min(DEADLINE_S, this.store.number('timeout') || DEADLINE_S),
    }
  }

  /**
   * Takes a place for a handshake, and returns the function that frees it, which must be called once. If
   * there is none, closes the connection and returns null. `abort` is called if a newcomer takes the place.
   */
  admit(raw: Socket, abort: () => void): (() => void) | null {
    const fd = descriptorOf(raw)
    if (!this.limit.reached(fd)) return this.limit.reserve()
    const release = this.limit.lobby.enter(fd, raw.remoteAddress, () => {
      this.limit.onRejected()
      abort()
    })
    if (release !== null) return release
    this.limit.onRejected()
    raw.destroy()
    return null
  }
}
