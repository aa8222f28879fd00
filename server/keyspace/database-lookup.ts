/**
 * The part of a `Database` that finds keys. `read` and `write` look up a key, count the access, and remember
 * the key for the methods that follow. A lookup deletes a key that has expired, so deletion is here too.
 */

import { sameBytes } from '../../shared/bytes/copy.ts'
import { hashBytes } from '../../shared/bytes/hash.ts'
import type { Args } from '../../shared/resp/args.ts'
import { hasPassed } from '../values/has-passed.ts'
import { type TypeNumber, typeOf } from '../values/type-numbers.ts'
import { NEVER } from './eviction/read-sample.ts'
import { ExpiryIndex } from './expiry/expiry-index.ts'
import { FieldExpiryIndex } from './expiry/field-expiry-index.ts'
import { isInTransit, isLeaving } from './in-transit.ts'
import type { KeyChanges } from './key-changes.ts'
import type { Presence } from './key-events.ts'
import { leaveIndexes } from './key-indexes.ts'
import type { KeyspaceState } from './keyspace-state.ts'
import { CLOCK_MASK, EXPIRES, type Records } from './records.ts'
import { createTable } from './table/slot-table.ts'
import type { Table } from './table/table.ts'
import type { TypeIndexes } from './type-indexes.ts'

export abstract class DatabaseLookup {
  readonly index: number
  readonly records: Records
  table: Table
  expires: ExpiryIndex
  /** Index of the hashes whose fields may expire. */
  timedHashes: FieldExpiryIndex
  /** Mean remaining time to live of the expiring keys, in ms, as sampled by the expire cycle. */
  avgTtl: number
  /** On a writable replica, else null: the keys (latin1) that its clients made expire, or their fields. */
  replicaKeysWithExpire: Set<string> | null
  /** Hears of every change to a key; null while nothing listens. Set by `listen`. */
  readonly changes: KeyChanges | null = null
  /** One of those listeners, which goes with the contents. Set by `exchangeTypeIndexes`. */
  readonly typeIndexes: TypeIndexes | null = null
  readonly state: KeyspaceState
  /** The key looked up last: its place in the request, its hash, and its record (0 when there is none). */
  protected keyBuf: Uint8Array
  protected keyOff: number
  protected keyLen: number
  hash: number
  protected ref: number
  /** The record found last and the hash of its key: pipelines often use the same key again. */
  private hot: number
  private hotHash: number

  constructor(index: number, records: Records, state: KeyspaceState) {
    this.index = index
    this.records = records
    this.state = state
    this.table = createTable(records.arena, state, index)
    this.expires = new ExpiryIndex(records)
    this.timedHashes = new FieldExpiryIndex(records)
    this.avgTtl = 0
    this.replicaKeysWithExpire = null
    this.keyBuf = Buffer.alloc(0)
    this.keyOff = 0
    this.keyLen = 0
    this.hash = 0
    this.ref = 0
    this.hot = 0
    this.hotHash = 0
  }

  /** Looks up argument i for reading, as a hit or a miss and a use: returns the live record, loaded, or 0. */
  read(args: Args, i: number): number {
    const ref = this.locate(args.buf, args.off[i]!, args.len[i]!)
    if (ref === 0) {
      this.missed()
      return 0
    }
    const { state } = this
    state.hits++
    this.touch()
    if (--state.unsampledReads < 0) this.sampleRead()
    return ref
  }

  private sampleRead(): void {
    const { hash, index, records, state } = this
    state.unsampledReads = state.noTouch
      ? 0
      : (state.readSample?.look(index, hash, records, state.lfu) ?? NEVER)
  }

  /** Like `read`, but leaves no trace on the key: for TTL, TYPE, EXISTS and similar commands. */
  look(args: Args, i: number): number {
    const ref = this.locate(args.buf, args.off[i]!, args.len[i]!)
    if (ref === 0) this.missed()
    else this.state.hits++
    return ref
  }

  /** Counts the read that just found nothing, and reports the miss to listeners. */
  missed(): void {
    const { state } = this
    state.misses++
    if (state.events.wanted !== 0) state.events.missed(this.index, this.keyBuf, this.keyOff, this.keyLen)
  }

  /** Looks up argument i for changes: returns the live record, loaded, or 0. */
  write(args: Args, i: number): number {
    return this.writeKey(args.buf, args.off[i]!, args.len[i]!)
  }

  /** `write` for a key at `buf[off, off + len)`. */
  writeKey(buf: Uint8Array, off: number, len: number): number {
    const ref = this.locate(buf, off, len)
    if (ref !== 0) {
      this.beforeChange(ref)
      this.touch()
    } else if (this.state.isReplica ? !this.state.applying : this.state.leaving.size > 0) this.dropHidden()
    return ref
  }

  /**
   * `write` for commands that remove the key. On a writable replica this also finds an expired key, which
   * exists until the primary deletes it, and counts it, as in Redis.
   */
  writeToRemove(args: Args, i: number): number {
    const { state, table } = this
    const ref = this.locate(args.buf, args.off[i]!, args.len[i]!)
    if (ref !== 0 || !state.isReplica || state.applying) {
      if (ref !== 0) this.beforeChange(ref)
      return ref
    }
    const hidden = table.find(this.hash, this.keyBuf, this.keyOff, this.keyLen)
    if (hidden === 0) return 0
    this.records.load(hidden)
    this.ref = hidden
    this.beforeChange(hidden)
    return hidden
  }

