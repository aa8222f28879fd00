/**
 * Sets: an intset while there are only integers, and few of them; a listpack while there are few and short
 * members; else a member table. The conversions happen as in Redis 7.2, and as there a set never changes back
 * by itself. A set whose members may expire has a form of its own (`timed-members.ts`).
 *
 * One object serves all sets of a keyspace, one after the other; a command that reads several at the same
 * time creates further ones (`another`). A set that was opened for reading stays valid while other keys are
 * looked up, as long as the set itself does not change.
 */
import { copyBytes } from '../../../shared/bytes/copy.ts'
import { isInt64Text } from '../../../shared/bytes/integer.ts'
import { viewedBuffer, withView } from '../../../shared/bytes/view.ts'
import type { Random } from '../../../shared/ports/random.ts'
import type { Arena } from '../../memory/arena.ts'
import type { Limits } from '../limits.ts'
import { NO_OWNER } from '../no-owner.ts'
import {
  INT64_TEXT_MAX,
  LP_EMPTY,
  LP_END,
  LP_HEADER,
  LP_INTEGER_MAX,
  LP_OVERHEAD,
  lpCount,
  lpEncode,
  lpEncodedSize,
  lpEntrySize,
  lpFind,
  lpInit,
  lpNext,
  lpRead,
  lpSeek,
  lpSetHeader,
  lpSplice,
  lpTotal,
} from '../packed/listpack.ts'
import { Slice } from '../slice.ts'
import { MemberTable, SET_KIND } from '../table/member-table.ts'
import { ENCODING, LARGE, readRoot, VARIANT, type ValueOwner, writeRoot } from '../value-owner.ts'
import {
  INTSET_HEADER,
  INTSET_MAX,
  Int64,
  intsetAdd,
  intsetFill,
  intsetFind,
  intsetGet,
  intsetInit,
  intsetLength,
  intsetRead,
  intsetRemoveAt,
} from './intset.ts'
import { TimedMembers } from './timed-members.ts'

/** Encoding bits of a record that contains a set. */
export const SET_LISTPACK = 0
export const SET_INTSET: number = VARIANT
export const SET_TABLE: number = LARGE
export const SET_TIMED: number = ENCODING

/** The largest size of a listpack in bytes. */
const LISTPACK_MAX = 2 ** 30
/** How many entries are freed per step when a table is freed at once. */
const DISMANTLE_STEP = 4096

export class Sets {
  readonly arena: Arena
  readonly limits: Limits
  /** The member that `walk` or `sample` found. */
  readonly element: Slice
  /** Position of that member, for `removeAt`; valid until the set changes. */
  place: number
  /** SET_LISTPACK, SET_INTSET, SET_TABLE or SET_TIMED. */
  encoding: number
  readonly table: MemberTable
  /** For tables that are not open: to free and measure them. */
  private idle: MemberTable | null
  private timedMembers: TimedMembers | null
  private owner: ValueOwner
  private bytes: Uint8Array
  private at: number
  private readonly integer: Int64
  /** A member, encoded as an entry of a listpack. */
  private encoded: Uint8Array

  constructor(arena: Arena, limits: Limits) {
    this.arena = arena
    this.limits = limits
    this.element = new Slice()
    this.place = 0
    this.encoding = SET_LISTPACK
    this.table = new MemberTable(arena, SET_KIND)
    this.idle = null
    this.timedMembers = null
    this.owner = NO_OWNER
    this.bytes = NO_OWNER.records.valueBytes
    this.at = 0
    this.integer = new Int64()
    this.encoded = withView(Buffer.alloc(128))
  }

  /** Creates another object of this kind, to read a second set at the same time. */
  another(): Sets {
    return new Sets(this.arena, this.limits)
  }

  /** Opens the set in the loaded record. */
  open(owner: ValueOwner): void {
    this.owner = owner
    this.reload()
    if (this.encoding === SET_TABLE) this.table.open(readRoot(this.bytes, this.at))
    else if (this.encoding === SET_TIMED) this.timed.open(owner)
  }

  /** The open set, if that is SET_TIMED. */
  get timed(): TimedMembers {
    this.timedMembers ??= new TimedMembers(this.arena, this.element)
    return this.timedMembers
  }

  /** When the member that was found or loaded last expires, ms since 1970; 0 for never. */
  get expiry(): number {
    return this.encoding === SET_TIMED ? this.timed.hash.expiry : 0
  }

  /** When the next member expires; 0 for never. */
  nextExpiry(): number {
    return this.encoding === SET_TIMED ? this.timed.hash.nextExpiry() : 0
  }

  get isLarge(): boolean {
    return (this.encoding & LARGE) !== 0
  }

