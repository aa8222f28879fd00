/**
 * The forkless snapshot: writes the whole keyspace in its state at one moment, as RDB or as commands, while
 * other commands run. Beginning it costs a few assignments per database: every table gets a new version, and
 * from then on a record is written before its first change. `step` walks the buckets for the records that
 * have not changed. So each record is written once, in its original state, and only data that changes before
 * the walk reaches it is copied.
 *
 * A big value is not written with its bucket: it waits, and is written in pieces, one per step, before the
 * walk continues. A collection is written from its root (`ValueWalk`), which is pinned and outlives its
 * record: commands may change or delete it, and only the parts they change are written before their turn, or
 * copied. So before the record of a waiting collection changes, the head of its entry is saved, and the value
 * continues to wait by its root. A string or a packed value has no root: the rest of it is written at once,
 * before a command changes it.
 *
 * While one value is incomplete in the stream, everything else that must be written goes to a separate
 * buffer, which follows when the value is complete. So a record waits only between the visit of its entry
 * and its own change, and `changing` is called before it moves.
 *
 * Records are therefore not sorted by database: SELECTDB is repeated at each change of database, which the
 * format allows; the RESIZEDB hints come first. Tables that FLUSHALL or SWAPDB remove from their database
 * remain part of the walk (`isWalked` keeps them).
 *
 * Backpressure: the owner calls `step` only while its consumer has room. What commands change meanwhile is
 * written anyway: at most the records they touch, once each, however long the consumer takes.
 */

import { assert } from '../../../shared/bytes/assert.ts'
import { copyOf } from '../../../shared/bytes/text.ts'
import type { KeyDelay } from '../../rdb/key-delay.ts'
import type { Pieces } from '../../rdb/search/graph-field.ts'
import { onMainThread } from '../../rdb/types/all.ts'
import { ChunkList } from '../../rdb/write/chunk-list.ts'
import type { EntryHead, ImageForm } from '../../rdb/write/image.ts'
import { type ValueWalk, WalkTools } from '../../rdb/write/walk-tools.ts'
import { typeOf } from '../../values/type-numbers.ts'
import type { ValueOwner } from '../../values/value-owner.ts'
import { Values } from '../../values/values.ts'
import type { Database } from '../database.ts'
import type { Keyspace } from '../keyspace.ts'
import { Records } from '../records.ts'
import type { Table } from '../table/table.ts'
import type { BucketVisitor } from './bucket-visitor.ts'
import { EntryStream, Uses } from './entry-stream.ts'
import { isCopied } from './record-copies.ts'
import type { SnapshotWorker } from './snapshot-worker.ts'

/** A step ends after this many buckets or bytes written. */
const STEP_BUCKETS = 4
const STEP_BYTES = 8 * 1024
/** A value that takes more memory than this is written in pieces, in bytes. */
const BIG_BYTES = 64 * 1024

/** The first bytes of an entry longer than this are sent before it is complete. */
const LONG_ENTRY = 64 * 1024

const NO_ROOM = 'The server has no room for copies of the values that changed during the snapshot'

/** One table of the walk, and the number of its database at the start. */
class Part implements BucketVisitor {
  readonly db: number
  readonly table: Table
  private readonly snapshot: Snapshot

  constructor(snapshot: Snapshot, db: number, table: Table) {
    this.snapshot = snapshot
    this.db = db
    this.table = table
  }

  visit(ref: number): void {
    this.snapshot.visit(this.db, ref)
  }

  changing(ref: number): void {
    this.snapshot.changing(ref)
  }

  awaits(ref: number): boolean {
    return this.snapshot.awaits(ref)
  }
}

/** The records' values, read-only. */
class Reading implements ValueOwner {
  readonly records: Records

  constructor(records: Records) {
    this.records = records
  }

  resizeValue(): void {
    assert(false, 'a snapshot changes nothing')
  }

  setEncoding(): void {
    assert(false, 'a snapshot changes nothing')
  }
}

/** A big collection that is being written or waits for it, independent of its record. */
interface Rooted {
  readonly db: number
  readonly head: EntryHead
  readonly value: ValueWalk
}

export class Snapshot {
  /** Number of keys at the start, and how many of them have been written or begun. */
  readonly keys: number
  written = 0
  /** Extra cost of writing a key; null for none. Paid by the owner. */
  delay: KeyDelay | null = null
  /** They follow the keys. */
  graphs: Pieces | null = null
  private readonly keyspace: Keyspace
  private readonly main: EntryStream
  /** Collects what must be written while an entry in `main` is incomplete, and the number of its bytes. */
  private readonly aside: EntryStream
  private readonly asideBytes = new ChunkList()
  private readonly owner: Reading
  /** Flyweights of its own: the keyspace's may be in use by a command that is changing a value. */
  private readonly values: Values
  private readonly tools: WalkTools
  private readonly parts: Part[] = []
  private readonly worker: SnapshotWorker | null
  /** End of the last complete entry in `main`. */
  private wholeAt = 0
  /** What the worker may currently read in the arena. */
  private read: 'buckets' | 'entries' | null = null
  private part = 0
  private cursor = 0
  /** Big values that were visited but not begun: database by record. */
  private readonly waiting = new Map<number, number>()
  /** The waiting values whose records have since changed or been deleted. */
  private readonly rooted: Rooted[] = []
  /** The entry that is incomplete in `main`: a collection, or the record of a string (0 for none). */
  private walked: Rooted | null = null
  private unfinished = 0
  private running = true

