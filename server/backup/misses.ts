/**
 * After a flush, an application that ends a session or revokes a token finds nothing to delete, so nothing is
 * logged, and an undo would bring the key back. For as long as the flush can be undone, the primary therefore
 * logs such a *miss* as a note (cli/jobs/backups/deletions.ts reads it). Pops are no misses: their client has
 * not got the element.
 *
 * An undo cannot read the log up to the moment of each of its writes. So while one is under way, the primary
 * also remembers the keys that clients delete, and takes back the undo's writes to them.
 */
import { wordsOf } from '../../shared/bytes/ascii.ts'
import type { Client } from '../../shared/client/client.ts'
import type { CommandEntry } from '../../shared/command/entry.ts'
import { FoundKeys, keyBit } from '../../shared/command/found-keys.ts'
import { Args } from '../../shared/resp/args.ts'
import type { Engine } from '../engine/engine.ts'
import { recordOfMiss } from '../log/backup-notes.ts'
import type { Word } from '../log/control-records.ts'
import { retentionOf } from './reach.ts'

/** If these change nothing, they were to delete the keys that they write. */
const DELETES = /^(del|unlink|getdel|restore|bitop|sort|georadius(bymember)?|.*store)$/
/** What these remove depends on the value, so they are noted as they are. */
const REMOVES: ReadonlySet<string> = new Set(
  wordsOf(`
    delex delifeq hdel hgetdel srem zrem zremrangebylex zremrangebyrank zremrangebyscore lrem ltrim xdel
    xdelex xtrim xack xackdel json.del json.forget json.clear json.arrtrim vrem ts.del cf.del ardel
    ardelrange ft.sugdel hexpireat hpexpireat sexpireat spexpireat`),
)
/** These remove fields or members at once if their time is 0. */
const EXPIRES_PARTS = /^[hs]p?expire$/
const EXPIRES = /^(p?)expire(at)?$/
/** By these an undo gives a key its old value, if the key is missing. */
const CREATES = /^(set|restore|restore-finish|renamenx)$/
const TIME_OPTION = /^([EP])X(AT)?$/i
const CONDITION = /^(NX|XX|IF.*)$/i
/** A watch ends this long after the last write of its undo. Its names are on the heap. */
const WATCH_MS = 3_600_000
const WATCHED_MAX = 1_000_000

export class Misses {
  private readonly engine: Engine
  private readonly found = new FoundKeys()
  /** Each with the number of its writes that were taken back. */
  private restorers = new WeakMap<Client, number>()
  /** The databases and names of the keys that have been deleted during the watch. */
  private readonly deleted = new Set<string>()
  private watchUntilMs = 0

  constructor(engine: Engine) {
    this.engine = engine
  }

  /** The time is metadata, so that the next primary goes on. */
  noteFlush(timeMs: number): void {
    this.engine.server.metadata.set('backup-flush', 'last', `${timeMs}`)
    this.deleted.clear()
    this.engine.afterWrite = this.afterWrite
  }

  /** @param leads whether this server is a primary */
  review(leads: boolean): void {
    const { server } = this.engine
    const { now } = server.keyspace.state
    const flushMs = Number(server.metadata.get('backup-flush', 'last'))
    if (this.watchUntilMs > 0 && (now > this.watchUntilMs || !leads)) this.endWatch()
    const isWanted = this.watchUntilMs > 0 || (leads && now - flushMs < 1000 * retentionOf(server))
    this.engine.afterWrite = isWanted ? this.afterWrite : null
  }

  /**
   * Begins a watch, and returns false; or returns true if one runs, and has missed nothing. Until its end,
   * that client brings back no key that others delete.
   */
  watch(restorer: Client): boolean {
    const isWhole = this.watchUntilMs > 0 && !this.isFull
    if (!isWhole) this.deleted.clear()
    this.restorers.getOrInsert(restorer, 0)
    this.watchUntilMs = this.engine.server.keyspace.state.now + WATCH_MS
    this.engine.afterWrite = this.afterWrite
    return isWhole
  }

  takenBack(restorer: Client): number {
    return this.restorers.get(restorer) ?? 0
  }

  /** From then on any key may have been deleted. */
  private get isFull(): boolean {
    return this.deleted.size >= WATCHED_MAX
  }

  endWatch(): void {
    this.watchUntilMs = 0
    this.restorers = new WeakMap()
    this.deleted.clear()
  }

