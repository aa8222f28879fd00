/**
 * All databases of the server, and the flushed tables that are still to be freed. Emptying a database
 * replaces its table at once; the old one is freed in slices between requests.
 */
import { slotOfDatabase } from '../../shared/bytes/key-slot.ts'
import { latin1Bytes } from '../../shared/bytes/text.ts'
import type { Random } from '../../shared/ports/random.ts'
import { Arena } from '../memory/arena.ts'
import { PayloadReader } from '../rdb/read/payload-reader.ts'
import { collectionType } from '../rdb/types/all.ts'
import { defaultLimits, type Limits } from '../values/limits.ts'
import type { TypeNumber } from '../values/type-numbers.ts'
import { Values } from '../values/values.ts'
import { ChunkReaders } from './chunk-readers.ts'
import { Compaction } from './compaction.ts'
import { Database } from './database.ts'
import { DetachedRecord } from './detached-record.ts'
import { ExpiryIndex } from './expiry/expiry-index.ts'
import { FieldExpiryIndex } from './expiry/field-expiry-index.ts'
import { KeyspaceState } from './keyspace-state.ts'
import { Records } from './records.ts'
import type { OneSlotTable } from './table/one-slot-table.ts'
import { createTable, type SlotTable } from './table/slot-table.ts'
import type { Table } from './table/table.ts'
import { exchangeTypeIndexes } from './type-indexes.ts'

/** Segments that a flush frees at once: about 50,000 keys. The rest is left to slices. */
const FLUSH_AT_ONCE = 16
/**
 * The most elements of a large value that are freed together with its record; more are left to slices, this
 * many at a time.
 */
const FREE_AT_ONCE = 16
const FREE_PER_SLICE = 64

const NONE: readonly Database[] = []

/** Contents of a flushed database, and the mean size of its keys in bytes. */
type Discarded = { table: Table; expires: ExpiryIndex; timed: FieldExpiryIndex; keyBytes: number }

export class Keyspace {
  readonly arena: Arena
  readonly records: Records
  readonly state: KeyspaceState
  readonly limits: Limits
  readonly databases: Database[]
  /**
   * The flyweights that commands use for collections, and a second set for a value that is read at the same
   * time.
   */
  readonly values: Values
  readonly others: Values
  /** A third set, which frees values while commands use the others. */
  private readonly freeing: Values
  /** Commands build a value here before it replaces a key's value. */
  readonly detached: DetachedRecord
  /** Reads DUMP payloads into `detached`. */
  readonly payloads: PayloadReader
  readonly chunks: ChunkReaders
  readonly compaction: Compaction
  /** Whether a snapshot runs for which any other has to wait. */
  snapshotRunning: boolean
  /** Set instead while one runs that gives way to any other: stops it. */
  giveWay: (() => void) | null = null
  /** Number of keys of emptied databases, and of large values, that slices have freed. */
  lazyFreed: number
  /** Called when `reclaim` has something to do. */
  onPending: () => void
  private readonly discarded: Discarded[]
  /** A flushed table is being freed: its large values are added to `orphans`. */
  private reclaiming: boolean
  /** Large values without a record that are still to be freed: type and root in turn. */
  private readonly orphans: number[]
  /** See `freeLater`. */
  private readonly derived: (() => boolean)[]
  /**
   * Roots that must stay although no record holds them, with their number of users; and the roots to free
   * after the last of these.
   */
  private readonly pins: Map<number, number>
  private readonly pinned: Map<number, { type: TypeNumber; bytes: number }>
  private pinnedBytes: number
  /** In cluster mode: the databases other than 0. */
  private readonly othersBySlot: Map<number, Database[]>

  constructor(count: number, random: Random, limits: Limits = defaultLimits, bySlot = false) {
    this.arena = new Arena()
    this.records = new Records(this.arena)
    this.state = new KeyspaceState(random, bySlot)
    this.arena.isAccepted = () => this.state.applying
    this.snapshotRunning = false
    this.lazyFreed = 0
    this.discarded = []
    this.reclaiming = false
    this.orphans = []
    this.derived = []
    this.onPending = () => {}
    this.pins = new Map()
    this.pinned = new Map()
    this.pinnedBytes = 0
    this.limits = limits
    this.values = new Values(this.arena, limits)
    this.others = new Values(this.arena, limits)
    this.freeing = new Values(this.arena, limits)
    this.records.onDiscard = (type, root) => this.discard(type, root)
    this.detached = this.newDetached()
    this.payloads = new PayloadReader(this.detached, this.values, limits)
    this.chunks = new ChunkReaders(this)
    this.compaction = new Compaction(this)
    this.databases = []
    for (let i = 0; i < count; i++) {
      const db = new Database(i, this.records, this.state)
      db.replicaKeysWithExpire = new Set()
      this.databases.push(db)
    }
    this.othersBySlot = Map.groupBy(bySlot ? this.databases.slice(1) : [], db => slotOfDatabase(db.index))
    if (bySlot) this.state.isSlotHidden = slot => this.slots.hidden.has(slot)
  }