  /** `write` for a key that this command has already looked up for changes: does not count as another use. */
  writeAgain(args: Args, i: number): number {
    const ref = this.peek(args, i)
    if (ref !== 0) this.beforeChange(ref)
    return ref
  }

  /** Looks up argument i without counting or updating the access clock. */
  peek(args: Args, i: number): number {
    return this.locate(args.buf, args.off[i]!, args.len[i]!)
  }

  /** `peek` for a key at `buf[off, off + len)`. */
  peekKey(buf: Uint8Array, off: number, len: number): number {
    return this.locate(buf, off, len)
  }

  private locate(buf: Uint8Array, off: number, len: number): number {
    this.keyBuf = buf
    this.keyOff = off
    this.keyLen = len
    const { records } = this
    let ref = this.hot
    if (ref !== 0 && this.isHot(buf, off, len)) this.hash = this.hotHash
    else {
      const hash = hashBytes(buf, off, len)
      this.hash = hash
      ref = this.table.find(hash, buf, off, len)
      this.hot = ref
      this.hotHash = hash
    }
    if (ref !== 0) {
      records.load(ref)
      if (records.expireAt >= 0 && hasPassed(records.expireAt, this.state.now) && this.expired()) ref = 0
    }
    this.ref = ref
    return ref
  }

  /** Whether this is the key of the record found last, which must still be loaded and in place. */
  private isHot(buf: Uint8Array, off: number, len: number): boolean {
    const { bytes, keyAt, keyLength, ref } = this.records
    if (ref !== this.hot || keyLength !== len || !this.table.isFound(ref)) return false
    return sameBytes(bytes, keyAt, buf, off, len)
  }

  /** The found record has expired: hides it, and deletes it if this server may. False if it stays visible. */
  private expired(): boolean {
    if (this.state.seesExpired) return false
    if (this.state.deletesExpired && !isLeaving(this, this.state, this.records.ref)) this.removeExpired()
    return true
  }

  /** Deletes the loaded record, found last, because it has expired, and reports that. */
  private removeExpired(): void {
    const { records, state } = this
    state.expired++
    this.ref = records.ref
    const key = Buffer.from(records.bytes.subarray(records.keyAt, records.keyAt + records.keyLength))
    this.remove()
    state.events.expired(this.index, key)
  }

  /** Removes an expired key that is only hidden, as on a writable replica, before its name is written to. */
  private dropHidden(): void {
    const ref = this.table.find(this.hash, this.keyBuf, this.keyOff, this.keyLen)
    if (ref === 0) return
    this.records.load(ref)
    this.removeExpired()
  }

  private beforeChange(ref: number): void {
    this.table.beforeChange()
    this.changes?.changing(ref)
  }

  private touch(): void {
    const state = this.state
    if (state.noTouch || state.lrm) return
    const records = this.records
    const clock = state.lfu ? state.lfuTouch(records.meta & CLOCK_MASK) : state.clock
    if ((records.meta & CLOCK_MASK) !== clock) {
      records.meta = (records.meta & ~CLOCK_MASK) | clock
      records.setWord0(records.ref, records.meta)
    }
  }

  /** What the key holds. Changes nothing, not even the key looked up last. */
  presence(key: Uint8Array): Presence {
    const ref = this.table.peek(key)
    if (ref === 0) return 'nothing'
    if ((this.records.word0(ref) & EXPIRES) === 0) return 'live'
    return hasPassed(this.records.expiry(ref), this.state.now) ? 'expired' : 'live'
  }

  /** Whether what has expired of this record may be deleted now. */
  mayExpire(ref: number): boolean {
    return this.state.deletesExpired && !isInTransit(this, this.state, ref)
  }

  /** Deletes an expired record, as looking it up would: for walks and samples. */
  dropExpired(ref: number): void {
    this.writeRecord(ref)
    this.removeExpired()
  }

  /** Looks up a record's own key for changes: for walks, which have a reference instead of a request. */
  writeRecord(ref: number): void {
    const records = this.records
    records.load(ref)
    this.keyBuf = records.bytes
    this.keyOff = records.keyAt
    this.keyLen = records.keyLength
    this.hash = hashBytes(this.keyBuf, this.keyOff, this.keyLen)
    this.hot = 0
    this.table.find(this.hash, this.keyBuf, this.keyOff, this.keyLen)
    this.beforeChange(ref)
    this.ref = ref
  }

  // Deletion of the key looked up last ----------------------------------------------------------------------

  /** Deletes the key looked up last, which must exist. */
  remove(): void {
    this.records.destroy(this.take())
  }

  /** Removes the record of the key looked up last from the database without freeing it: for `put`. */
  take(): number {
    const ref = this.ref
    this.lost()
    this.changes?.removing(ref)
    leaveIndexes(this, ref, this.records.word0(ref))
    this.table.beforeChange()
    this.table.removeFound(this.hash)
    this.ref = 0
    return ref
  }

  /**
   * The value looked up last is about to be removed, or has lost a part that waiting clients depend on (a
   * consumer group). Removing or replacing a whole value reports this without a call.
   */
  lost(): void {
    const { events } = this.state
    if (!events.lossWanted) return
    events.lost(this.index, this.typeHere(), this.keyBuf, this.keyOff, this.keyLen)
  }

  protected typeHere(): TypeNumber {
    return typeOf(this.records.word0(this.ref))
  }
}