  private readonly afterWrite = (client: Client, entry: CommandEntry, args: Args): void => {
    const { ctx, propagation, server } = this.engine
    if (server.keyspace.state.isReplica || server.loading) return
    if (this.restorers.has(client)) return this.takeBack(client, entry, args)
    if (client === server.restorer) return
    const miss = ctx.dirty > 0 ? this.deletionOf(entry, args) : this.missOf(entry, args)
    if (miss === null) return
    if (miss[0] === 'DEL' && this.watchUntilMs > 0) this.remember(miss.slice(1) as string[])
    // Like a write, it is confirmed only when the log is safe.
    server.confirmation.commit.changed(client, entry, args)
    propagation.write(ctx.db.index, Args.ofList(recordOfMiss(miss)))
    client.logged = server.replicationLog.end
  }

  /** A second try of a restore undoes the evictions of the first, so it needs notes of clients' deletions. */
  private deletionOf(entry: CommandEntry, args: Args): Word[] | null {
    const isRestoring = this.watchUntilMs > 0 || this.engine.server.metadata.count('restore') > 0
    const keys = isRestoring ? this.missing(entry, args) : []
    return keys.length === 0 ? null : ['DEL', ...keys]
  }

  /** The command to note for a write that has changed nothing, or null. */
  private missOf(entry: CommandEntry, args: Args): Word[] | null {
    const { name } = entry
    const isKnown = DELETES.test(name) || REMOVES.has(name) || /expire|^(set|getex)$/.test(name)
    const keys = isKnown ? this.missing(entry, args) : []
    if (keys.length === 0) return null
    const words = Array.from({ length: args.argc }, (_, at) => args.text(at))
    // SET without a condition changes nothing only if its time has passed.
    if (name === 'set') return words.slice(3).some(word => CONDITION.test(word)) ? null : ['DEL', ...keys]
    if (DELETES.test(name)) return ['DEL', ...keys]
    if (REMOVES.has(name) || (EXPIRES_PARTS.test(name) && words[2] === '0')) return [name, ...words.slice(1)]
    const [, unit, isAbsolute] =
      (name === 'getex' ? TIME_OPTION.exec(words[2] ?? '') : EXPIRES.exec(name)) ?? []
    if (unit === undefined) return null
    const [time, ...conditions] = words.slice(name === 'getex' ? 3 : 2)
    const { now } = this.engine.ctx
    const atMs = Math.max(0, (isAbsolute ? 0 : now) + Number(time) * (/p/i.test(unit) ? 1 : 1000))
    if (atMs <= now && conditions.length === 0) return ['DEL', ...keys]
    // A miss may shorten the life of a key, but never prolongs it.
    if (!Number.isSafeInteger(Math.floor(atMs)) || conditions.some(word => /^GT$/i.test(word))) return null
    const isForUndated = conditions.some(word => /^NX$/i.test(word))
    return ['PEXPIREAT', keys[0]!, `${Math.floor(atMs)}`, ...conditions, ...(isForUndated ? [] : ['LT'])]
  }

  /** The places of the keys that the command may write. */
  private written(entry: CommandEntry, args: Args): number[] {
    const { found } = this
    const places: number[] = []
    if (!entry.keys.find(args, found)) return places
    for (let i = 0; i < found.count; i++) if ((found.use[i]! & keyBit.RO) === 0) places.push(found.at[i]!)
    return places
  }

  /** The names of those that do not exist. */
  private missing(entry: CommandEntry, args: Args): string[] {
    const { db } = this.engine.ctx
    return this.written(entry, args)
      .filter(at => db.peek(args, at) === 0)
      .map(at => args.text(at))
  }

  private remember(keys: readonly string[]): void {
    const { index } = this.engine.ctx.db
    for (const key of keys) if (!this.isFull) this.deleted.add(`${index} ${key}`)
  }

  private takeBack(restorer: Client, entry: CommandEntry, args: Args): void {
    const { ctx, propagation } = this.engine
    const { db } = ctx
    this.watchUntilMs = ctx.now + WATCH_MS
    if (ctx.dirty === 0 || this.deleted.size === 0 || !CREATES.test(entry.name)) return
    for (const at of this.written(entry, args)) {
      const isDeleted = this.isFull || this.deleted.has(`${db.index} ${args.text(at)}`)
      if (!isDeleted || db.writeToRemove(args, at) === 0) continue
      db.remove()
      this.restorers.set(restorer, this.takenBack(restorer) + 1)
      ctx.changed(args, at, 'g', 'del')
      db.changes?.settle()
      propagation.deleted(db.index, [args.view(at)], false)
    }
  }
}