  /** A record that no table holds, for a value under construction. */
  newDetached(): DetachedRecord {
    const detached = new DetachedRecord(this.arena, this.state)
    detached.records.onDiscard = this.records.onDiscard
    return detached
  }

  /** A large value has no owner any more: frees it, or leaves it to `reclaim` if it has many elements. */
  discard(type: TypeNumber, root: number): void {
    if (this.isPinned(root)) {
      const bytes = collectionType(type).footprint(this.freeing, root)
      this.pinned.set(root, { type, bytes })
      this.pinnedBytes += bytes
    } else if (this.reclaiming || !collectionType(type).dismantle(this.freeing, root, FREE_AT_ONCE)) {
      this.orphans.push(type, root)
      this.onPending()
    }
  }

  /** Keeps a large value that is read between commands until `unpin`, even if its key is deleted. */
  pin(root: number): void {
    this.pins.set(root, (this.pins.get(root) ?? 0) + 1)
  }

  isPinned(root: number): boolean {
    return this.pins.size > 0 && this.pins.has(root)
  }

  /** Whether a value is pinned by anything but the walk of a snapshot. */
  isReplying(root: number): boolean {
    return this.isPinned(root) && this.pins.get(root)! > (this.arena.walks.has(root) ? 1 : 0)
  }

  unpin(root: number): void {
    const left = this.pins.get(root)! - 1
    if (left > 0) this.pins.set(root, left)
    else this.pins.delete(root)
    if (left > 0) return
    const value = this.pinned.get(root)
    if (value === undefined) return
    this.pinned.delete(root)
    this.pinnedBytes -= value.bytes
    this.discard(value.type, root)
  }

  /**
   * Bytes that were removed, or copied before a change, but cannot be freed yet: values that replies or a
   * snapshot still read and, while a snapshot runs, flushed databases. An estimate when only some databases
   * were flushed.
   */
  held(): number {
    return this.keptForReaders() + (this.isWalked ? this.discardedBytes() : 0)
  }

  /** While a snapshot of either kind walks the tables, none may be freed. */
  get isWalked(): boolean {
    return this.snapshotRunning || this.giveWay !== null
  }

  private keptForReaders(): number {
    return this.pinnedBytes + this.arena.walks.keptBytes
  }

  private discardedBytes(): number {
    let bytes = 0
    for (const { table, keyBytes } of this.discarded) bytes += table.count * keyBytes
    return bytes
  }

  /** Number of keys in all databases. */
  keys(): number {
    let keys = 0
    for (const db of this.databases) keys += db.table.count
    return keys
  }

  /** In cluster mode: the table of database 0. A flush replaces it. */
  get slots(): SlotTable {
    return this.databases[0]!.table as SlotTable
  }

  /** In cluster mode: the number of keys in a slot, of all databases. */
  keysInSlot(slot: number): number {
    let keys = this.slots.counts.of(slot)
    for (const db of this.othersBySlot.get(slot) ?? NONE) keys += db.table.count
    return keys
  }

  /** In cluster mode: a database other than 0 that has keys in this slot. */
  databaseInSlot(slot: number): Database | undefined {
    return this.othersBySlot.get(slot)?.find(db => db.table.count > 0)
  }

  /** In cluster mode: up to `most` records that a database has in a slot, hidden or not. */
  recordsInSlot({ index, table }: Database, slot: number, most: number): number[] {
    if (index === 0) return this.slots.recordsOf(slot, most)
    return slotOfDatabase(index) === slot ? (table as OneSlotTable).someRecords(most) : []
  }

  /** Empties a database that clients can see; returns the number of keys it had. */
  empty(db: Database): number {
    const { events } = this.state
    events.replacing(db.index, () => 'nothing')
    const keys = this.flush(db)
    events.emptied(db.index)
    return keys
  }

