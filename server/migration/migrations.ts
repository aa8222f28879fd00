/**
 * MIGRATE: the running migrations, and the connections that are kept for reuse.
 *
 * Redis serves no client until the target has replied. Here only the client of MIGRATE blocks, as in BLPOP.
 * MIGRATE serialises the keys at once; until the move has ended, `MigratingKeys` delays writes to them, as
 * Redis would in effect, so the keys that are deleted here are the ones that arrived there. A server that has
 * become a replica meanwhile deletes nothing, even if it is a primary again: another one may have changed
 * the keys.
 *
 * Further departures: a slow target is not given up as long as bytes move; inside MULTI, where a client
 * cannot block, MIGRATE of an existing key is an error.
 */
import { type Dial, REFUSED } from '../../shared/ports/dial.ts'
import { type ClientLimits, RespClient } from '../../shared/resp/client.ts'
import { errors } from '../../shared/resp/errors.ts'
import { isError, type Reply } from '../../shared/resp/reply.ts'
import type { Words } from '../../shared/resp/request.ts'
import type { Engine } from '../engine/engine.ts'
import { CONFLICT, type Yielding } from '../engine/router.ts'
import type { Server } from '../engine/server.ts'
import type { OutcomeWait } from '../engine/waiting/outcome-wait.ts'
import { dumpPayload } from '../rdb/dump-payload.ts'
import type { RdbWriter } from '../rdb/write/rdb-writer.ts'

/** A key with everything that the target needs. */
export type Parcel = {
  key: Uint8Array
  /** In DUMP's format; null for a tombstone (cluster/routing/open-slots.ts). */
  payload: Uint8Array | null
  /** Wall-clock ms, or -1. */
  expireAt: number
  /** If the target has that, it stays, and the key counts as arrived. */
  yieldsTo: Yielding
  /** It moves with its slot, so the target must take it only while it imports that. */
  isOfOpenSlot: boolean
}