  private reload(): void {
    const { records } = this.owner
    this.bytes = records.valueBytes
    this.at = records.valueAt
    this.encoding = records.meta & ENCODING
  }

  /** The encoding for a new set with this first member; `hint` is the expected number of members. */
  encodingFor(buf: Uint8Array, off: number, len: number, hint: number): number {
    const { limits } = this
    if (hint <= limits.setMaxIntsetEntries && isInt64Text(buf, off, len)) return SET_INTSET
    return hint <= limits.setMaxListpackEntries ? SET_LISTPACK : SET_TABLE
  }

  /** Turns the value of a newly created record into an empty set, and opens it. */
  begin(owner: ValueOwner, encoding: number, hint: number): void {
    this.owner = owner
    if (encoding === SET_TABLE) this.store(this.table.create(0, hint))
    else {
      const { records } = owner
      owner.resizeValue(encoding === SET_INTSET ? INTSET_HEADER : LP_EMPTY)
      if (encoding === SET_INTSET) intsetInit(records.valueBytes, records.valueAt)
      else lpInit(records.valueBytes, records.valueAt)
      owner.setEncoding(encoding)
      this.reload()
    }
  }

  /** Makes the table with this root the value. */
  private store(root: number): void {
    const { owner } = this
    owner.resizeValue(4)
    owner.setEncoding(LARGE)
    this.reload()
    writeRoot(this.bytes, this.at, root)
  }

  /**
   * Prepares for about `hint` more members: becomes a table at once if a smaller encoding would not hold
   * them.
   */
  expect(hint: number): void {
    if (this.isLarge) return
    const { limits } = this
    const max = this.encoding === SET_INTSET ? limits.setMaxIntsetEntries : limits.setMaxListpackEntries
    if (hint > max) this.toTable(hint)
  }

  length(): number {
    if (this.encoding === SET_TABLE) return this.table.count
    if (this.encoding === SET_TIMED) return this.timed.length()
    return this.encoding === SET_INTSET ? intsetLength(this.bytes, this.at) : lpCount(this.bytes, this.at)
  }

  contains(buf: Uint8Array, off: number, len: number): boolean {
    if (this.encoding === SET_TABLE) return this.table.find(buf, off, len) !== 0
    if (this.encoding === SET_LISTPACK) return this.findPacked(buf, off, len) >= 0
    if (this.encoding === SET_TIMED) return this.timed.contains(buf, off, len)
    return this.integer.parse(buf, off, len) && this.containsInteger(this.integer)
  }

  /** `contains` for an intset. */
  containsInteger(integer: Int64): boolean {
    return intsetFind(this.bytes, this.at, integer) >= 0
  }

  /** Position of a member in the listpack, or -1. */
  private findPacked(buf: Uint8Array, off: number, len: number): number {
    // Only an integer's entry may be shorter than its text: any other text longer than the value is not in
    // it.
    if (len > INT64_TEXT_MAX && len > lpTotal(this.bytes, this.at)) return -1
    // Encoding may replace the buffer.
    const size = this.encode(buf, off, len)
    return lpFind(this.bytes, this.at, this.encoded, 0, size, 0)
  }

  private encode(buf: Uint8Array, off: number, len: number): number {
    const room = len + LP_OVERHEAD
    if (this.encoded.length < room) this.encoded = viewedBuffer(2 * room)
    return lpEncode(this.encoded, 0, buf, off, len)
  }

  // Changing
  // -------------------------------------------------------------------------------------------------------

  /** Adds a member and changes the encoding if necessary; false when it already exists. */
  add(buf: Uint8Array, off: number, len: number): boolean {
    if (this.encoding === SET_TABLE) {
      if (this.table.find(buf, off, len) !== 0) return false
      this.table.insert(buf, off, len, 0)
      return true
    }
    if (this.encoding === SET_LISTPACK)
      return this.findPacked(buf, off, len) < 0 && this.addPacked(buf, off, len)
    if (this.encoding === SET_TIMED) return this.timed.add(buf, off, len, 0)
    if (!this.integer.parse(buf, off, len)) {
      this.addText(buf, off, len)
      return true
    }
    return this.addInteger(this.integer)
  }

  /** `add` for an intset. */
  addInteger(integer: Int64): boolean {
    if (!intsetAdd(this.owner, integer)) return false
    this.reload()
    if (intsetLength(this.bytes, this.at) > this.intsetMax()) this.toTable(0)
    return true
  }

