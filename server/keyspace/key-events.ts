/**
 * Reports what happens to keys to everything that listens: the command log (for changes without a command),
 * watches, keyspace notifications, waiting clients. The keyspace itself reports keys that appear and
 * disappear; commands report what they changed, with the names of the notifications.
 *
 * `wanted` has a bit for each kind of event that has a listener, by the type of the value where that matters.
 * It is tested before each call, so events cost one comparison while nothing listens.
 */
import { copyOf, latin1 } from '../../shared/bytes/text.ts'
import type { TypeNumber } from '../values/type-numbers.ts'

/** Classes of keyspace notifications, with the letters of notify-keyspace-events. */
export type EventClass =
  'g' | '$' | 'l' | 's' | 'h' | 'z' | 't' | 'a' | 'x' | 'e' | 'n' | 'd' | 'm' | 'o' | 'c'

/** What a key holds: `expired` is a record that has expired and is no longer visible. */
export type Presence = 'nothing' | 'expired' | 'live'

/**
 * The events that depend on the type of the value. Each has a byte in `KeyEvents.wanted`, with a bit per
 * type.
 */
const SHIFTS = { created: 0, grew: 8, lost: 16 } as const

/**
 * `came`: a key was created; `grew`: its value got more elements; `lost`: the value, or a part that clients
 * depend on, was removed.
 */
export type TypedEvent = keyof typeof SHIFTS

const ANY_GREW = 0xff << SHIFTS.grew
const ANY_LOST = 0xff << SHIFTS.lost
const ANY_TYPED = 0xffffff
/** New keys of any type, and reads that find nothing. */
const NEW = 1 << 24
const MISSED = 1 << 25
/** Changes that commands report. */
const WATCHED = 1 << 26
const NOTIFIED = 1 << 27
const TRACKED = 1 << 28
const STAMPED = 1 << 29
const WRITTEN = 1 << 30
const CHANGES = WATCHED | NOTIFIED | TRACKED | STAMPED | WRITTEN

/** Logs changes of keys that no command made. */
export interface KeyLog {
  expired(db: number, key: Uint8Array): void
  fieldsExpired(db: number, key: Uint8Array, fields: Uint8Array[], areMembers: boolean): void
  evicted(db: number, key: Uint8Array): void
}

/** The watched keys. */
export interface KeyWatch {
  /** The key `buf[off, off + len)` has changed. */
  touch(db: number, buf: Uint8Array, off: number, len: number): void
  /** Called before a database gets new contents; `will` returns what each key (latin1) will hold. */
  replaced(db: number, will: (key: string) => Presence): void
  /** Called before two databases exchange their contents. */
  exchanged(a: number, b: number): void
}

/** Keyspace notifications. */
export interface KeyNotices {
  wants(cls: EventClass): boolean
  /**
   * Before a change. If it returns true, the log has that in one transaction with its notifications, until
   * `commit`.
   */
  begin(): boolean
  commit(): void
  publish(event: string, db: number, key: Uint8Array): void
  publishFields(event: string, db: number, key: Uint8Array, fields: readonly Uint8Array[]): void
}

/** Sets the clock of a key that a command has changed. */
type Stamp = (db: number, buf: Uint8Array, off: number, len: number) => void

/** Hears of a key that a command has changed. */
type WriteWatch = (db: number, buf: Uint8Array, off: number, len: number) => void

/** Hears of a new key, whose name is at `buf[off]`. */
type NameWatch = (buf: Uint8Array, off: number) => void

/** Whether clients must not hear of this event of a key; that of client-side caching is `invalidate`. */
type Concealment = (event: string, db: number, buf: Uint8Array, off: number, len: number) => boolean

/** Client-side caching; keys are latin1. */
interface KeyTracking {
  touch(key: string, byCommand: boolean): void
  /** Databases were emptied, or hold other keys now. */
  flushed(): void
}

/** Clients that wait for keys. */
export interface KeyWaiters {
  /** A wanted event happened to the key `buf[off, off + len)`, which is valid during the call only. */
  signalReady(db: number, buf: Uint8Array, off: number, len: number): void
  /** A database has new contents. */
  replaced(db: number): void
}

export class KeyEvents {
  /** The events that have a listener, as bits. */
  wanted: number
  /** Whether anything listens to `overwritten`, and to `fieldsNoted` for hashes and for sets. */
  overwritesWanted: boolean
  fieldsWanted: boolean
  membersWanted: boolean
  /** Each listener sets its own field before the first event. */
  log: KeyLog | null
  watch: KeyWatch | null
  notices: KeyNotices | null
  waiters: KeyWaiters | null
  tracking: KeyTracking | null
  /** Null unless slots are moving. */
  conceals: Concealment | null
  /** See `watchNames`; -1 for none. */
  nameLength: number
  nameWatch: NameWatch | null
  private stamp: Stamp | null
  private writeWatch: WriteWatch | null
  /** Number of waiting clients for each bit of `wanted`. */
  private readonly counts: Int32Array
  /** Inside `asOneFlush`. */
  private merging: boolean

