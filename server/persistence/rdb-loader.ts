/**
 * Loads an RDB stream into databases, from a file or a primary. Each value is built in a detached record and
 * put under its key when it is complete.
 */

import type { Crc64 } from '../../shared/bytes/crc64.ts'
import { latin1 } from '../../shared/bytes/text.ts'
import type { Client } from '../../shared/client/client.ts'
import { Args } from '../../shared/resp/args.ts'
import type { FunctionLibraries } from '../engine/above.ts'
import type { Engine } from '../engine/engine.ts'
import { type Entry, MALFORMED, METADATA_FIELD, readField } from '../engine/metadata/format.ts'
import { searchEntries } from '../engine/metadata/redis-indexes.ts'
import type { Server } from '../engine/server.ts'
import type { Database } from '../keyspace/database.ts'
import type { DetachedRecord } from '../keyspace/detached-record.ts'
import { CLOCK_MASK } from '../keyspace/records.ts'
import { DOES_NOT_FIT, isLackOfRoom } from '../memory/reserve.ts'
import { RdbError, tooManyDatabases } from '../rdb/rdb-error.ts'
import { VERSION_COMMANDS } from '../rdb/rdb-format.ts'
import { ValueBuilder } from '../rdb/read/build-value.ts'
import type { RdbEntry } from '../rdb/read/rdb-codec.ts'
import type { ByteSlice } from '../rdb/read/rdb-cursor.ts'
import { type RdbHandler, RdbReader } from '../rdb/read/rdb-reader.ts'
import { valueCodecs } from '../rdb/read/value-codecs.ts'
import { GRAPH_FIELD } from '../rdb/search/graph-field.ts'
import { hasPassed } from '../values/has-passed.ts'
import { triesLaterVersions, WHOLE_DATABASES } from './file-dialect.ts'
import { clientOfFile, runInline } from './inline-commands.ts'
import type { StreamPlace } from './rdb-start.ts'
import { SkippedKeys } from './skipped-keys.ts'

export interface RdbLoaderOptions {
  /**
   * Whether to omit expired keys: only on a primary, because a replica waits for its primary to delete them.
   * If the stream contains its position in the replication history they are kept, because replicas may
   * continue from there and must receive the deletion.
   */
  readonly dropExpired: boolean
  /**
   * Runs the commands between the keys, if the databases are the server's own; otherwise they are refused.
   */
  readonly engine?: Engine | undefined
  /** Called when the signature and version at the beginning of the stream are valid. */
  readonly onHeader?: () => void
  /** Called at the end of the data, with the auxiliary fields. */
  readonly onEnd?: (auxiliary: ReadonlyMap<string, string>) => void
}

/** The fields in which files name the program that wrote them. */
const MAKERS: Readonly<Record<string, string>> = { 'redis-ver': '', 'valkey-ver': 'Valkey ' }
/** How many keys without elements are logged by name. */
const EMPTY_TOLD = 10
/** How many kinds of skipped contents are logged. */
const IGNORED_TOLD = 32

export class RdbLoader implements RdbHandler {
  /** Number of keys loaded, and of those omitted because they had expired. */
  keys: number
  expired: number
  /** Number of loaded keys that had expired, and were kept only so that replicas hear of their deletion. */
  overdue: number
  /** Number of empty collections, which are also omitted. */
  empty: number
  /** Keys of types that this server lacks. */
  readonly skipped: SkippedKeys
  /** Descriptions of the other contents that were skipped. */
  readonly ignored: Set<string>
  /** Auxiliary fields, by name. */
  readonly auxiliary: Map<string, string>
  /** The entries of the metadata, which replace the server's together with the keys. */
  readonly metadata: Entry[]
  private readonly graphs: Buffer[] = []
  private readonly server: Server
  private readonly databases: readonly Database[]
  private readonly options: RdbLoaderOptions
  private readonly reader: RdbReader
  /** Collections are built here; one may be incomplete between two pieces of the stream. */
  private readonly detached: DetachedRecord
  private readonly builder: ValueBuilder
  /** The libraries of functions, created with the first. */
  private libraries: FunctionLibraries | null
  private db: Database
  /** Whether to omit expired keys. */
  private drops: boolean
  /** Runs the commands between the keys, and is created with the first. */
  private client: Client | null = null

  /** Loads a file into the existing databases, or into others. */
  static ofFile(
    server: Server,
    databases: readonly Database[] = server.keyspace.databases,
    engine?: Engine,
  ): RdbLoader {
    const { state } = server.keyspace
    return new RdbLoader(server, databases, { dropExpired: !state.isReplica, engine })
  }