  /** `add` for a listpack that does not have the member. */
  addPacked(buf: Uint8Array, off: number, len: number): boolean {
    const { limits } = this
    const total = lpTotal(this.bytes, this.at)
    const count = lpCount(this.bytes, this.at)
    const fits = len <= limits.setMaxListpackValue && total + len <= LISTPACK_MAX
    if (fits && count < limits.setMaxListpackEntries) this.append(buf, off, len)
    else {
      this.toTable(count + 1)
      this.add(buf, off, len)
    }
    return true
  }

  private append(buf: Uint8Array, off: number, len: number): void {
    const size = this.encode(buf, off, len)
    const p = lpSplice(this.owner, lpTotal(this.bytes, this.at) - 1, 0, 0, size, 1)
    this.reload()
    copyBytes(this.encoded, 0, this.bytes, p, size)
  }

  /** Adds the first member to an intset that is not an integer. */
  private addText(buf: Uint8Array, off: number, len: number): void {
    const { limits, element } = this
    const count = intsetLength(this.bytes, this.at)
    let longest = 0
    if (count > 0) {
      intsetRead(this.bytes, this.at, 0, element)
      longest = element.len
      intsetRead(this.bytes, this.at, count - 1, element)
      longest = Math.max(longest, element.len)
    }
    const short = len <= limits.setMaxListpackValue && longest <= limits.setMaxListpackValue
    const small = count * LP_INTEGER_MAX + len <= LISTPACK_MAX
    if (count < limits.setMaxListpackEntries && short && small) {
      if (count === 0) this.begin(this.owner, SET_LISTPACK, 0)
      else this.toListpack()
      this.append(buf, off, len)
    } else {
      this.toTable(count + 1)
      this.add(buf, off, len)
    }
  }

  /** Removes a member; false when it does not exist. The caller must delete an empty set. */
  remove(buf: Uint8Array, off: number, len: number): boolean {
    if (this.encoding === SET_TABLE) {
      if (this.table.find(buf, off, len) === 0) return false
      this.table.remove()
      return true
    }
    if (this.encoding === SET_LISTPACK) {
      const p = this.findPacked(buf, off, len)
      if (p < 0) return false
      this.removeAt(p - this.at)
      return true
    }
    if (this.encoding === SET_TIMED) return this.timed.remove(buf, off, len)
    if (!this.integer.parse(buf, off, len)) return false
    const index = intsetFind(this.bytes, this.at, this.integer)
    if (index < 0) return false
    this.removeAt(index)
    return true
  }

  /** Removes the member at a `place`. Remove several in descending order. */
  removeAt(place: number): void {
    if (this.encoding === SET_TABLE) {
      this.table.findRef(place)
      this.table.remove()
      return
    }
    if (this.encoding === SET_TIMED) return this.timed.removeAt(place)
    if (this.encoding === SET_LISTPACK) {
      lpSplice(this.owner, place, lpEntrySize(this.bytes, this.at + place), 1, 0, 0)
    } else intsetRemoveAt(this.owner, place)
    this.reload()
  }

  // Members
  // -------------------------------------------------------------------------------------------------------

  /**
   * Loads the next member at or after a position into `element`; returns the position after it, -1 at the
   * end. A walk begins at 0 and is valid while the set does not change.
   */
  walk(position: number): number {
    const { element } = this
    if (this.encoding === SET_TABLE) {
      const next = this.table.walk(position)
      if (this.table.walked === 0) return -1
      this.loadEntry(this.table.walked)
      return next
    }
    if (this.encoding === SET_INTSET) {
      if (position === intsetLength(this.bytes, this.at)) return -1
      intsetRead(this.bytes, this.at, position, element)
      this.place = position
      return position + 1
    }
    if (this.encoding === SET_TIMED) {
      const next = this.timed.walk(position)
      this.place = this.timed.hash.table.walked
      return next
    }
    const p = this.at + (position === 0 ? LP_HEADER : position)
    if (this.bytes[p] === LP_END) return -1
    lpRead(this.bytes, p, element)
    this.place = p - this.at
    return lpNext(this.bytes, p) - this.at
  }

  /** Reads an intset's member. */
  readInteger(place: number, integer: Int64): void {
    intsetGet(this.bytes, this.at, place, integer)
  }

  /** Loads a random member into `element`; the set must not be empty. */
  sample(random: Random): void {
    if (this.encoding === SET_TABLE) this.loadEntry(this.table.sample(random))
    else if (this.encoding === SET_INTSET) this.walk(random.below(intsetLength(this.bytes, this.at)))
    else if (this.encoding === SET_TIMED) this.show(this.timed.sample(random))
    else this.walk(lpSeek(this.bytes, this.at, random.below(lpCount(this.bytes, this.at))) - this.at)
  }