  constructor() {
    this.wanted = 0
    this.overwritesWanted = false
    this.fieldsWanted = false
    this.membersWanted = false
    this.log = null
    this.watch = null
    this.notices = null
    this.waiters = null
    this.tracking = null
    this.conceals = null
    this.nameLength = -1
    this.nameWatch = null
    this.stamp = null
    this.writeWatch = null
    this.counts = new Int32Array(SHIFTS.lost + 8)
    this.merging = false
  }

  // Who wants what
  // ---------------------------------------------------------------------------------------------------------

  /** Counts a client that begins (1) or stops (-1) waiting for an event of keys of a type. */
  countWaiter(event: TypedEvent, typeNumber: TypeNumber, change: 1 | -1): void {
    const bit = SHIFTS[event] + typeNumber
    this.counts[bit]! += change
    this.want(1 << bit, this.counts[bit]! > 0)
  }

  /** Sets whether any key is watched. */
  setWatched(any: boolean): void {
    this.want(WATCHED, any)
  }

  /** Sets whether any client caches keys. */
  setTracked(any: boolean): void {
    this.want(TRACKED, any)
  }

  /** Sets the function that hears of each change by a command. */
  setStamp(stamp: Stamp | null): void {
    this.stamp = stamp
    this.want(STAMPED, stamp !== null)
  }

  setWriteWatch(watch: WriteWatch | null): void {
    this.writeWatch = watch
    this.want(WRITTEN, watch !== null)
  }

  /** Sets the function that hears of each new key whose name has this length, before it is logged. */
  watchNames(length: number, watch: NameWatch): void {
    this.nameLength = length
    this.nameWatch = watch
  }

  /** Sets whether any class of notifications is enabled, and any channel that names fields. */
  setNotices(any: boolean, fields: boolean): void {
    this.overwritesWanted = any && (this.notices!.wants('o') || this.notices!.wants('c'))
    this.fieldsWanted = any && fields && this.notices!.wants('h')
    this.membersWanted = any && fields && this.notices!.wants('s')
    this.want(NOTIFIED, any)
    this.want(NEW, any && this.notices!.wants('n'))
    this.want(MISSED, any && this.notices!.wants('m'))
  }

  private want(bits: number, on: boolean): void {
    this.wanted = on ? this.wanted | bits : this.wanted & ~bits
  }

  // Keys that come, grow and go: told by the keyspace
  // ---------------------------------------------------------------------------------------------------------

  /** Runs what creates a key again that the command has just removed, which is then no new key. */
  recreating(create: () => void): void {
    const wasWanted = (this.wanted & NEW) !== 0
    this.want(NEW, false)
    try {
      create()
    } finally {
      this.want(NEW, wasWanted)
    }
  }

  /** A key that held nothing now holds a value. */
  created(db: number, typeNumber: TypeNumber, buf: Uint8Array, off: number, len: number): void {
    if ((this.wanted & NEW) !== 0) this.publish('new', db, buf, off, len)
    this.arrived(db, typeNumber, buf, off, len)
  }

  /** A key has got a value of this type, perhaps in place of another. */
  arrived(db: number, typeNumber: TypeNumber, buf: Uint8Array, off: number, len: number): void {
    const { wanted } = this
    if ((wanted & (1 << (SHIFTS.created + typeNumber))) !== 0) this.waiters!.signalReady(db, buf, off, len)
  }

  /** Whether anything listens to `grew`. */
  get growthWanted(): boolean {
    return (this.wanted & ANY_GREW) !== 0
  }

  /** The value of a key grew in place. */
  grew(db: number, typeNumber: TypeNumber, buf: Uint8Array, off: number, len: number): void {
    if ((this.wanted & (1 << (SHIFTS.grew + typeNumber))) !== 0) this.waiters!.signalReady(db, buf, off, len)
  }

  /** Whether anything listens to `lost`. */
  get lossWanted(): boolean {
    return (this.wanted & ANY_LOST) !== 0
  }

  /** A value of this type, or a part of it that clients depend on, was removed from the key. */
  lost(db: number, typeNumber: TypeNumber, buf: Uint8Array, off: number, len: number): void {
    if ((this.wanted & (1 << (SHIFTS.lost + typeNumber))) !== 0) this.waiters!.signalReady(db, buf, off, len)
  }

  /** A read found nothing under the key. */
  missed(db: number, buf: Uint8Array, off: number, len: number): void {
    if ((this.wanted & MISSED) !== 0) this.notices!.publish('keymiss', db, copyOf(buf, off, len))
  }

  /** A key was deleted because it had expired. */
  expired(db: number, key: Uint8Array): void {
    const isJoined = this.notices?.begin()
    this.log?.expired(db, key)
    this.removed(db, key, 'x', 'expired')
    if (isJoined) this.notices!.commit()
  }