  /** Loads into `databases`, which must be empty. */
  constructor(server: Server, databases: readonly Database[], options: RdbLoaderOptions) {
    this.keys = 0
    this.expired = 0
    this.overdue = 0
    this.empty = 0
    this.skipped = new SkippedKeys(server.logger)
    this.ignored = new Set()
    this.auxiliary = new Map()
    this.metadata = []
    this.server = server
    this.databases = databases
    this.options = options
    this.detached = server.keyspace.newDetached()
    this.builder = new ValueBuilder(this.detached, server.keyspace.values, server.keyspace.limits)
    this.reader = new RdbReader(this, {
      checksum: server.store.bool('rdbchecksum') && !server.debug.skipChecksums,
      isRelaxed: triesLaterVersions(server),
      onUnsupported: server.store.bool('skip-unsupported-keys')
        ? found => this.skipped.add(found, this.db.index)
        : undefined,
      commandsFollow: !options.dropExpired,
      onCommand: options.engine && (words => this.command(options.engine!, Args.ofList(words))),
      onIgnored: what => this.ignore(what),
      ...searchEntries(entry => this.metadata.push(entry)),
      codecs: valueCodecs(
        this.builder,
        entry => this.collection(entry),
        entry => this.passOver(entry),
      ),
    })
    this.libraries = null
    this.db = databases[0]!
    this.drops = options.dropExpired
  }

  /** Number of keys seen so far. */
  get taken(): number {
    return this.keys + this.expired + this.skipped.count
  }

  /** Whether the stream is complete. */
  get done(): boolean {
    return this.reader.done
  }

  /** The version of the format. */
  get version(): number {
    return this.reader.version
  }

  /** Number of bytes parsed so far. */
  get offset(): number {
    return this.reader.offset
  }

  /** Database of the replication stream that follows; 0 when the payload does not name it. */
  get streamDb(): number {
    const db = this.count('repl-stream-db')
    return this.valid(db) ? db : 0
  }

  /** The position of the data in the replication history, if the stream contains it. */
  place(): StreamPlace | null {
    const id = this.auxiliary.get('repl-id') ?? ''
    const offset = this.count('repl-offset')
    const db = this.count('repl-stream-db')
    const known = /^[0-9a-f]{40}$/.test(id) && Number.isSafeInteger(offset) && offset >= 0 && this.valid(db)
    if (!known) return null
    const origin = this.auxiliary.get('repl-origin')
    return origin === undefined ? { db, id, offset } : { db, id, offset, origin }
  }

  /** The replication offset of the base of an append only file; NaN if it does not say. */
  get aofOffset(): number {
    // A base may be the payload of a full sync.
    const offset = this.count(this.auxiliary.has('aof-offset') ? 'aof-offset' : 'repl-offset')
    return Number.isSafeInteger(offset) && offset >= 0 ? offset : Number.NaN
  }

  /** An auxiliary field as a non-negative number, or -1. */
  private count(name: string): number {
    const text = this.auxiliary.get(name) ?? ''
    return /^\d+$/.test(text) ? Number(text) : -1
  }

  /** Like `RdbReader.push`. */
  push(chunk: Uint8Array, off: number, len: number, sum?: Crc64): number {
    const { state } = this.server.keyspace
    state.applying = true
    try {
      return this.reader.push(chunk, off, len, sum)
    } catch (error) {
      throw isLackOfRoom(error) ? new RdbError(DOES_NOT_FIT, this.offset, 'room') : error
    } finally {
      state.applying = false
    }
  }

  /**
   * The source has ended.
   * @throws RdbError unless the stream was complete
   */
  finish(): void {
    this.reader.finish()
  }

  /** Abandons the load and frees an incomplete value. */
  discard(): void {
    this.builder.discard()
  }

  // RdbHandler ----------------------------------------------------------------------------------------------

  header(version: number): void {
    // A command further on may give a key more time.
    if (version >= VERSION_COMMANDS) this.drops = false
    this.options.onHeader?.()
  }

  aux(name: string, value: string): void {
    if (name === METADATA_FIELD) return this.entry(value)
    if (name === GRAPH_FIELD) return void this.graphs.push(Buffer.from(value, 'latin1'))
    this.auxiliary.set(name, value)
    this.drops &&= this.place() === null
    const maker = MAKERS[name]
    if (maker !== undefined) this.server.logger.notice(`Loading RDB produced by ${maker}version ${value}`)
  }

  private entry(field: string): void {
    const entry = readField(field)
    if (entry === null) throw new RdbError(MALFORMED, this.reader.offset, 'corrupt')
    this.metadata.push(entry)
  }