  /**
   * Begins the snapshot: the image that `form` makes gets the keyspace as it is now. The caller writes what
   * precedes and follows the entries. `policy` is the maxmemory-policy, which decides whether records carry
   * their idle time or frequency. A worker visits buckets until the first call of `step`, which then finds
   * what is left.
   */
  constructor(
    keyspace: Keyspace,
    form: ImageForm,
    policy: string,
    worker: SnapshotWorker | null = null,
    databases: readonly Database[] = keyspace.databases,
  ) {
    keyspace.giveWay?.()
    assert(!keyspace.isWalked, 'one snapshot at a time')
    keyspace.snapshotRunning = true
    this.keyspace = keyspace
    this.values = new Values(keyspace.arena, keyspace.limits)
    const image = form(this.values)
    const uses = new Uses(keyspace.state, policy)
    this.main = new EntryStream(image, uses)
    const keep = (chunk: Uint8Array, length: number): void => this.asideBytes.append(chunk, length)
    this.aside = new EntryStream(image.sibling(keep), uses)
    this.owner = new Reading(new Records(keyspace.arena))
    this.tools = new WalkTools(this.values, image, worker?.borrows ? worker : null)
    this.worker = worker
    let keys = 0
    for (const { index, table, expires } of databases) {
      if (table.count === 0) continue
      keys += table.count
      const part = new Part(this, index, table)
      table.beginSnapshot(part)
      this.parts.push(part)
      this.main.select(index)
      image.resizeDb(table.count, expires.count)
    }
    this.keys = keys
    if (worker === null) return
    // What precedes the entries must come first.
    image.flush()
    worker.whole(image.bytesWritten, this.main.selected, true)
    const tables = this.parts.flatMap(({ db, table }) => table.maps(db))
    worker.begin(tables, keyspace.arena.beginReading())
    this.read = 'buckets'
  }

  /** No other snapshot waits for this one: before one begins, `stop` is called, which must stop this one. */
  giveWayWith(stop: () => void): void {
    this.keyspace.snapshotRunning = false
    this.keyspace.giveWay = stop
  }

  /** From here on entries may be lent to the worker. */
  private beginLending(): void {
    if (this.read !== null || this.tools.other === null) return
    this.read = 'entries'
    this.worker!.begin([], this.keyspace.arena.beginReading())
  }

  /**
   * `main` now ends with a complete entry, so the worker may write others after it. After a long entry the
   * worker waits for this message.
   */
  private whole(): void {
    const { main, worker } = this
    if (worker === null || !this.free) return
    const { image, selected } = main
    const position = image.bytesWritten
    const long = position - this.wholeAt > LONG_ENTRY
    this.wholeAt = position
    if (long) image.flush()
    worker.whole(position, selected, long)
  }

  /** Why the snapshot cannot be completed, or null. With an error, its owner must `stop` it, not `step`. */
  get error(): string | null {
    return this.running && this.keyspace.arena.walks.starved ? NO_ROOM : null
  }

  /** Writes a little more; true while there is more to write. At the end it releases the keyspace. */
  step(): boolean {
    if (!this.running) return false
    assert(this.error === null, 'a snapshot that has lost a part writes no more')
    if (this.read === 'buckets') this.endReading()
    const more = this.work()
    this.whole()
    return more
  }

  /** Stops the worker from reading the arena. */
  private endReading(): void {
    if (this.read === null) return
    this.read = null
    this.worker!.end()
    this.keyspace.arena.endReading()
  }

  private work(): boolean {
    if (!this.free) {
      this.goOn()
      return true
    }
    const { image } = this.main
    const until = image.bytesWritten + STEP_BYTES
    for (let n = 0; n < STEP_BUCKETS && image.bytesWritten < until; n++) {
      if (this.rooted.length + this.waiting.size > 0) {
        this.beginNext()
        return true
      }
      const part = this.parts[this.part]
      if (part === undefined || this.written + (this.worker?.found ?? 0) === this.keys) {
        if (this.writeGraph()) return true
        this.stop()
        return false
      }
      this.cursor = part.table.visitNext(this.cursor)
      if (this.cursor === 0) this.part++
    }
    return true
  }