  /**
   * Fields of a hash, or members of a set, were deleted because they had expired; `gone`: the key was
   * deleted with the last of them.
   */
  fieldsExpired(db: number, key: Uint8Array, fields: Uint8Array[], gone: boolean, areMembers: boolean): void {
    const isJoined = this.notices?.begin()
    this.log?.fieldsExpired(db, key, fields, areMembers)
    const event = areMembers ? 'sexpired' : 'hexpired'
    this.noted(db, key, 0, key.length, areMembers ? 's' : 'h', event)
    if (areMembers ? this.membersWanted : this.fieldsWanted) this.fieldsNoted(db, key, event, fields)
    if (gone) this.noted(db, key, 0, key.length, 'g', 'del')
    this.touched(db, key, 0, key.length, false)
    if (isJoined) this.notices!.commit()
  }

  /** A key was evicted. */
  evicted(db: number, key: Uint8Array): void {
    const isJoined = this.notices?.begin()
    this.log?.evicted(db, key)
    this.removed(db, key, 'e', 'evicted')
    if (isJoined) this.notices!.commit()
  }

  /** The server itself has deleted a key: as in Redis, the notification precedes the invalidation. */
  private removed(db: number, key: Uint8Array, cls: EventClass, event: string): void {
    this.noted(db, key, 0, key.length, cls, event)
    this.touched(db, key, 0, key.length, false)
  }

  // Whole databases: told by the keyspace
  // ---------------------------------------------------------------------------------------------------------

  /** Must be called before a database gets new contents; `will` returns what each key (latin1) will hold. */
  replacing(db: number, will: (key: string) => Presence): void {
    if ((this.wanted & WATCHED) !== 0) this.watch!.replaced(db, will)
  }

  /** Must be called before two databases exchange their contents. */
  exchanging(a: number, b: number): void {
    if ((this.wanted & WATCHED) !== 0) this.watch!.exchanged(a, b)
  }

  /** A database was emptied. */
  emptied(db: number): void {
    this.flushed()
    if ((this.wanted & ANY_LOST) !== 0) this.waiters!.replaced(db)
  }

  /** A database has new contents. */
  replaced(db: number): void {
    this.flushed()
    if ((this.wanted & ANY_TYPED) !== 0) this.waiters!.replaced(db)
  }

  /** Runs `work`, which empties or replaces several databases: clients that cache keys hear of it once. */
  asOneFlush(work: () => void): void {
    this.merging = true
    work()
    this.merging = false
    this.flushed()
  }

  private flushed(): void {
    if ((this.wanted & TRACKED) !== 0 && !this.merging) this.tracking!.flushed()
  }

  // Changes: told by commands
  // ---------------------------------------------------------------------------------------------------------

  /** Whether anything listens to `changed`, `touched` or `noted`. */
  get changesWanted(): boolean {
    return (this.wanted & CHANGES) !== 0
  }

  /** A command changed the key `buf[off, off + len)`; `event` is the name of the notification. */
  changed(db: number, buf: Uint8Array, off: number, len: number, cls: EventClass, event: string): void {
    this.touched(db, buf, off, len)
    this.noted(db, buf, off, len, cls, event)
  }

  /** Like `changed`, where Redis sends no notification. */
  touched(db: number, buf: Uint8Array, off: number, len: number, byCommand = true): void {
    if ((this.wanted & STAMPED) !== 0 && byCommand) this.stamp!(db, buf, off, len)
    if ((this.wanted & WRITTEN) !== 0 && byCommand) this.writeWatch!(db, buf, off, len)
    if ((this.wanted & WATCHED) !== 0) this.watch!.touch(db, buf, off, len)
    if ((this.wanted & TRACKED) === 0 || this.conceals?.('invalidate', db, buf, off, len)) return
    this.tracking!.touch(latin1(buf, off, len), byCommand)
  }

  /** A command puts a value of type `is` in the place of one of type `was`. */
  overwritten(db: number, key: Uint8Array, was: TypeNumber, is: TypeNumber): void {
    this.noted(db, key, 0, key.length, 'o', 'overwritten')
    if (was !== is) this.noted(db, key, 0, key.length, 'c', 'type_changed')
  }

  /** The fields of a hash that the event just reported concerns. */
  fieldsNoted(db: number, key: Uint8Array, event: string, fields: readonly Uint8Array[]): void {
    if (!this.conceals?.(event, db, key, 0, key.length)) this.notices!.publishFields(event, db, key, fields)
  }

  /** A further notification for a key whose change was already reported. */
  noted(db: number, buf: Uint8Array, off: number, len: number, cls: EventClass, event: string): void {
    if ((this.wanted & NOTIFIED) === 0 || !this.notices!.wants(cls)) return
    this.publish(event, db, buf, off, len)
  }

  private publish(event: string, db: number, buf: Uint8Array, off: number, len: number): void {
    if (!this.conceals?.(event, db, buf, off, len)) this.notices!.publish(event, db, copyOf(buf, off, len))
  }
}
