/**
 * One numbered database: the table of its records and the index of the expiring ones. A command first looks
 * its key up with `read` or `write` (`database-lookup.ts`). The methods in this file then store a value or an
 * expiry under the key looked up last, so a command hashes its key once.
 */

import { copyBytes } from '../../shared/bytes/copy.ts'
import { latin1 } from '../../shared/bytes/text.ts'
import { RAW, UNSHARED } from '../values/string/string-forms.ts'
import { TYPE_BITS, TYPE_SHIFT, type TypeNumber, type, typeOf } from '../values/type-numbers.ts'
import { ENCODING, LARGE, type ValueOwner } from '../values/value-owner.ts'
import { DatabaseLookup } from './database-lookup.ts'
import type { DetachedRecord } from './detached-record.ts'
import { enterIndexes, replaceInIndexes } from './key-indexes.ts'
import { BLOB, CLOCK_MASK, EXPIRES, INLINE_MAX, isTimedHash } from './records.ts'

/** Word 0 of a string that was changed in place. */
function asRaw(meta: number): number {
  return (meta & ~UNSHARED) | RAW
}

export class Database extends DatabaseLookup implements ValueOwner {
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

  /** Protects the key looked up last for changes from eviction, or ends that; false if it already is so. */
  bless(isBlessed: boolean): boolean {
    if (this.records.hasBlessing(this.ref) === isBlessed) return false
    this.records.toggleBlessing(this.ref)
    this.table.blessed += isBlessed ? 1 : -1
    return true
  }

  /** Puts a record that `take` returned, of any database, under the key looked up last, a missing one. */
  put(taken: number): void {
    const { records } = this
    records.load(taken)
    records.rehouse(this.keyBuf, this.keyOff, this.keyLen, records.expireAt)
    this.ref = records.ref
    if (records.hasBlessing(taken)) records.toggleBlessing(this.ref)
    this.enter(this.ref)
    records.release(taken)
    this.tellNew()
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
