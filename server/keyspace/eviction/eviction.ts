/**
 * Eviction: removes keys when memory exceeds maxmemory. This is Redis's approximation: the best of a few
 * random keys goes, and a small pool remembers good candidates of earlier samples, which brings it close to
 * true LRU, LRM, LFU or TTL order. Departs from Redis: candidates are drawn uniformly (Redis takes runs of
 * neighbouring keys), and the work is bounded by the number of keys per call, not by time.
 */
import { copyOf } from '../../../shared/bytes/text.ts'
import type { Random } from '../../../shared/ports/random.ts'
import type { Database } from '../database.ts'
import { isInTransit } from '../in-transit.ts'
import type { Keyspace } from '../keyspace.ts'
import type { KeyspaceState } from '../keyspace-state.ts'
import { CLOCK_MASK, EXPIRES } from '../records.ts'
import { type Candidate, EvictionPool } from './eviction-pool.ts'
import { stampModified } from './modified-clock.ts'

/** What eviction needs to know of the configuration and of memory use. */
export interface EvictionHost {
  /** The limit in bytes, 0 for none, and the bytes in use that count towards it. */
  limit(): number
  used(): number
  /** maxmemory-policy, -samples, -eviction-tenacity (0 to 100). */
  policy(): string
  samples(): number
  tenacity(): number
  /** Updates the parts of `used` that may have shrunk unnoticed. */
  recount(): void
  /** True during a load, and on a replica with replica-ignore-maxmemory, whose primary evicts. */
  suspended(): boolean
  /** Called after a call has evicted `keys` keys. */
  onBatch(policy: string, keys: number): void
}

/**
 * The most keys that a call evicts per point of tenacity: 200 at the default 10, about half a millisecond.
 */
const KEYS_PER_TENACITY = 20
/** Towards that bound, so many draws of keys that are spared count as one evicted key. */
const MISSES_PER_KEY = 16
/** After this many draws of keys that are spared, the next database is tried. */
const DRAWS_MAX = 256
/**
 * If that finds nothing, a long search among blessed keys follows. It has so many times the draws that find
 * another key on average, up to a limit of some milliseconds. Without that average, it has at most
 * `DRAWS_AMONG_BLESSED`.
 */
const BLESSED_MARGIN = 16
const BLESSED_DRAWS_MAX = 65_536
const DRAWS_AMONG_BLESSED = 4096
/** Segments of flushed tables that are freed before any key is evicted: about a millisecond's work. */
const RECLAIM_SLICES = 16

export class Eviction {
  /** Memory is still over the limit and more keys can be evicted: call `makeRoom` again in a later turn. */
  unfinished = false
  private readonly keyspace: Keyspace
  private readonly random: Random
  private readonly host: EvictionHost
  private readonly pool = new EvictionPool()
  /** The policy that computed the scores in the pool. */
  private pooledFor = ''
  private nextDb = 0
  /** Bytes in use at the end of the last unfinished call. */
  private left = 0
  /** The draws of spared keys on the way to the current victim. */
  private misses = 0

  constructor(keyspace: Keyspace, random: Random, host: EvictionHost) {
    this.keyspace = keyspace
    this.random = random
    this.host = host
  }

  /**
   * Evicts keys while memory is over the limit, up to a bounded number. False when memory is over the limit
   * and nothing can be evicted: writes must be refused. True also when later calls will continue the work.
   * Such a call exceeds the bound to evict what was written since the last one: else large writes into a
   * cache of small keys would add memory faster than it is freed.
   */
  makeRoom(): boolean {
    const { host, keyspace } = this
    const ceiling = this.unfinished ? this.left : Infinity
    this.unfinished = false
    if (this.over()) host.recount()
    if (!this.over()) {
      this.within()
      return true
    }
    if (host.suspended() || keyspace.state.paused) return true
    const { state } = keyspace
    if (state.exceededSince === 0) state.exceededSince = state.now
    for (let steps = 0; this.goesOn(steps < RECLAIM_SLICES, ceiling) && keyspace.reclaim(); steps++);
    // What is already being freed may be enough: until that is known, no key is evicted.
    const most = host.tenacity() >= 100 ? Infinity : Math.max(1, host.tenacity() * KEYS_PER_TENACITY)
    const more = keyspace.reclaimable() || this.evict(steps => this.goesOn(steps < most, ceiling))
    if (!this.over()) {
      this.within()
      return true
    }
    this.left = host.used()
    this.unfinished = more
    return more
  }

  /** Evicts below the limit too, for a request that finds no place, but little more than its `bytes`. */
  evictUntil(isEnough: () => boolean, bytes: number): void {
    const { host, keyspace } = this
    if (host.suspended() || keyspace.state.paused) return
    const live = (): number => keyspace.arena.used - keyspace.held()
    const least = live() - bytes
    if (least > 0) this.evict(() => !isEnough() && live() > least)
  }

  private goesOn(withinBound: boolean, ceiling: number): boolean {
    return this.over() && (withinBound || this.host.used() > ceiling)
  }

  /** Evicts a batch of keys; false when nothing is left to evict or free. */
  private evict(goesOn: (steps: number) => boolean): boolean {
    const { host, keyspace } = this
    const policy = host.policy()
    let evicted = 0
    let found = policy !== 'noeviction'
    for (let steps = 0; found && goesOn(steps); steps++) {
      // An evicted collection is freed in pieces, and may be enough.
      if (keyspace.reclaimable()) {
        keyspace.reclaim()
        continue
      }
      this.misses = 0
      found = this.evictOne(policy) || this.evictRandom(policy.startsWith('volatile-'), true)
      steps += Math.floor(this.misses / MISSES_PER_KEY)
      if (found) evicted++
    }
    if (evicted > 0) host.onBatch(policy, evicted)
    return found || keyspace.reclaimable()
  }

