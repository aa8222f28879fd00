/**
 * Active expiry: deletes expired keys that no client asks for. Each step samples keys uniformly from one
 * database's expiry index; a database is left when few enough of the sampled keys had expired, so that the
 * share of expired keys stays near that bound (10%, less with a higher effort). Redis walks its expires table
 * bucket by bucket instead, because it cannot sample uniformly; the bounds are Redis's own.
 *
 * The owner of the timer calls `step` until it returns false or the allowed time is spent; see `finish`.
 */
import type { Random } from '../../../shared/ports/random.ts'
import { hasPassed } from '../../values/has-passed.ts'
import type { Database } from '../database.ts'
import type { Keyspace } from '../keyspace.ts'

/** Keys that a step samples at effort 1, and the percentage of expired keys that is tolerated. */
const KEYS_PER_STEP = 20
const STALE_PERCENT = 10
/**
 * Weights of a cycle's share of expired keys, and of a step's mean time to live, in their moving averages.
 */
const STALE_WEIGHT = 0.05
const TTL_WEIGHT = 0.02

export class ExpireCycle {
  private readonly keyspace: Keyspace
  private readonly random: Random
  /** Index of the current database, and how many databases this cycle still has to visit. */
  private at = 0
  private left = 0
  /** How many keys this cycle has sampled, and how many of them had expired. */
  private drawn = 0
  private stale = 0

  constructor(keyspace: Keyspace, random: Random) {
    this.keyspace = keyspace
    this.random = random
  }

  /**
   * Samples one database once; `effort` (active-expire-effort, 1 to 10) decides how many keys. True when this
   * cycle has more to do. Does nothing where this server may not delete keys.
   */
  step(effort: number): boolean {
    const { databases, state } = this.keyspace
    if (!state.deletesExpired) return false
    if (this.left === 0) this.left = databases.length
    while (databases[this.at]!.expires.count === 0) if (!this.next()) return false
    const db = databases[this.at]!
    const more = this.draw(db, KEYS_PER_STEP + Math.floor(KEYS_PER_STEP / 4) * (effort - 1))
    return more > STALE_PERCENT - (effort - 1) || this.next()
  }

  /**
   * Ends a cycle, complete or out of time, and updates the statistics. The next cycle begins with the
   * database where this one was interrupted.
   */
  finish(outOfTime: boolean): void {
    const { state } = this.keyspace
    if (outOfTime) state.expiredTimeCapReached++
    const percent = this.drawn === 0 ? 0 : (this.stale * 100) / this.drawn
    state.expiredStalePercent += (percent - state.expiredStalePercent) * STALE_WEIGHT
    this.left = 0
    this.drawn = 0
    this.stale = 0
  }

  /** Moves on to the next database; false after the last of this cycle. */
  private next(): boolean {
    this.at = (this.at + 1) % this.keyspace.databases.length
    return --this.left > 0
  }

  /** Samples up to `count` keys and deletes the expired ones; returns their percentage. */
  private draw(db: Database, count: number): number {
    const { expires, records } = db
    const { now } = this.keyspace.state
    let drawn = 0
    let stale = 0
    let ttl = 0
    for (const end = Math.min(count, expires.count); drawn < end && expires.count > 0; drawn++) {
      const ref = expires.at(this.random.below(expires.count))
      if (!db.mayExpire(ref)) continue
      const expireAt = records.expiry(ref)
      if (hasPassed(expireAt, now)) {
        stale++
        db.dropExpired(ref)
      } else ttl += expireAt - now
    }
    if (drawn > stale) this.average(db, ttl / (drawn - stale))
    this.keyspace.state.expiredActively += stale
    this.drawn += drawn
    this.stale += stale
    return (stale * 100) / drawn
  }

  private average(db: Database, ttl: number): void {
    db.avgTtl = db.avgTtl === 0 ? ttl : db.avgTtl + (ttl - db.avgTtl) * TTL_WEIGHT
  }
}