  selectDb(db: number): void {
    if (!this.valid(db)) {
      throw new RdbError(
        `database ${db} is beyond the ${this.databases.length} that directive 'databases' allows`,
        this.reader.offset,
        'databases',
        tooManyDatabases(this.databases.length),
      )
    }
    if (db !== 0 && this.server.inCluster && !this.auxiliary.has(WHOLE_DATABASES.name)) {
      // Valkey 9 spreads such a database over all shards.
      const why = `database ${db} is not from a cluster of Holdfast, which keeps it on one shard`
      throw new RdbError(`${why}; bring it with "holdfast restore"`, this.reader.offset, 'databases')
    }
    this.db = this.databases[db]!
  }

  private valid(db: number): boolean {
    return Number.isInteger(db) && db >= 0 && db < this.databases.length
  }

  resizeDb(keys: number): void {
    if (!this.server.keyspace.arena.crowded) this.db.table.reserve(keys)
  }

  string(
    key: ByteSlice,
    value: ByteSlice,
    expireAtMs: number,
    idleSeconds: number,
    freq: number,
    isBlessed: boolean,
  ): void {
    if (this.isExpired(expireAtMs)) return
    const { db } = this
    const { arena } = this.server.keyspace
    if (arena.crowded) arena.demand(arena.roomFor(key.len + value.len))
    db.writeKey(key.bytes, key.off, key.len)
    db.set(value.bytes, value.off, value.len, expireAtMs)
    if (isBlessed) db.bless(true)
    this.keys++
    if (idleSeconds >= 0 || freq >= 0) this.setClock(idleSeconds, freq)
  }

  /** A collection is complete, in the detached record. */
  private collection({ key, expireAtMs, idleSeconds, freq, isBlessed }: RdbEntry): void {
    if (this.isExpired(expireAtMs)) {
      this.detached.discard()
      return
    }
    const { db } = this
    if (db.writeKey(key, 0, key.length) !== 0) {
      db.remove()
      db.writeKey(key, 0, key.length)
    }
    db.adoptDetached(this.detached)
    if (isBlessed) db.bless(true)
    this.keys++
    if (idleSeconds >= 0 || freq >= 0) this.setClock(idleSeconds, freq)
  }

  private command(engine: Engine, args: Args): void {
    const { server } = this
    // The libraries precede all keys, and commands may change them.
    if (this.client === null) server.scripts.functions().adopt(this.libraries)
    const client = (this.client ??= clientOfFile(server))
    client.db = this.db.index
    const failure = runInline(engine, client, args)
    if (failure !== null) {
      const what = `the command '${args.text(0, 64)}' between the keys has failed (${failure})`
      throw new RdbError(what, this.offset, 'later')
    }
    this.selectDb(client.db)
  }

  /** Like Redis, logs the first ten and their total. */
  private passOver({ key }: RdbEntry): void {
    this.empty++
    if (this.empty > EMPTY_TOLD) return
    this.server.logger.warning(`rdbLoadObject skipping empty key: ${latin1(key, 0, key.length)}`)
  }

  private ignore(what: string): void {
    if (this.ignored.has(what) || this.ignored.size >= IGNORED_TOLD) return
    this.ignored.add(what)
    this.server.logger.warning(`The RDB data is loaded without ${what}`)
  }

  private isExpired(expireAtMs: number): boolean {
    if (!this.options.dropExpired || expireAtMs < 0) return false
    if (!hasPassed(expireAtMs, this.server.keyspace.state.now)) return false
    if (this.drops) this.expired++
    else this.overdue++
    return this.drops
  }

  /** Sets the access clock if the server uses the same kind. */
  private setClock(idleSeconds: number, freq: number): void {
    const { records, state } = this.server.keyspace
    if (state.lfu && freq >= 0) records.setClock(records.ref, (state.newClock() & ~0xff) | freq)
    else if (!state.lfu && idleSeconds >= 0) {
      records.setClock(records.ref, Math.max(0, state.clock - idleSeconds) & CLOCK_MASK)
    }
  }

  functionLibrary(code: Uint8Array): void {
    this.libraries ??= this.server.scripts.functions().beside()
    const wrong = this.libraries.take([code], 'append')
    if (wrong !== null) {
      const words = `Failed loading library, ${wrong}`
      throw new RdbError(words, this.reader.offset, 'corrupt', words)
    }
  }

  /** After a complete stream: replaces the server's functions by its own, and hands over its graphs. */
  takeLibraries(): void {
    if (this.client === null) this.server.scripts.functions().adopt(this.libraries)
    this.server.parts.graphs.offer(this.graphs.splice(0))
  }

  end(): void {
    this.skipped.report()
    this.options.onEnd?.(this.auxiliary)
  }
}
