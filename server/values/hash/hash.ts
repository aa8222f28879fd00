/**
 * Hashes: one object serves all, and `open` points it at the value of the loaded record. A small hash is a
 * listpack (`hash-packed.ts`), a larger one a table (`hash-large.ts`), and never changes back. The conversion
 * happens exactly as in Redis: depending on what is about to be written before the first write (`prepare`),
 * on each value written, and on the number of fields after each write.
 *
 * A field may have an expiry, ms since 1970. Callers that know the time decide what it means; here an expired
 * field is a field like any other.
 */

import type { Random } from '../../../shared/ports/random.ts'
import type { Args } from '../../../shared/resp/args.ts'
import type { Arena } from '../../memory/arena.ts'
import type { Limits } from '../limits.ts'
import { NO_OWNER } from '../no-owner.ts'
import { lpInit } from '../packed/listpack.ts'
import { EDGE_MIN, isEdge } from '../packed/listpack-entry.ts'
import { Slice } from '../slice.ts'
import { LARGE, VARIANT, type ValueOwner, writeRoot } from '../value-owner.ts'
import { LargeHash } from './hash-large.ts'
import { PackedHash } from './hash-packed.ts'

/** The largest size of a listpack in bytes (Redis's LISTPACK_MAX_SAFETY_LIMIT). */
const PACKED_MAX = 1 << 30

export class Hashes {
  readonly arena: Arena
  readonly limits: Limits
  /** The field that `walk` or `visit` loaded; `value` and `expiry` are also set by `find`. */
  readonly element: Slice
  readonly value: Slice
  /** Ms since 1970, 0 for never. */
  expiry: number
  isLarge: boolean
  private owner: ValueOwner
  private readonly packed: PackedHash
  private readonly large: LargeHash

  constructor(arena: Arena, limits: Limits) {
    this.arena = arena
    this.limits = limits
    this.element = new Slice()
    this.value = new Slice()
    this.expiry = 0
    this.isLarge = false
    this.owner = NO_OWNER
    this.packed = new PackedHash()
    this.large = new LargeHash(arena)
  }

  /** Opens the value of the owner's record. */
  open(owner: ValueOwner): void {
    this.owner = owner
    this.isLarge = (owner.records.meta & LARGE) !== 0
    if (this.isLarge) this.large.open(owner)
    else this.packed.open(owner)
  }

  /** Opens an empty hash that is not stored, because the one that was open no longer exists. */
  openNone(): void {
    this.open(NO_OWNER)
  }

  /** Whether the open hash is not stored in any record. */
  get isNone(): boolean {
    return this.owner === NO_OWNER
  }

  /** Turns the record's value, of LP_EMPTY bytes, into an empty hash and opens it. */
  init(owner: ValueOwner): void {
    lpInit(owner.records.valueBytes, owner.records.valueAt)
    this.open(owner)
  }

  /** Makes the value of a new record a copy of a large hash, and opens it. */
  copyLarge(from: ValueOwner, to: ValueOwner): void {
    this.large.copy(from, to)
    this.open(to)
  }

  /** Prepares a large hash that is certain to reach `count` fields. */
  reserve(count: number): void {
    if (this.isLarge) this.large.reserve(count)
  }

  /** Number of fields, including expired ones. */
  length(): number {
    return this.isLarge ? this.large.length() : this.packed.length()
  }

  // Reading
  // -------------------------------------------------------------------------------------------------

  /** Finds a field, and sets `value` and `expiry`. */
  find(buf: Uint8Array, off: number, len: number): boolean {
    if (this.isLarge) {
      if (!this.large.find(buf, off, len, this.value)) return false
      this.expiry = this.large.expiry
      return true
    }
    if (!this.packed.find(buf, off, len, this.value)) return false
    this.expiry = this.packed.expiry
    return true
  }

