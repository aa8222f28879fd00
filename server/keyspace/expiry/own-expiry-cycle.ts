/**
 * Active expiry on a writable replica of the keys that its own clients made expire, because no DEL from the
 * primary will ever remove them (`Database.replicaKeysWithExpire`). The primary's own keys are hidden when
 * they expire, and wait for its DEL. Each cycle looks at a bounded number of keys, in turn.
 *
 * If clients made fields of a hash expire, all its expired fields are deleted, including the primary's.
 */
import { latin1Bytes } from '../../../shared/bytes/text.ts'
import { hasPassed } from '../../values/has-passed.ts'
import type { Database } from '../database.ts'
import type { Keyspace } from '../keyspace.ts'
import { isTimedHash } from '../records.ts'
import type { FieldExpireCycle } from './field-expire-cycle.ts'

const KEYS_PER_STEP = 64
/** The most keys of a database that a cycle looks at; there are some ten cycles a second. */
const KEYS_PER_CYCLE = 4096

export class OwnExpiryCycle {
  private readonly keyspace: Keyspace
  private readonly fieldCycle: FieldExpireCycle
  /** Index of the current database, and how many of its keys this cycle still has to visit. */
  private at = -1
  private left = 0

  constructor(keyspace: Keyspace, fieldCycle: FieldExpireCycle) {
    this.keyspace = keyspace
    this.fieldCycle = fieldCycle
  }

  /** Looks at some keys; false when the cycle is complete. */
  step(): boolean {
    const { databases, state } = this.keyspace
    if (!state.isReplica || state.loading || state.paused) return false
    while (this.left === 0) {
      if (++this.at >= databases.length) return false
      this.left = Math.min(KEYS_PER_CYCLE, databases[this.at]!.replicaKeysWithExpire?.size ?? 0)
    }
    const count = Math.min(this.left, KEYS_PER_STEP)
    this.left -= count
    this.look(databases[this.at]!, count)
    return true
  }

  /** Ends a cycle, complete or out of time. */
  finish(): void {
    this.at = -1
    this.left = 0
  }

  private look(db: Database, count: number): void {
    const own = db.replicaKeysWithExpire!
    let left = count
    for (const key of own) {
      if (left-- === 0) return
      own.delete(key)
      // Moves the key to the end of the order.
      if (this.stays(db, latin1Bytes(key))) own.add(key)
    }
  }

  /** Deletes the key, or fields of it, if expired; true when the key may expire later. */
  private stays(db: Database, key: Uint8Array): boolean {
    const { records } = db
    const ref = db.table.peek(key)
    if (ref === 0) return false
    records.load(ref)
    if (records.expireAt >= 0 && hasPassed(records.expireAt, this.keyspace.state.now)) {
      db.dropExpired(ref)
      this.keyspace.state.expiredActively++
      return false
    }
    const timed = isTimedHash(records.meta)
    const dated = records.expireAt >= 0
    if (timed) this.fieldCycle.visit(db, ref)
    return timed || dated
  }
}