type MigrationRequest = {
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

/** What migrations need from the outside world; each callback runs in a turn. */
export interface MigrationWorld extends Dial {
  /** Calls `act` in `ms`; returns a function that cancels it. */
  after(ms: number, act: () => void): () => void
}

/** How long unused connections are kept, ms, and how many. */
const KEPT_MS = 10_000
const KEPT_MOST = 64

export class Migrations {
  private readonly server: Server
  private readonly engine: Engine
  private readonly world: MigrationWorld
  /** Unused connections, the one unused for longest first. */
  private readonly kept: Target[] = []
  /** Number of connections in use. */
  private busy = 0

  constructor(server: Server, engine: Engine, world: MigrationWorld) {
    this.server = server
    this.engine = engine
    this.world = world
  }

  /** Number of open connections, used and unused (INFO's migrate_cached_sockets). */
  get sockets(): number {
    return this.kept.length + this.busy
  }

  /** Begins to move keys; the client gets its reply at the end. */
  begin(request: MigrationRequest): void {
    // COPY leaves the keys here, so writes to them need not wait.
    if (!request.copy) for (const { key } of request.parcels) this.server.migratingKeys.add(key)
    new Migration(request, this, this.server.keyspace.state.primariesFollowed).start()
  }

  /** The turn's time, wall-clock ms. */
  now(): number {
    return this.server.keyspace.state.now
  }

  /** Replies are not read while a script is suspended: a timeout that ends then begins again afterwards. */
  after(ms: number, act: () => void): () => void {
    const { server, world } = this
    let cancel: (() => void) | null = world.after(ms, ring)
    function ring(): void {
      if (server.busy === null) act()
      else server.outsideScript(again)
    }
    function again(): void {
      if (cancel !== null) cancel = world.after(ms, ring)
    }
    return () => {
      cancel?.()
      cancel = null
    }
  }

  /** An existing connection to the target or a new one; `fresh`: always a new one. */
  connect(migration: Migration, fresh: boolean): Target {
    const { host, port } = migration.request
    const at = fresh ? -1 : this.kept.findIndex(({ name }) => name === `${host}:${port}`)
    if (!fresh) this.busy++
    if (at < 0) return new Target(this.world, host, port, migration, this.lost)
    const target = this.kept.splice(at, 1)[0]!
    target.user = migration
    return target
  }

  private readonly lost = (target: Target): void => {
    const at = this.kept.indexOf(target)
    if (at >= 0) this.kept.splice(at, 1)
  }

  /** The target has `arrived`. `error` is the reply, or null for OK; `keep`: the connection can be reused. */
  ended(migration: Migration, arrived: Parcel[], error: string | null, keep: boolean): void {
    const { request, target } = migration
    const { migratingKeys, keyspace } = this.server
    this.busy--
    if (keep) this.keep(target)
    else target.client.destroy()
    if (!request.copy) for (const { key } of request.parcels) migratingKeys.drop(key)
    const { outcome, copy } = request
    if (!copy && keyspace.state.primariesFollowed !== migration.followed) error ??= errors.readOnly
    else if (!copy) this.remove(request.db, arrived)
    const left = new Set(request.parcels).difference(new Set(copy ? [] : arrived))
    if (migration.hasSent)
      for (const { key } of left) this.server.router?.openSlots.leftBehind(request.db, key)
    const { waiting } = this.engine
    if (error === null) waiting.finish(outcome, '+OK\r\n')
    else waiting.fail(outcome, error)
  }

  private keep(target: Target): void {
    if (this.kept.length >= KEPT_MOST) this.kept.shift()!.client.destroy()
    target.user = null
    target.idleSince = this.now()
    this.kept.push(target)
  }

  /** Deletes the keys that have arrived at the target. */
  private remove(index: number, arrived: Parcel[]): void {
    const { server, engine } = this
    const db = server.keyspace.databases[index]!
    const words: Uint8Array[] = []
    for (const { key } of arrived) {
      // One that has expired meanwhile does so at the target.
      const ref = db.table.peek(key)
      if (ref === 0) {
        server.router?.openSlots.move(index, key, () => {})
        continue
      }
      db.writeRecord(ref)
      db.remove()
      words.push(key)
      server.dirty++
      const announce = (): void => server.keyspace.state.events.changed(index, key, 0, key.length, 'g', 'del')
      if (server.router === null) announce()
      else server.router.openSlots.move(index, key, announce)
    }
    if (words.length > 0) engine.propagation.deleted(index, words, false)
  }

  /** Closes connections that have been unused for long enough; `now` in wall-clock ms. */
  cron(now: number): void {
    while (this.kept.length > 0 && now - this.kept[0]!.idleSince > KEPT_MS)
      this.kept.shift()!.client.destroy()
  }
}

/** Of RDB; every target reads it. */
const OLDEST_VERSION = 9
/** A string that has expired long ago. Unlike a DEL, the target takes it for a part of the move. */
const EXPIRED = ['1', dumpPayload(emptyString, false, OLDEST_VERSION), 'REPLACE', 'ABSTTL']

/** Its type, and its length. */
function emptyString(writer: RdbWriter): void {
  writer.byte(0)
  writer.byte(0)
}

const CONNECTING = 'IOERR error or timeout connecting to the client'
const WRITING = 'IOERR error or timeout writing to target instance'
const READING = 'IOERR error or timeout reading to target instance'

/** Whether the target's error says that it has something newer than the parcel. */
function isSuperseded({ yieldsTo }: Parcel, error: string): boolean {
  if (error.startsWith(CONFLICT)) return yieldsTo !== 'nothing'
  return yieldsTo === 'any copy' && error.startsWith('BUSYKEY')
}

/** One running MIGRATE: what was sent, what the target replied, and how it ends. */
class Migration {
  readonly request: MigrationRequest
  /** `KeyspaceState.primariesFollowed` at its start. */
  readonly followed: number
  target!: Target
  /** In any attempt. */
  hasSent = false
  private readonly keeper: Migrations
  private readonly arrived: Parcel[] = []
  /** The target's first error reply. */
  private refusal: string | null = null
  private preludeFailed = false
  /**
   * A reused connection may have been closed by the target in the meantime: then one more attempt is allowed.
   */
  private mayRetry = false
  private sent = false
  /** Bytes that the kernel had not accepted at the last check for progress. */
  private unsent = 0
  private callOff: () => void = () => {}

  constructor(request: MigrationRequest, keeper: Migrations, followed: number) {
    this.request = request
    this.followed = followed
    this.keeper = keeper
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
    if (asking && targetDb !== 0) this.ask(null, ['CLIENT', 'CAPA', 'databases'])
    if (target.db !== targetDb) this.ask(null, ['SELECT', String(targetDb)])
    target.db = targetDb
    const now = this.keeper.now()
    for (const parcel of parcels) {
      const { key, payload, expireAt } = parcel
      const ttl = expireAt < 0 ? 0 : Math.max(1, expireAt - now)
      const replaces = replace && parcel.yieldsTo !== 'any copy' ? ['REPLACE'] : []
      const rest = payload === null ? EXPIRED : [String(ttl), payload, ...replaces]
      // See RESTORE-ASKING. Other targets ignore this, or deny it to the user.
      if (parcel.isOfOpenSlot) target.client.ask(['ASKING'], () => {})
      this.ask(parcel, [asking ? 'RESTORE-ASKING' : 'RESTORE', key, ...rest])
    }
    this.sent = this.hasSent = true
    this.unsent = target.client.unsentBytes
    this.watch()
  }

  /** `parcel` is null for what precedes the keys. */
  private ask(parcel: Parcel | null, words: Words): void {
    this.target.client.ask(words, reply => this.replied(parcel, reply))
  }

  private replied(parcel: Parcel | null, reply: Reply): void {
    const failed = isError(reply) && !(parcel !== null && isSuperseded(parcel, reply.error))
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

  /** `refused`: nothing listens on the port. */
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

/** A migration sends a request for each key at once, so the arguments of MIGRATE limit their number. */
const LIMITS: ClientLimits = { replyBytes: 64 * 1024, requests: Number.POSITIVE_INFINITY }

/** A connection that serves one migration at a time, and is kept for reuse. */
class Target {
  /** `host:port`. */
  readonly name: string
  readonly client: RespClient
  /** The database selected at the target; -1 when unknown. */
  db = -1
  user: Migration | null
  /** When the last migration ended, wall-clock ms. */
  idleSince = 0

  /** `onLost` is called when the connection is closed while unused. */
  constructor(dial: Dial, host: string, port: number, user: Migration, onLost: (target: Target) => void) {
    this.name = `${host}:${port}`
    this.user = user
    this.client = new RespClient(dial, host, port, LIMITS, {
      opened: () => this.user?.opened(),
      closed: reason => (this.user === null ? onLost(this) : this.user.lost(reason === REFUSED)),
    })
  }
}
