/**
 * A large hash: a member table whose entries contain the value after the field, and, once a field has had an
 * expiry (VARIANT), a heap of the fields that have one. The record's value is the root; with VARIANT, four
 * more bytes: the slot in the database's index of such hashes.
 */
import { copyBytes } from '../../../shared/bytes/copy.ts'
import type { Random } from '../../../shared/ports/random.ts'
import type { Arena } from '../../memory/arena.ts'
import { byteIndex, segmentIndex } from '../../memory/reference.ts'
import { hasPassed } from '../has-passed.ts'
import type { Slice } from '../slice.ts'
import { cloneMembers } from '../table/clone-members.ts'
import { EXPIRING, lengthBytes, writeLength } from '../table/member-entry.ts'
import { HASH_KIND, MemberTable } from '../table/member-table.ts'
import { LARGE, readRoot, VARIANT, type ValueOwner, writeRoot } from '../value-owner.ts'
import { FieldHeap, HEAP_BYTES } from './field-heap.ts'

export class LargeHash {
  /** Expiry of the loaded entry, 0 for never. */
  expiry: number
  private readonly arena: Arena
  readonly table: MemberTable
  private readonly heap: FieldHeap
  private timed: boolean
  /** The entry that `find` found, 0 after a miss. */
  private found: number

  constructor(arena: Arena) {
    this.expiry = 0
    this.arena = arena
    this.table = new MemberTable(arena, HASH_KIND)
    this.heap = new FieldHeap(arena, this.table)
    this.timed = false
    this.found = 0
  }

  open(owner: ValueOwner): void {
    const { valueBytes, valueAt, meta } = owner.records
    this.table.open(readRoot(valueBytes, valueAt))
    this.timed = (meta & VARIANT) !== 0
    if (this.timed) this.heap.open()
    this.found = 0
  }

  /** Creates and opens an empty hash for about `expected` fields; returns its root. */
  create(expected: number, timed: boolean): number {
    const root = this.table.create(HEAP_BYTES, expected)
    this.timed = timed
    this.heap.open()
    this.found = 0
    return root
  }

  copy(from: ValueOwner, to: ValueOwner): void {
    const { arena, table, heap } = this
    cloneMembers(arena, from, to, true, HEAP_BYTES)
    this.open(to)
    if (!this.timed || heap.count === 0) return
    heap.unshare()
    for (let next = table.walk(0); table.walked !== 0; next = table.walk(next)) {
      const ref = table.walked
      if (isExpiring(arena.bytes[segmentIndex(ref)]!, ref)) heap.moved(ref)
    }
  }

  reserve(count: number): void {
    this.table.reserve(count)
  }

  length(): number {
    return this.table.count
  }

  // Reading
  // -------------------------------------------------------------------------------------------------

  /** Finds a field; its value is then in `value`. */
  find(buf: Uint8Array, off: number, len: number, value: Slice): boolean {
    const ref = this.table.find(buf, off, len)
    this.found = ref
    if (ref === 0) return false
    this.load(ref, value)
    return true
  }

  private load(ref: number, value: Slice): void {
    const { table } = this
    table.load(ref)
    value.bytes = table.keyBytes
    value.off = table.valueAt
    value.len = table.valueLength
    this.expiry = isExpiring(table.keyBytes, ref) ? this.heap.time(ref) : 0
  }

  /** Loads an entry into `field`, `value` and `expiry`. */
  visit(ref: number, field: Slice, value: Slice): void {
    this.load(ref, value)
    field.set(this.table.keyBytes, this.table.keyAt, this.table.keyLength)
  }

  /** Like `PackedHash.walk`. */
  walk(position: number, field: Slice, value: Slice): number {
    const next = this.table.walk(position)
    if (this.table.walked === 0) return -1
    this.visit(this.table.walked, field, value)
    return next
  }

  sample(random: Random): number {
    return this.table.sample(random)
  }

  scan(cursor: number, emit: (ref: number) => void): number {
    return this.table.scan(cursor, emit)
  }

  /** When the next field expires, 0 for never. */
  nextExpiry(): number {
    return this.timed && this.heap.count > 0 ? this.heap.time(this.heap.top()) : 0
  }

  /** Number of fields that have expired at `now`. */
  countDue(now: number): number {
    return this.timed ? this.heap.countDue(now) : 0
  }

  // Changing
  // ------------------------------------------------------------------------------------------------

