/**
 * MIGRATE: the running migrations, and the connections that are kept for reuse.
 *
 * Redis serves no client until the target has replied. Here only the client of MIGRATE blocks, as in BLPOP.
 * MIGRATE serialises the keys at once; until the move has ended, `MigratingKeys` delays writes to them, as
 * Redis would in effect, so the keys that are deleted here are the ones that arrived there. Keys that expired
 * or were evicted meanwhile need no deletion. A server that has become a replica meanwhile deletes nothing,
 * even if it is a primary again: another one may have changed the keys.
 *
 * Further departures: a slow target is not given up as long as bytes move; inside MULTI, where a client
 * cannot block, MIGRATE of an existing key is an error.
 */
import type { Dial } from '../../shared/ports/dial.ts'
import { errors } from '../../shared/resp/errors.ts'
import type { Gates } from '../engine/admission/gates.ts'
import type { Engine } from '../engine/engine.ts'
import type { Server } from '../engine/server.ts'
import { Migration, type MigrationKeeper, type MigrationRequest, type Parcel } from './migration.ts'
import { Target } from './target.ts'

/** What migrations need from the outside world; each callback runs in a turn. */
export interface MigrationWorld extends Dial {
  /** Calls `act` in `ms`; returns a function that cancels it. */
  after(ms: number, act: () => void): () => void
}

/** How long unused connections are kept, ms, and how many. */
const KEPT_MS = 10_000
const KEPT_MOST = 64

export class Migrations implements MigrationKeeper {
  private readonly server: Server
  private readonly engine: Engine
  private readonly gates: Gates
  private readonly world: MigrationWorld
  /** Unused connections, the one unused for longest first. */
  private readonly kept: Target[]
  /** Number of connections in use. */
  private busy: number
  /** `KeyspaceState.primariesFollowed` at the start of each migration. */
  private readonly followed: WeakMap<Migration, number>

  constructor(server: Server, engine: Engine, gates: Gates, world: MigrationWorld) {
    this.server = server
    this.engine = engine
    this.gates = gates
    this.world = world
    this.kept = []
    this.busy = 0
    this.followed = new WeakMap()
  }

  /** Number of open connections, used and unused (INFO's migrate_cached_sockets). */
  get sockets(): number {
    return this.kept.length + this.busy
  }

  /** Begins to move keys; the client gets its reply at the end. */
  begin(request: MigrationRequest): void {
    // COPY leaves the keys here, so writes to them need not wait.
    if (!request.copy) for (const { key } of request.parcels) this.server.migratingKeys.add(key)
    this.gates.refresh()
    const migration = new Migration(request, this)
    this.followed.set(migration, this.server.keyspace.state.primariesFollowed)
    migration.start()
  }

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

  ended(migration: Migration, arrived: Parcel[], error: string | null, keep: boolean): void {
    const { request, target } = migration
    const { migratingKeys, keyspace } = this.server
    this.busy--
    if (keep) this.keep(target)
    else target.client.destroy()
    if (!request.copy) for (const { key } of request.parcels) migratingKeys.drop(key)
    this.gates.refresh()
    const { outcome, copy } = request
    if (!copy && keyspace.state.primariesFollowed !== this.followed.get(migration)) error ??= errors.readOnly
    else if (!copy) this.remove(request.db, arrived)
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
      if (db.writeKey(key, 0, key.length) === 0) continue
      db.remove()
      words.push(key)
      server.dirty++
      server.keyspace.state.events.changed(index, key, 0, key.length, 'g', 'del')
    }
    if (words.length > 0) engine.propagation.deleted(index, words, false)
  }

  /** Closes connections that have been unused for long enough; `now` in wall-clock ms. */
  cron(now: number): void {
    while (this.kept.length > 0 && now - this.kept[0]!.idleSince > KEPT_MS)
      this.kept.shift()!.client.destroy()
  }
}
