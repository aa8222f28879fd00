/**
 * State that all databases share while commands run: the sampled time, modes that affect expiry, counters.
 */

import type { Random } from '../../shared/ports/random.ts'
import type { ReadSample } from './eviction/read-sample.ts'
import { KeyEvents } from './key-events.ts'
import { CLOCK_MASK } from './records.ts'
import { StreamEnds } from './stream-ends.ts'
import { GivenCursors } from './table/given-cursors.ts'

/** LFU counter of a new key: high enough for the key to survive until its second use. */
const LFU_INIT = 5

/** Under import-mode: a source sees expired keys, a reader does not, and a writer also deletes them. */
export type ImportRole = 'source' | 'reader' | 'writer'

/** The keys that another server is about to take over. */
interface LeavingKeys {
  /** 0 if there are none. */
  readonly size: number
  holds(db: number, buf: Uint8Array, off: number, len: number): boolean
}

export class KeyspaceState {
  /** Cluster mode: the tables keep their keys by slot. */
  readonly bySlot: boolean
  readonly cursors: GivenCursors
  readonly streamEnds: StreamEnds
  readonly seriesEnds: StreamEnds
  /** Wall-clock ms, sampled once per turn. */
  now: number
  /** By how much the wall clock was set back so far, ms. */
  setBack: number
  /** LRU clock: seconds, 24 bits. */
  clock: number
  /**
   * Eviction is by frequency of use; a record's clock then holds minutes (16 bits) and a logarithmic counter
   * (8 bits).
   */
  lfu: boolean
  /** Eviction is by the time of the last change, so lookups leave the clock alone: see modified-clock.ts. */
  lrm: boolean
  lfuLogFactor: number
  lfuDecayMinutes: number
  /** The client's reads must not update access clocks (CLIENT NO-TOUCH). */
  noTouch: boolean
  /** This server follows a primary: expired keys are hidden, but deleted only when the primary says so. */
  isReplica: boolean
  /** How often it has begun to follow one. */
  primariesFollowed: number
  /** The commands being applied come from our primary: no key expires while they run. */
  applying: boolean
  loading: boolean
  /** Clients are paused: the data must not change, not even by expiry. */
  paused: boolean
  /** Under import-mode, returns the role of the running command; otherwise null. */
  importing: (() => ImportRole) | null
  hits: number
  misses: number
  expired: number
  expiredStalePercent: number
  expiredTimeCapReached: number
  evicted: number
  /**
   * Wall-clock ms since when memory has exceeded maxmemory, 0 when it does not; total ms of earlier such
   * periods.
   */
  exceededSince: number
  exceededMs: number
  /** Number of hash fields deleted because they had expired. */
  expiredFields: number
  /** How many of the expired keys, and of the fields, the expire cycles found. */
  expiredActively: number
  expiredFieldsActively: number
  /**
   * Compaction: the blocks and keys that were moved (hits) and left; wall-clock ms at which the last pass
   * began, and total ms of those that have ended.
   */
  readonly defrag: {
    hits: number
    misses: number
    keyHits: number
    keyMisses: number
    since: number
    ms: number
  }
  /** Reports what happens to keys. */
  readonly events: KeyEvents
  /**
   * How many replies are being made from large values, and the function to call before the value at a root
   * changes.
   */
  replying: number
  onChanging: (root: number) => void
  /** The estimated size of the indexes of labels. */
  labelBytes = 0
  /** Null unless replicas want to know what is read; and the number of reads until it looks at one. */
  readSample: ReadSample | null = null
  unsampledReads = 0
  leaving: LeavingKeys = { size: 0, holds: () => false }
  /** Set by the keyspace; see `SlotTable.setHidden`. */
  isSlotHidden: (slot: number) => boolean = () => false
  private readonly random: Random

