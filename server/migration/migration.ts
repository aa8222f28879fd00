/** One running MIGRATE: what was sent, what the target replied, and how it ends. */
import { isError, type Reply } from '../../shared/resp/reply.ts'
import type { Words } from '../../shared/resp/request.ts'
import type { OutcomeWait } from '../engine/waiting/outcome-wait.ts'
import type { Target, TargetUser } from './target.ts'

/** A key with everything that the target needs. */
export type Parcel = {
  key: Uint8Array
  /** In DUMP's format. */
  payload: Uint8Array
  /** Wall-clock ms, or -1. */
  expireAt: number
}

export type MigrationRequest = {
  /** The wait that blocks the client. */
  outcome: OutcomeWait
  host: string
  port: number
  /** Database of the keys here, and in the target. */
  db: number
  targetDb: number
  timeoutMs: number
  copy: boolean
  replace: boolean
  /** In a cluster the target takes the keys of a slot that it imports only by RESTORE-ASKING. */
  asking: boolean
  /** Arguments of the AUTH to begin with, or null. */
  auth: Uint8Array[] | null
  parcels: Parcel[]
}

/** What a migration needs from its owner. */
export interface MigrationKeeper {
  /** The turn's time, wall-clock ms. */
  now(): number
  /** Calls `act` in `ms`; returns a function that cancels it. */
  after(ms: number, act: () => void): () => void
  /** Returns a connection to the target, an existing or a new one; `fresh`: always a new one. */
  connect(migration: Migration, fresh: boolean): Target
  /**
   * The migration has ended: the target has `arrived`. `error` is the reply, or null for OK; `keep`: the
   * connection can be reused.
   */
  ended(migration: Migration, arrived: Parcel[], error: string | null, keep: boolean): void
}

const CONNECTING = 'IOERR error or timeout connecting to the client'
const WRITING = 'IOERR error or timeout writing to target instance'
const READING = 'IOERR error or timeout reading to target instance'

export class Migration implements TargetUser {
  readonly request: MigrationRequest
  target!: Target
  private readonly keeper: MigrationKeeper
  private readonly arrived: Parcel[]
  /** The target's first error reply. */
  private refusal: string | null
  private preludeFailed: boolean
  /**
   * A reused connection may have been closed by the target in the meantime: then one more attempt is allowed.
   */
  private mayRetry: boolean
  private sent: boolean
  /** Bytes that the kernel had not accepted at the last check for progress. */
  private unsent: number
  private callOff: () => void

  constructor(request: MigrationRequest, keeper: MigrationKeeper) {
    this.request = request
    this.keeper = keeper
    this.arrived = []
    this.refusal = null
    this.preludeFailed = false
    this.mayRetry = false
    this.sent = false
    this.unsent = 0
    this.callOff = () => {}
  }

  start(): void {
    this.target = this.keeper.connect(this, false)
    this.mayRetry = this.target.client.isOpen
    this.watch()
    if (this.target.client.isOpen) this.opened()
  }

  /** Gives up if there was no progress within the request's timeout. */
  private watch(): void {
    this.callOff()
    this.callOff = this.keeper.after(this.request.timeoutMs, () => {
      const pending = this.target.client.unsentBytes
      if (this.sent && pending < this.unsent) {
        this.unsent = pending
        this.watch()
      } else if (!this.target.client.isOpen) this.end(CONNECTING, false)
      else this.end(pending > 0 ? WRITING : READING, false)
    })
  }

  opened(): void {
    const { asking, auth, replace, targetDb, parcels } = this.request
    const { target } = this
    if (auth !== null) this.ask(null, ['AUTH', ...auth])
    if (target.db !== targetDb) this.ask(null, ['SELECT', String(targetDb)])
    target.db = targetDb
    const now = this.keeper.now()
    for (const parcel of parcels) {
      const { key, payload, expireAt } = parcel
      const ttl = expireAt < 0 ? 0 : Math.max(1, expireAt - now)
      const words = [asking ? 'RESTORE-ASKING' : 'RESTORE', key, String(ttl), payload]
      this.ask(parcel, replace ? [...words, 'REPLACE'] : words)
    }
    this.sent = true
    this.unsent = target.client.unsentBytes
    this.watch()
  }

  /** `parcel` is null for AUTH and SELECT. */
  private ask(parcel: Parcel | null, words: Words): void {
    this.target.client.ask(words, reply => this.replied(parcel, reply))
  }

  private replied(parcel: Parcel | null, reply: Reply): void {
    const failed = isError(reply)
    if (failed) this.refusal ??= reply.error
    if (parcel === null) this.preludeFailed ||= failed
    else if (!failed && !this.preludeFailed) this.arrived.push(parcel)
    if (this.target.client.pending > 0) this.watch()
    else this.finish()
  }

  private finish(): void {
    // After an error it is unknown which database is selected.
    if (this.refusal !== null) this.target.db = -1
    this.end(this.refusal === null ? null : `ERR Target instance replied with error: ${this.refusal}`, true)
  }

  lost(refused: boolean): void {
    if (this.mayRetry && this.arrived.length === 0 && this.refusal === null) {
      this.mayRetry = false
      this.sent = false
      this.target = this.keeper.connect(this, true)
      this.watch()
      return
    }
    this.end(this.sent ? READING : refused ? WRITING : CONNECTING, false)
  }

  private end(error: string | null, keep: boolean): void {
    this.callOff()
    this.keeper.ended(this, this.arrived, error, keep)
  }
}
