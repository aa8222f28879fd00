/**
 * One numbered database: the table of its records and the index of the expiring ones. `read` and `write` look
 * up a key and delete it if it has expired; the methods that may follow a `write` (`set`, `resize`, `expire`,
 * `remove`) act on the key looked up last, so a command hashes its key once.
 */

import { copyBytes, sameBytes } from '../../shared/bytes/copy.ts'
import { hashBytes } from '../../shared/bytes/hash.ts'
import { latin1 } from '../../shared/bytes/text.ts'
import type { Args } from '../../shared/resp/args.ts'
import { hasPassed } from '../values/has-passed.ts'
import { RAW, UNSHARED } from '../values/string/string-forms.ts'
import { TYPE_BITS, TYPE_SHIFT, type TypeNumber, type, typeOf } from '../values/type-numbers.ts'
import { ENCODING, LARGE, type ValueOwner } from '../values/value-owner.ts'
import type { DetachedRecord } from './detached-record.ts'
import { NEVER } from './eviction/read-sample.ts'
import { ExpiryIndex } from './expiry/expiry-index.ts'
import { FieldExpiryIndex } from './expiry/field-expiry-index.ts'
import { isInTransit, isLeaving } from './in-transit.ts'
import type { KeyChanges } from './key-changes.ts'
import type { Presence } from './key-events.ts'
import { enterIndexes, leaveIndexes, replaceInIndexes } from './key-indexes.ts'
import type { KeyspaceState } from './keyspace-state.ts'
import { BLOB, CLOCK_MASK, EXPIRES, INLINE_MAX, isTimedHash, type Records } from './records.ts'
import { createTable } from './table/slot-table.ts'
import type { Table } from './table/table.ts'
import type { TypeIndexes } from './type-indexes.ts'

/** Word 0 of a string that was changed in place. */
function asRaw(meta: number): number {
  return (meta & ~UNSHARED) | RAW
}

export class Database implements ValueOwner {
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
  private keyBuf: Uint8Array
  private keyOff: number
  private keyLen: number
  hash: number
  private ref: number
  /** The record found last and the hash of its key: pipelines often use the same key again. */
  private hot: number
  private hotHash: number