  /** `empty` for a database that clients cannot see, or will not see empty. */
  flush(db: Database): number {
    db.changes?.replacing()
    exchangeTypeIndexes(db, null)?.labels.drop()
    db.replicaKeysWithExpire?.clear()
    const keys = db.table.count
    const overhead = db.table.overhead() + db.expires.overhead() + db.timedHashes.overhead()
    const hasSlots = this.state.bySlot && db.index === 0
    // A migration sees by the new table that keys are gone, and FLUSHALL may go on to other databases.
    if ((hasSlots ? this.keys() : keys) === 0 && overhead === 0) return 0
    const live = this.arena.used - this.keptForReaders() - this.discardedBytes()
    const keyBytes = live / Math.max(this.keys(), 1)
    this.discarded.push({ table: db.table, expires: db.expires, timed: db.timedHashes, keyBytes })
    const hidden = hasSlots ? this.slots.hidden : []
    db.table = createTable(this.arena, this.state, db.index)
    // Other databases may still have keys in these slots.
    for (const slot of hidden) this.slots.setHidden(slot, true)
    db.expires = new ExpiryIndex(this.records)
    db.timedHashes = new FieldExpiryIndex(this.records)
    db.avgTtl = 0
    for (let i = 0; i < FLUSH_AT_ONCE && this.reclaim(); i++);
    this.onPending()
    return keys
  }

  /** On a writable replica: number of keys that its own clients made expire. */
  replicaKeysWithExpire(): number {
    let keys = 0
    for (const db of this.databases) keys += db.replicaKeysWithExpire?.size ?? 0
    return keys
  }

  /** This server has become a primary: all keys expire in the same way. */
  forgetReplicaKeysWithExpire(): void {
    for (const db of this.databases) db.replicaKeysWithExpire?.clear()
  }

  flushAll(): number {
    let keys = 0
    for (const db of this.databases) keys += this.empty(db)
    return keys
  }

  /** For what was derived from a removed key. `step` frees a piece of it; false if none was left. */
  freeLater(step: () => boolean): void {
    this.derived.push(step)
    this.onPending()
  }

  /**
   * Frees one more piece of what was flushed or removed; false when nothing is left, or a snapshot must end
   * first.
   */
  reclaim(): boolean {
    if (!this.reclaimable()) return false
    const before = this.pendingFree()
    if (this.orphans.length > 0) this.reclaimOrphan()
    else if (this.derived.length === 0) this.reclaimTable(this.discarded.at(-1)!)
    else if (!this.derived.at(-1)!()) this.derived.pop()
    this.lazyFreed += before - this.pendingFree()
    if (this.discarded.length + this.orphans.length + this.derived.length === 0) this.arena.trim()
    return this.reclaimable()
  }

  /** Whether `reclaim` can free anything now. */
  reclaimable(): boolean {
    return this.orphans.length + this.derived.length > 0 || (this.discarded.length > 0 && !this.isWalked)
  }

  private reclaimOrphan(): void {
    const { orphans } = this
    const type = collectionType(orphans.at(-2) as TypeNumber)
    if (type.dismantle(this.freeing, orphans.at(-1)!, FREE_PER_SLICE)) orphans.length -= 2
  }

  private reclaimTable({ table, expires, timed }: Discarded): void {
    expires.dismantle()
    timed.dismantle()
    this.reclaiming = true
    if (table.dismantle(ref => this.records.destroy(ref))) this.discarded.pop()
    this.reclaiming = false
  }

  /**
   * Keys that were flushed and large values that were removed but are not freed yet (INFO's
   * lazyfree_pending_objects).
   */
  pendingFree(): number {
    let keys = this.orphans.length / 2 + this.pinned.size
    for (const { table } of this.discarded) keys += table.count
    return keys
  }

  /** SWAPDB: exchanges the contents of two databases. */
  swap(a: Database, b: Database): void {
    const { events } = this.state
    if (a !== b) {
      events.exchanging(a.index, b.index)
      a.changes?.replacing()
      b.changes?.replacing()
    }
    ;[a.table, b.table] = [b.table, a.table]
    ;[a.expires, b.expires] = [b.expires, a.expires]
    ;[a.timedHashes, b.timedHashes] = [b.timedHashes, a.timedHashes]
    ;[a.avgTtl, b.avgTtl] = [b.avgTtl, a.avgTtl]
    ;[a.replicaKeysWithExpire, b.replicaKeysWithExpire] = [b.replicaKeysWithExpire, a.replicaKeysWithExpire]
    if (a !== b) exchangeTypeIndexes(a, exchangeTypeIndexes(b, exchangeTypeIndexes(a, null)))
    events.replaced(a.index)
    events.replaced(b.index)
  }

  /** Moves the contents of another database, which clients cannot see, into this one. */
  replace(db: Database, other: Database): void {
    const { table, expires, timedHashes } = other
    const { events } = this.state
    events.replacing(db.index, key => other.presence(latin1Bytes(key)))
    this.flush(db)
    db.table = table
    db.expires = expires
    db.timedHashes = timedHashes
    exchangeTypeIndexes(db, exchangeTypeIndexes(other, null))
    events.replaced(db.index)
  }
}