  /** Loads the member at a place of the open set into `element`. */
  show(place: number): void {
    if (this.encoding === SET_TABLE) this.loadEntry(place)
    else if (this.encoding === SET_TIMED) this.timed.load((this.place = place))
    else this.walk(place)
  }

  /** Loads an entry of any table into `element`: snapshots call it without opening the set. */
  loadEntry(place: number): void {
    const { table } = this
    table.load(place)
    this.element.set(table.keyBytes, table.keyAt, table.keyLength)
    this.place = place
  }

  /** One step of SSCAN over a table; emits places for `show`; see `MemberTable.scan`. */
  scan(cursor: number, emit: (place: number) => void): number {
    return (this.encoding === SET_TIMED ? this.timed.hash : this.table).scan(cursor, emit)
  }

  // Encodings
  // -------------------------------------------------------------------------------------------------------

  private intsetMax(): number {
    return Math.min(this.limits.setMaxIntsetEntries, INTSET_MAX)
  }

  /** Converts a packed set to a table with room for `hint` members. */
  private toTable(hint: number): void {
    const { table, element } = this
    const root = table.create(0, Math.max(hint, this.length()))
    for (let p = this.walk(0); p !== -1; p = this.walk(p)) {
      table.find(element.bytes, element.off, element.len)
      table.insert(element.bytes, element.off, element.len, 0)
    }
    this.store(root)
  }

  /** Enables the set to store expiries, permanently. This copies every member. */
  makeTimed(): void {
    if (this.encoding === SET_TIMED) return
    const { element, owner, timed } = this
    const root = timed.hash.create(this.length(), true)
    for (let p = this.walk(0); p !== -1; p = this.walk(p))
      timed.add(element.bytes, element.off, element.len, 0)
    if (this.encoding === SET_TABLE) this.freeTable()
    this.store(root)
    timed.hash.makeTimed(owner)
    this.open(owner)
  }

  /** Converts an intset or a table to a listpack. */
  private toListpack(): void {
    const { owner, element } = this
    let bytes = LP_EMPTY
    let count = 0
    for (let p = this.walk(0); p !== -1; p = this.walk(p)) {
      bytes += lpEncodedSize(element.bytes, element.off, element.len)
      count++
    }
    const packed = Buffer.allocUnsafe(bytes)
    lpSetHeader(packed, 0, bytes, count)
    let at = LP_HEADER
    for (let p = this.walk(0); p !== -1; p = this.walk(p)) {
      at += lpEncode(packed, at, element.bytes, element.off, element.len)
    }
    packed[at] = LP_END
    if (this.encoding === SET_TABLE) this.freeTable()
    owner.resizeValue(bytes)
    owner.records.valueBytes.set(packed, owner.records.valueAt)
    owner.setEncoding(SET_LISTPACK)
    this.reload()
  }

  /** Converts a set of integers to an intset if it is not too large, for SINTERSTORE. */
  toIntset(): void {
    const length = this.length()
    if (this.encoding === SET_INTSET || length > this.intsetMax()) return
    const { element, integer } = this
    const words = new Int32Array(length * 2)
    let at = 0
    for (let p = this.walk(0); p !== -1; p = this.walk(p)) {
      integer.parse(element.bytes, element.off, element.len)
      words[at++] = integer.low
      words[at++] = integer.high
    }
    new BigInt64Array(words.buffer).sort()
    if (this.encoding === SET_TABLE) this.freeTable()
    intsetFill(this.owner, words)
    this.owner.setEncoding(SET_INTSET)
    this.reload()
  }

  /** Converts a table to a listpack if its members fit one, for SPOP when it leaves only a few. */
  toListpackIfSmall(): void {
    if (this.encoding !== SET_TABLE) return
    const { element, limits } = this
    if (this.length() > limits.setMaxListpackEntries) return
    let bytes = 0
    for (let p = this.walk(0); p !== -1; p = this.walk(p)) {
      bytes += element.len
      if (element.len > limits.setMaxListpackValue || bytes > LISTPACK_MAX) return
    }
    this.toListpack()
  }

  private freeTable(): void {
    const { root } = this.table
    this.arena.walks.finish(root)
    while (!this.dismantle(root, DISMANTLE_STEP));
  }

  /** Frees about `budget` members of a table without an owner; true when nothing is left. */
  dismantle(root: number, budget: number): boolean {
    return this.idleTable().dismantle(root, budget, 0)
  }

  /** Size in bytes of a table in the arena. */
  footprint(root: number): number {
    const table = this.idleTable()
    table.open(root)
    return table.bytes()
  }

  private idleTable(): MemberTable {
    this.idle ??= new MemberTable(this.arena, SET_KIND)
    return this.idle
  }
}