  /** False when no piece is left. */
  private writeGraph(): boolean {
    const { image } = this.main
    if (this.graphs === null || image.graph === undefined || this.keys === 0) return false
    const { done, value: piece } = this.graphs.next()
    if (piece) image.graph(piece)
    return !done
  }

  /** Abandons the snapshot. */
  stop(): void {
    if (!this.running) return
    this.running = false
    this.endReading()
    this.waiting.clear()
    for (const { table } of this.parts) table.endSnapshot()
    this.keyspace.snapshotRunning = false
    this.keyspace.giveWay = null
    if (this.walked !== null) this.close(this.walked)
    for (const rooted of this.rooted) this.close(rooted)
    this.keyspace.arena.walks.starved = false
  }

  /** Writes a record as it was at the start: now or, if it is big, soon. Called by the tables. */
  visit(db: number, ref: number): void {
    const { owner, worker } = this
    const { records } = owner
    records.load(ref)
    if (worker !== null && isCopied(records)) {
      this.written++
      worker.copy(db, records)
    } else if (this.isBig(ref)) this.waiting.set(ref, db)
    else this.write(db)
  }

  /** Called by the tables before a record changes or is deleted: saves its old state first. */
  changing(ref: number): void {
    if (ref === this.unfinished) {
      while (this.unfinished !== 0) this.goOn()
      return
    }
    if (this.waiting.size === 0) return
    const db = this.waiting.get(ref)
    if (db === undefined) return
    this.waiting.delete(ref)
    const { owner } = this
    owner.records.load(ref)
    if (owner.records.isLarge(ref)) {
      this.rooted.push(this.root(db))
      return
    }
    this.write(db)
  }

  awaits(ref: number): boolean {
    return ref === this.unfinished || this.waiting.has(ref)
  }

  private isBig(ref: number): boolean {
    const { records } = this.owner
    if (records.valueLength > BIG_BYTES) return true
    return records.isLarge(ref) && records.footprint(ref, this.values) > BIG_BYTES
  }

  /** Makes the loaded record's collection, in its current state, independent of the record. */
  private root(db: number): Rooted {
    const { owner, keyspace } = this
    const { meta, expireAt, isBlessed, bytes, keyAt, keyLength } = owner.records
    const key = copyOf(bytes, keyAt, keyLength)
    const head = { meta, expireAt, isBlessed, bytes: key, keyAt: 0, keyLength }
    const value = onMainThread()[typeOf(meta)].walk!(this.tools, owner, head)
    keyspace.pin(value.root)
    keyspace.arena.walks.open(value.root, value.parts)
    return { db, head, value }
  }

  /** Releases a collection that is no longer needed. */
  private close({ value }: Rooted): void {
    const { keyspace } = this
    value.parts.drop()
    keyspace.arena.walks.close(value.root, value.parts)
    keyspace.unpin(value.root)
  }

  /** Whether `main` has no incomplete entry and nothing waits to follow one. */
  private get free(): boolean {
    return this.walked === null && this.unfinished === 0 && this.aside.selected < 0
  }

  /** Writes the loaded record at once. */
  private write(db: number): void {
    const { owner } = this
    const stream = this.free ? this.main : this.aside
    this.writeHead(stream, db, owner.records)
    stream.image.write(owner)
    this.whole()
  }

  /** Begins the big value that has waited longest. */
  private beginNext(): void {
    const { owner, main, waiting } = this
    const rooted = this.rooted.shift()
    if (rooted !== undefined) {
      this.beginRooted(rooted)
      return
    }
    const [ref, db] = waiting.entries().next().value!
    waiting.delete(ref)
    owner.records.load(ref)
    if (owner.records.isLarge(ref)) {
      this.beginRooted(this.root(db))
      return
    }
    this.writeHead(main, db, owner.records)
    if (main.image.begin(owner)) this.unfinished = ref
  }

  private beginRooted(rooted: Rooted): void {
    this.beginLending()
    this.writeHead(this.main, rooted.db, rooted.head)
    rooted.value.begin(this.main.image)
    this.walked = rooted
  }

  /** Writes the next piece of the incomplete entry in `main`, or of what was written aside meanwhile. */
  private goOn(): void {
    const { owner, main, walked } = this
    if (walked !== null) {
      if (walked.value.step()) return
      this.walked = null
      // It is a long entry even if the worker wrote most of it.
      this.wholeAt = -LONG_ENTRY
      this.close(walked)
    } else if (this.unfinished !== 0) {
      owner.records.load(this.unfinished)
      if (!main.image.step(owner)) this.unfinished = 0
    } else this.goOnAside()
  }

  private goOnAside(): void {
    const { main, aside, asideBytes } = this
    aside.image.flush()
    asideBytes.shift(main.image)
    if (!asideBytes.isEmpty) return
    main.selected = aside.selected
    aside.selected = -1
  }

  /** Writes everything of an entry except the value. */
  private writeHead(stream: EntryStream, db: number, head: EntryHead): void {
    this.written++
    stream.head(db, head)
  }
}