  constructor(random: Random, bySlot = false) {
    this.bySlot = bySlot
    this.cursors = new GivenCursors(random)
    this.streamEnds = new StreamEnds(this)
    this.seriesEnds = new StreamEnds(this)
    this.now = 0
    this.setBack = 0
    this.clock = 0
    this.lfu = false
    this.lrm = false
    this.lfuLogFactor = 10
    this.lfuDecayMinutes = 1
    this.noTouch = false
    this.isReplica = false
    this.primariesFollowed = 0
    this.applying = false
    this.loading = false
    this.paused = false
    this.importing = null
    this.hits = 0
    this.misses = 0
    this.expired = 0
    this.expiredStalePercent = 0
    this.expiredTimeCapReached = 0
    this.evicted = 0
    this.exceededSince = 0
    this.exceededMs = 0
    this.expiredFields = 0
    this.expiredActively = 0
    this.expiredFieldsActively = 0
    this.defrag = { hits: 0, misses: 0, keyHits: 0, keyMisses: 0, since: 0, ms: 0 }
    this.events = new KeyEvents()
    this.replying = 0
    this.onChanging = () => {}
    this.random = random
  }

  /** Whether the running command sees keys and fields although they have expired. */
  get seesExpired(): boolean {
    return this.loading || this.applying || (!this.isReplica && this.importing?.() === 'source')
  }

  /** Whether keys and fields that have expired may be deleted now. */
  get deletesExpired(): boolean {
    if (this.isReplica || this.paused || this.loading || this.applying) return false
    return this.importing === null || this.importing() === 'writer'
  }

  /** CONFIG RESETSTAT: resets the counters. */
  resetStats(): void {
    this.hits = 0
    this.misses = 0
    this.expired = 0
    this.expiredFields = 0
    this.expiredActively = 0
    this.expiredFieldsActively = 0
    this.expiredStalePercent = 0
    this.expiredTimeCapReached = 0
    this.evicted = 0
    this.exceededMs = 0
    Object.assign(this.defrag, { hits: 0, misses: 0, keyHits: 0, keyMisses: 0, ms: 0 })
  }

  /** Sets the time of the turn. */
  setNow(now: number): void {
    if (now < this.now - JITTER_MS) this.setBack += this.now - now
    this.now = now
    this.clock = Math.floor(now / 1000) & CLOCK_MASK
  }

  /** Like `now`, but it goes on when the wall clock is set back: the time of pauses, retries and timeouts. */
  get steadyNow(): number {
    return this.now + this.setBack
  }

  /** The access clock of a new record. */
  newClock(): number {
    return this.lfu ? (this.minutes() << 8) | LFU_INIT : this.clock
  }

  /** The access clock of a record that replaces one with clock `old`: the key's frequency of use is kept. */
  clockAfter(old: number): number {
    return this.lfu ? old : this.clock
  }

  /** The LFU clock of a key with this counter that is accessed now. */
  lfuClock(counter: number): number {
    return (this.minutes() << 8) | counter
  }

  /**
   * The clock of a key with this idle time in seconds or this LFU counter, whichever the eviction policy
   * uses. Null if that one is negative.
   */
  clockOf(idle: number, freq: number): number | null {
    if (this.lfu) return freq < 0 ? null : this.lfuClock(Math.min(freq, 255))
    return idle < 0 ? null : (this.clock - Math.min(idle, CLOCK_MASK >>> 1)) & CLOCK_MASK
  }

  /** The LFU clock after one more access. */
  lfuTouch(clock: number): number {
    const counter = this.lfuDecayed(clock)
    return (this.minutes() << 8) | this.lfuIncremented(counter)
  }

  /** The LFU counter after the decay since the last access. */
  lfuDecayed(clock: number): number {
    const counter = clock & 0xff
    if (this.lfuDecayMinutes === 0) return counter
    const elapsed = (this.minutes() - (clock >>> 8)) & 0xffff
    return Math.max(0, counter - Math.floor(elapsed / this.lfuDecayMinutes))
  }

  /** Seconds since the last access, from a record's LRU clock. */
  idleSeconds(clock: number): number {
    return (this.clock - clock) & CLOCK_MASK
  }

  private lfuIncremented(counter: number): number {
    if (counter === 255) return 255
    const base = Math.max(0, counter - LFU_INIT)
    return this.random.below(base * this.lfuLogFactor + 1) === 0 ? counter + 1 : counter
  }

  private minutes(): number {
    return Math.floor(this.now / 60000) & 0xffff
  }
}

/** Within a turn the time is estimated, so the next turn's may be a little earlier. */
export const JITTER_MS = 50