  /**
   * Loads the field at a position, 0 for the first, into `element`, `value` and `expiry`. Returns the next
   * position, -1 when there was no field. Valid while the hash does not change.
   */
  walk(position: number): number {
    if (this.isLarge) {
      const next = this.large.walk(position, this.element, this.value)
      this.expiry = this.large.expiry
      return next
    }
    const next = this.packed.walk(position, this.element, this.value)
    this.expiry = this.packed.expiry
    return next
  }

  /** Loads the field with a reference that `sample` or `scan` of a large hash returned. */
  visit(ref: number): void {
    this.large.visit(ref, this.element, this.value)
    this.expiry = this.large.expiry
  }

  /** Loads a random field; returns its reference if the hash is large. */
  sample(random: Random): number {
    if (!this.isLarge) return this.walk(this.packed.sample(random))
    const ref = this.large.sample(random)
    this.visit(ref)
    return ref
  }

  /** One step of HSCAN over a large hash: see `MemberTable.scan`. */
  scan(cursor: number, emit: (ref: number) => void): number {
    return this.large.scan(cursor, emit)
  }

  /** When the next field expires, 0 for never. */
  nextExpiry(): number {
    return this.isLarge ? this.large.nextExpiry() : this.packed.nextExpiry()
  }

  /** Number of fields that have expired at `now`. */
  countDue(now: number): number {
    return this.isLarge ? this.large.countDue(now) : this.packed.countDue(now)
  }

  // Changing
  // ------------------------------------------------------------------------------------------------

  /**
   * Prepares for what a command is about to write: the number of fields, the longest field or value, and the
   * total size in bytes. Changes the encoding at once if that is too much for a listpack.
   */
  prepare(fields: number, longest: number, bytes: number): void {
    if (this.isLarge) return
    const { hashMaxListpackEntries, hashMaxListpackValue } = this.limits
    if (fields > hashMaxListpackEntries) this.convert(fields)
    else if (longest > hashMaxListpackValue || this.packed.bytes() + bytes > PACKED_MAX) this.convert(0)
  }

  /**
   * Builds a new small hash of the fields and values from argument i to `end`; `longest` and `bytes` are the
   * sizes of the longest and of all together. Returns the size of its value, which `takeGathered` then fills,
   * or 0 when the hash must be built field by field (it is too large, or a field occurs twice).
   */
  gather(args: Args, i: number, end: number, longest: number, bytes: number): number {
    const { hashMaxListpackEntries, hashMaxListpackValue } = this.limits
    const pairs = (end - i) >>> 1
    if (longest > hashMaxListpackValue || longest >= EDGE_MIN || pairs > hashMaxListpackEntries) return 0
    return this.packed.gather(args, i, end, bytes)
  }

  /** Stores the built hash in the record and opens it. */
  takeGathered(owner: ValueOwner): void {
    this.owner = owner
    this.isLarge = false
    this.packed.takeGathered(owner)
  }

  /**
   * Sets a field, and removes its expiry unless `keepExpiry`. True when the field is new. The bytes must not
   * be part of the hash itself.
   */
  set(
    field: Uint8Array,
    fieldOff: number,
    fieldLen: number,
    value: Uint8Array,
    off: number,
    len: number,
    keepExpiry: boolean,
  ): boolean {
    if (!this.isLarge && !this.mayPack(fieldLen, len)) this.convert(0)
    if (!this.isLarge) return this.setPacked(field, fieldOff, fieldLen, value, off, len, keepExpiry)
    const { large } = this
    if (!large.find(field, fieldOff, fieldLen, this.value)) {
      large.insert(field, fieldOff, fieldLen, value, off, len)
      return true
    }
    if (!keepExpiry && large.expiry !== 0) large.setExpiry(0)
    large.update(value, off, len)
    return false
  }

  /** A listpack is saved as it is, and no form of an edge suits every peer (`packed/edges.ts`). */
  private mayPack(fieldLen: number, len: number): boolean {
    return Math.max(fieldLen, len) <= this.limits.hashMaxListpackValue && !isEdge(fieldLen) && !isEdge(len)
  }