  /** Adds the field that `find` just missed. For an expiry, the hash must be VARIANT. */
  insert(
    field: Uint8Array,
    fieldOff: number,
    fieldLen: number,
    value: Uint8Array,
    off: number,
    len: number,
    expiry = 0,
  ): void {
    const { table } = this
    this.found = table.insert(field, fieldOff, fieldLen, lengthBytes(len) + len, expiry === 0 ? 0 : EXPIRING)
    this.expiry = expiry
    writeValue(table.keyBytes, table.keyAt + table.keyLength, value, off, len)
    if (expiry !== 0) this.heap.add(this.found, expiry)
  }

  /** Changes the value of the found field, in place if its block has the right size. Keeps the expiry. */
  update(value: Uint8Array, off: number, len: number): void {
    const { table, arena, found } = this
    const { keyBytes, keyAt, keyLength } = table
    const size = table.entrySize(found)
    const rest = lengthBytes(len) + len
    const wanted = size - lengthBytes(table.valueLength) - table.valueLength + rest
    if (arena.goodSize(wanted) === arena.goodSize(size)) {
      table.touch(found)
      writeValue(keyBytes, keyAt + keyLength, value, off, len)
      return
    }
    const flag = keyBytes[byteIndex(found)]! & EXPIRING
    const ref = table.newEntry(keyBytes, keyAt, keyLength, rest, flag)
    writeValue(table.keyBytes, table.keyAt + keyLength, value, off, len)
    if (flag !== 0) this.heap.replace(found, ref)
    this.swap(ref)
  }

  /** Changes the expiry of the found field (0: none). The hash must be VARIANT. */
  setExpiry(time: number): void {
    const { table, heap, found } = this
    const was = this.expiry
    this.expiry = time
    if (was === time) return
    if (was !== 0 && time !== 0) {
      table.touch(found)
      heap.change(found, time)
      return
    }
    table.load(found)
    const { keyBytes, keyAt, keyLength, valueAt, valueLength } = table
    const rest = lengthBytes(valueLength) + valueLength
    const ref = table.newEntry(keyBytes, keyAt, keyLength, rest, time === 0 ? 0 : EXPIRING)
    writeValue(table.keyBytes, table.keyAt + keyLength, keyBytes, valueAt, valueLength)
    if (time === 0) heap.remove(found)
    else heap.add(ref, time)
    this.swap(ref)
  }

  /** Replaces the found entry by another block. */
  private swap(ref: number): void {
    this.table.replace(ref)
    this.table.freeEntry(this.found)
    this.table.load(ref)
    this.found = ref
  }

  /** Removes the found field. */
  remove(): void {
    const { found, table } = this
    if (this.timed && isExpiring(this.arena.bytes[segmentIndex(found)]!, found)) this.heap.remove(found)
    table.remove()
    this.found = 0
  }

  /** Removes up to `limit` expired fields; adds their names to `names`. */
  takeDue(now: number, limit: number, names: Uint8Array[]): void {
    const { table, heap } = this
    for (let i = 0; i < limit && this.timed && heap.count > 0; i++) {
      const ref = heap.top()
      if (!hasPassed(heap.time(ref), now)) return
      table.load(ref)
      names.push(Buffer.from(table.keyBytes.subarray(table.keyAt, table.keyAt + table.keyLength)))
      table.findRef(ref)
      heap.remove(ref)
      table.remove()
    }
  }

  /** Makes the hash VARIANT. */
  makeTimed(owner: ValueOwner): void {
    const { root } = this.table
    owner.resizeValue(8)
    writeRoot(owner.records.valueBytes, owner.records.valueAt, root)
    writeRoot(owner.records.valueBytes, owner.records.valueAt + 4, 0)
    owner.setEncoding(LARGE | VARIANT)
    this.timed = true
    this.heap.open()
  }

  // Of a root that no record holds
  // ----------------------------------------------------------------------------------------

  /** Frees about `budget` fields; true when nothing is left. */
  dismantle(root: number, budget: number): boolean {
    this.table.open(root)
    this.heap.open()
    this.heap.clear()
    return this.table.dismantle(root, budget, HEAP_BYTES)
  }

  footprint(root: number): number {
    this.table.open(root)
    return this.table.bytes()
  }
}

export function isExpiring(bytes: Uint8Array, ref: number): boolean {
  return bytes[byteIndex(ref)]! >= EXPIRING
}

function writeValue(target: Uint8Array, at: number, value: Uint8Array, off: number, len: number): void {
  const to = writeLength(target, at, len)
  copyBytes(value, off, target, to, len)
}