  private over(): boolean {
    const limit = this.host.limit()
    return limit > 0 && this.host.used() > limit
  }

  private within(): void {
    const { state } = this.keyspace
    if (state.exceededSince === 0) return
    state.exceededMs += state.now - state.exceededSince
    state.exceededSince = 0
  }

  /** Evicts the best candidate; false when the policy allows none. */
  private evictOne(policy: string): boolean {
    const volatile = policy.startsWith('volatile-')
    if (policy.endsWith('-random')) return this.evictRandom(volatile, false)
    if (policy !== this.pooledFor) this.pool.clear()
    this.pooledFor = policy
    for (;;) {
      if (!this.fillPool(policy, volatile)) return false
      for (let best = this.pool.take(); best !== null; best = this.pool.take()) {
        if (this.evictKey(best, volatile)) return true
      }
    }
  }

  /** Evicts a random key, from each database in turn; `isLong` for the long search among blessed keys. */
  private evictRandom(volatile: boolean, isLong: boolean): boolean {
    const { databases } = this.keyspace
    for (let i = 0; i < databases.length; i++) {
      this.nextDb = (this.nextDb + 1) % databases.length
      const db = databases[this.nextDb]!
      const ref = this.draw(db, volatile, isLong ? drawsAmongBlessed(db, volatile) : DRAWS_MAX)
      if (ref === 0) continue
      db.writeRecord(ref)
      this.remove(db)
      return true
    }
    return false
  }

  /** Evicts a candidate, unless the key no longer exists or may no longer be evicted. */
  private evictKey(candidate: Candidate, volatile: boolean): boolean {
    const db = this.keyspace.databases[candidate.db]!
    const ref = db.table.peek(candidate.key, 0, candidate.length)
    if (ref === 0 || this.isSpared(db, ref)) return false
    if (volatile && (db.records.word0(ref) & EXPIRES) === 0) return false
    db.writeRecord(ref)
    this.remove(db)
    return true
  }

  /** Deletes the record that `writeRecord` looked up. */
  private remove(db: Database): void {
    const { records } = db
    const key = copyOf(records.bytes, records.keyAt, records.keyLength)
    const { state } = this.keyspace
    db.remove()
    state.evicted++
    state.events.evicted(db.index, key)
  }

  private isSpared(db: Database, ref: number): boolean {
    return db.records.hasBlessing(ref) || isInTransit(db, this.keyspace.state, ref)
  }

  private draw(db: Database, volatile: boolean, most: number): number {
    const { random } = this
    if (db.table.blessed > 0 && db.table.blessed === db.table.count) return 0
    for (let tries = 0; tries < most && (!volatile || db.expires.count > 0); tries++) {
      const ref = volatile
        ? db.expires.at(random.below(db.expires.count))
        : db.table.sample(random.below(2 ** 32), random.below(2 ** 32))
      if (ref === 0 || !this.isSpared(db, ref)) return ref
      this.misses++
    }
    return 0
  }

  /** Samples candidates from every database; false when there is no key to sample. */
  private fillPool(policy: string, volatile: boolean): boolean {
    const { keyspace, pool } = this
    const samples = this.host.samples()
    const order = policy === 'volatile-ttl' ? 'ttl' : policy.endsWith('-lfu') ? 'lfu' : 'idle'
    let any = false
    for (const db of keyspace.databases) {
      const { records } = db
      for (let i = Math.min(volatile ? db.expires.count : db.table.count, samples); i > 0; i--) {
        const ref = this.draw(db, volatile, DRAWS_MAX)
        if (ref === 0) break
        any = true
        const score = scoreOf(keyspace.state, db, ref, order)
        if (!pool.wants(score)) continue
        records.load(ref)
        pool.add(score, db.index, records.bytes, records.keyAt, records.keyLength)
      }
    }
    return any
  }
}

function drawsAmongBlessed({ expires, table }: Database, volatile: boolean): number {
  if (table.blessed === 0) return 0
  const count = volatile ? expires.count : table.count
  const others = count - table.blessed
  if (others > 0) return Math.min(DRAWS_MAX + (BLESSED_MARGIN * count) / others, BLESSED_DRAWS_MAX)
  // It is not known how many of the blessed keys have an expiry.
  return Math.min(BLESSED_MARGIN * count, DRAWS_AMONG_BLESSED)
}

/**
 * The key with the highest score is evicted first: seconds idle, rareness of use (0 to 255), or nearness of
 * expiry.
 */
function scoreOf(state: KeyspaceState, db: Database, ref: number, order: 'idle' | 'lfu' | 'ttl'): number {
  if (order === 'ttl') return -db.records.expiry(ref)
  const clock = db.records.word0(ref) & CLOCK_MASK
  return order === 'lfu' ? 255 - state.lfuDecayed(clock) : state.idleSeconds(clock)
}

/**
 * Makes records keep the access clock that the policy needs; called after each change of these directives.
 */
export function applyPolicy(
  keyspace: Keyspace,
  policy: string,
  lfuLogFactor: number,
  lfuDecayMinutes: number,
): void {
  const { state } = keyspace
  state.lfu = policy.endsWith('-lfu')
  state.lrm = policy.endsWith('-lrm')
  state.events.setStamp(state.lrm ? (db, buf, off, len) => stampModified(keyspace, db, buf, off, len) : null)
  state.lfuLogFactor = lfuLogFactor
  state.lfuDecayMinutes = lfuDecayMinutes
}