  private setPacked(
    field: Uint8Array,
    fieldOff: number,
    fieldLen: number,
    value: Uint8Array,
    off: number,
    len: number,
    keepExpiry: boolean,
  ): boolean {
    const { packed } = this
    const found = packed.find(field, fieldOff, fieldLen, this.value)
    if (found) {
      packed.update(value, off, len)
      if (!keepExpiry && packed.expiry !== 0) packed.setExpiry(0)
    } else packed.insert(field, fieldOff, fieldLen, value, off, len)
    if (packed.length() > this.limits.hashMaxListpackEntries) this.convert(0)
    return !found
  }

  /**
   * Adds a field with its expiry (0: none), while a hash is being built. False when the field already exists.
   */
  add(
    field: Uint8Array,
    fieldOff: number,
    fieldLen: number,
    value: Uint8Array,
    off: number,
    len: number,
    expiry: number,
  ): boolean {
    if (expiry !== 0) this.makeTimed()
    if (this.find(field, fieldOff, fieldLen)) return false
    if (
      !this.isLarge &&
      (!this.mayPack(fieldLen, len) || this.length() >= this.limits.hashMaxListpackEntries)
    ) {
      this.convert(0)
      this.find(field, fieldOff, fieldLen)
    }
    if (this.isLarge) this.large.insert(field, fieldOff, fieldLen, value, off, len, expiry)
    else this.packed.insert(field, fieldOff, fieldLen, value, off, len, expiry)
    return true
  }

  /** Removes the found field. */
  remove(): void {
    if (this.isLarge) this.large.remove()
    else this.packed.remove()
  }

  /** Sets the expiry of the found field, or removes it (0). Call `makeTimed` before `find`. */
  setExpiry(expiry: number): void {
    this.expiry = expiry
    if (this.isLarge) this.large.setExpiry(expiry)
    else this.packed.setExpiry(expiry)
  }

  /** Whether the hash can store expiries. */
  get timed(): boolean {
    return (this.owner.records.meta & VARIANT) !== 0
  }

  /** Enables the hash to store expiries, permanently. */
  makeTimed(): void {
    if (this.timed) return
    if (this.isLarge) this.large.makeTimed(this.owner)
    else this.packed.makeTimed()
  }

  /** Removes up to `limit` fields that have expired at `now`; adds their names to `names`. */
  takeDue(now: number, limit: number, names: Uint8Array[]): void {
    if (this.isLarge) this.large.takeDue(now, limit, names)
    else this.packed.takeDue(now, limit, names)
  }

  /** Converts the hash to a table with room for `expected` fields, if that is more than it has. */
  private convert(expected: number): void {
    const { owner, packed, large, element, value, timed } = this
    const root = large.create(Math.max(expected, packed.length()), timed)
    let next = packed.walk(0, element, value)
    for (; next >= 0; next = packed.walk(next, element, value)) {
      if (large.find(element.bytes, element.off, element.len, value)) continue
      large.insert(element.bytes, element.off, element.len, value.bytes, value.off, value.len, packed.expiry)
    }
    // Removes the hash from the index of hashes with expiring fields and adds it again, because the position
    // of its slot changes.
    owner.setEncoding(0)
    owner.resizeValue(timed ? 8 : 4)
    writeRoot(owner.records.valueBytes, owner.records.valueAt, root)
    if (timed) writeRoot(owner.records.valueBytes, owner.records.valueAt + 4, 0)
    owner.setEncoding(timed ? LARGE | VARIANT : LARGE)
    this.open(owner)
  }

  // Of roots and records that no command works on
  // ----------------------------------------------------------------------------

  /**
   * Frees about `budget` fields of a large hash that no record contains any more; true when nothing is left.
   */
  dismantle(root: number, budget: number): boolean {
    return this.large.dismantle(root, budget)
  }

  /** Size in bytes of a large hash in the arena. */
  footprint(root: number): number {
    return this.large.footprint(root)
  }
}