  constructor(index: number, records: Records, state: KeyspaceState) {
    this.index = index
    this.records = records
    this.state = state
    this.table = createTable(records.arena, state.bySlot)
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

  // Changes to the key looked up last
  // -------------------------------------------------------------------------------

  /** Stores the string `buf[off, off + len)` under the key. `expireAt` is ms since 1970, or -1 for none. */
  set(buf: Uint8Array, off: number, len: number, expireAt: number): void {
    const records = this.records
    if (this.ref === 0) {
      this.create(type.string, len, expireAt)
    } else {
      const meta = records.meta
      const sameShape =
        (meta & TYPE_BITS) === type.string << TYPE_SHIFT && ((meta & EXPIRES) !== 0) === expireAt >= 0
      if (sameShape && records.reuse(len)) {
        if (expireAt >= 0) this.date(expireAt)
        if ((meta & UNSHARED) !== 0) records.setWord0(this.ref, (records.meta = meta & ~UNSHARED))
      } else {
        if (typeOf(meta) !== type.string) {
          this.lost()
          this.changes?.removing(this.ref)
        }
        const clock = this.state.clockAfter(meta & CLOCK_MASK)
        this.recreate((type.string << TYPE_SHIFT) | clock, len, expireAt)
      }
    }
    copyBytes(buf, off, records.valueBytes, records.valueAt, len)
  }

  /** Creates and loads a record of a type for a missing key, with room for `len` bytes of value. */
  create(typeNumber: TypeNumber, len: number, expireAt: number): void {
    const meta = (typeNumber << TYPE_SHIFT) | this.state.newClock()
    const ref = this.records.create(meta, this.keyBuf, this.keyOff, this.keyLen, len, expireAt)
    this.table.insert(this.hash, ref)
    this.changes?.changing(ref)
    if (expireAt >= 0) {
      this.expires.add(ref)
      this.table.countExpiring(1)
      this.noteDate()
    }
    this.ref = ref
    this.tellNew()
  }

  /** Changes the expiry of a key that has one; `at` may be the same as before. */
  private date(at: number): void {
    const { records } = this
    if (records.expireAt !== at) this.noteDate()
    records.setExpiry(this.ref, at)
    records.expireAt = at
  }

  /** A client has set the expiry of the key looked up last, or of a field: see `replicaKeysWithExpire`. */
  private noteDate(): void {
    const { state, replicaKeysWithExpire } = this
    if (!state.isReplica || state.applying || state.loading || replicaKeysWithExpire === null) return
    replicaKeysWithExpire.add(latin1(this.keyBuf, this.keyOff, this.keyLen))
  }

  private tellNew(): void {
    const { events } = this.state
    if (this.keyLen === events.nameLength) events.nameWatch!(this.keyBuf, this.keyOff)
    if (events.wanted === 0) return
    events.created(this.index, typeOf(this.records.meta), this.keyBuf, this.keyOff, this.keyLen)
  }

  /** The value looked up last has grown in place, which may wake waiting clients (XADD, RPUSH). */
  grew(): void {
    const { events } = this.state
    if (!events.growthWanted) return
    events.grew(this.index, this.typeHere(), this.keyBuf, this.keyOff, this.keyLen)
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

  private typeHere(): TypeNumber {
    return typeOf(this.records.word0(this.ref))
  }

  /**
   * Makes the string value `len` bytes long; the contents are kept and new bytes are undefined. Marks the
   * value as changed in place.
   */
  resize(len: number): void {
    const records = this.records
    const blobWanted = len > INLINE_MAX
    if (((records.meta & BLOB) !== 0 || !blobWanted) && records.resizeInPlace(len)) {
      if ((records.meta & UNSHARED) !== RAW) records.setWord0(this.ref, (records.meta = asRaw(records.meta)))
      return
    }
    this.refit(asRaw(records.meta), len)
  }

  /** `resize` for a collection's value; see `ValueOwner`. */
  resizeValue(length: number): void {
    const records = this.records
    if (!records.resizePacked(length)) this.refit(records.meta, length)
  }

  /** Makes room for a new value of the same type, of `length` undefined bytes. The expiry stays. */
  renew(length: number): void {
    const { records } = this
    const { meta, expireAt } = records
    if ((meta & LARGE) !== 0 || !records.reuse(length)) this.recreate(meta & ~ENCODING, length, expireAt)
  }

  /** Replaces the record by one for `length` bytes of value: the contents are kept, new bytes undefined. */
  private refit(meta: number, length: number): void {
    const { records } = this
    const { valueBytes, valueAt } = records
    const keep = Math.min(length, records.valueLength)
    const old = this.ref
    this.recreate(meta, length, records.expireAt, false)
    copyBytes(valueBytes, valueAt, records.valueBytes, records.valueAt, keep)
    records.dispose(old)
  }

  setEncoding(bits: number): void {
    const { records } = this
    if (isTimedHash(records.meta)) this.timedHashes.remove(this.ref)
    records.setEncoding(bits)
    if (isTimedHash(records.meta)) this.timedHashes.add(this.ref)
  }

  /** Sets when the next field of the hash looked up last expires; 0: no field does. */
  retime(time: number): void {
    this.timedHashes.update(this.ref, time)
    if (time !== 0) this.noteDate()
  }

  /**
   * Puts a detached record under the key looked up last, which must hold nothing. `overwrote`: the key held a
   * value until now; then it is not reported as new, and only a list wakes waiting clients, as in Valkey.
   */
  adoptDetached(detached: DetachedRecord, overwrote = false): void {
    const { records } = this
    const ref = detached.release()
    records.load(ref)
    this.ref = ref
    this.enter(ref)
    if (!overwrote) this.tellNew()
    else if (this.typeHere() === type.list)
      this.state.events.arrived(this.index, type.list, this.keyBuf, this.keyOff, this.keyLen)
  }

  /** To be called before this collection changes in place: completes the replies made from it. */
  changing(): void {
    const { records, state } = this
    if (state.replying !== 0 && records.isLarge(this.ref)) state.onChanging(records.root(this.ref))
  }

  /** Sets the key's expiry, ms since 1970, or removes it (-1). */
  expire(at: number): void {
    const records = this.records
    if (at >= 0 && (records.meta & EXPIRES) !== 0) {
      this.date(at)
      return
    }
    if (at < 0 && (records.meta & EXPIRES) === 0) return
    const old = this.ref
    records.rehouse(records.bytes, records.keyAt, records.keyLength, at)
    this.adopt(old, at >= 0)
    records.release(old)
  }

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

  /** Puts a record that `take` returned, of any database, under the key looked up last, a missing one. */
  put(taken: number): void {
    const { records } = this
    records.load(taken)
    records.rehouse(this.keyBuf, this.keyOff, this.keyLen, records.expireAt)
    this.ref = records.ref
    this.enter(this.ref)
    records.release(taken)
    this.tellNew()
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

  /** Replaces the record by one with another layout; the value is undefined until the caller writes it. */
  private recreate(meta: number, len: number, expireAt: number, destroyOld = true): void {
    const old = this.ref
    const { keyBuf, keyOff } = this
    this.records.create(meta, keyBuf, keyOff, this.keyLen, len, expireAt)
    this.adopt(old, expireAt >= 0)
    if (destroyOld) this.records.destroy(old)
  }

  /** Enters the loaded record in the table, and in the indexes it belongs to. */
  private enter(ref: number): void {
    this.table.insert(this.hash, ref)
    this.changes?.changing(ref)
    const meta = this.records.word0(ref)
    enterIndexes(this, ref, meta)
    if ((meta & EXPIRES) !== 0 || isTimedHash(meta)) this.noteDate()
  }

  /** Puts the loaded record in the place of `old` in the table and in the indexes. */
  private adopt(old: number, expires: boolean): void {
    const { records } = this
    const { ref } = records
    this.table.replaceFound(ref)
    if (expires && ((records.word0(old) & EXPIRES) === 0 || records.expiry(old) !== records.expireAt))
      this.noteDate()
    replaceInIndexes(this, old, expires)
    this.ref = ref
  }
}
