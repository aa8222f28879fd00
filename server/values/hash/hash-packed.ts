/**
 * A small hash as one listpack, byte for byte like Redis's: fields and values in turn, in order of insertion.
 * Once a field has had an expiry (VARIANT, Redis's `listpackex`), each pair is followed by its time, ms since
 * 1970 or 0, and the triples are sorted by it, those without an expiry last: so the expired fields come
 * first. A VARIANT value begins with four more bytes, its slot in the database's index of such hashes.
 *
 * Positions are relative to the record's value, which may move whenever its length changes.
 */
import { copyBytes } from '../../../shared/bytes/copy.ts'
import { withView } from '../../../shared/bytes/view.ts'
import type { Random } from '../../../shared/ports/random.ts'
import type { Args } from '../../../shared/resp/args.ts'
import { hasPassed } from '../has-passed.ts'
import { NO_OWNER } from '../no-owner.ts'
import {
  INT64_TEXT_MAX,
  LP_EMPTY,
  LP_END,
  LP_HEADER,
  LP_OVERHEAD,
  lpCount,
  lpEncode,
  lpEncodeInteger,
  lpEntrySize,
  lpFind,
  lpInteger,
  lpNext,
  lpRead,
  lpSeek,
  lpSetHeader,
  lpSplice,
  lpTotal,
} from '../packed/listpack.ts'
import { Slice } from '../slice.ts'
import type { ValueOwner } from '../value-owner.ts'
import { VARIANT, writeRoot } from '../value-owner.ts'

/** Bytes before the listpack of a VARIANT value. */
const SLOT_BYTES = 4
/** Size of the time 0 as an entry, in bytes. */
const NO_TIME_BYTES = 2

export class PackedHash {
  /** Expiry of the pair that `find` or `load` found, 0 for never. */
  expiry: number
  private owner: ValueOwner
  /** Where the listpack begins in the value, and the number of entries per field. */
  private base: number
  private stride: number
  /** Position of the pair found; -1 after a miss. */
  private found: number
  /** The last field searched for, encoded, followed by what will be written after it. */
  private scratch: Uint8Array
  private fieldBytes: number
  /** Absolute position after the triples that `duePrefix` counted. */
  private dueEnd: number
  private readonly name: Slice

  constructor() {
    this.expiry = 0
    this.owner = NO_OWNER
    this.base = 0
    this.stride = 2
    this.found = -1
    this.scratch = withView(Buffer.alloc(512))
    this.fieldBytes = 0
    this.dueEnd = 0
    this.name = new Slice()
  }

  open(owner: ValueOwner): void {
    this.owner = owner
    const timed = (owner.records.meta & VARIANT) !== 0
    this.base = timed ? SLOT_BYTES : 0
    this.stride = timed ? 3 : 2
    this.found = -1
  }

  /** Size of the listpack in bytes. */
  bytes(): number {
    return this.owner.records.valueLength - this.base
  }

  length(): number {
    const { valueBytes, valueAt } = this.owner.records
    return lpCount(valueBytes, valueAt + this.base) / this.stride
  }

  // Reading
  // -------------------------------------------------------------------------------------------------

  /** Finds a field; its value is then in `value`. */
  find(buf: Uint8Array, off: number, len: number, value: Slice): boolean {
    const { valueBytes, valueAt, valueLength } = this.owner.records
    this.found = -1
    this.fieldBytes = 0
    // Only an integer's entry may be shorter than its text: any other text longer than the value is not in
    // it.
    if (len > INT64_TEXT_MAX && len > valueLength) return false
    this.reserve(len + LP_OVERHEAD)
    const size = lpEncode(this.scratch, 0, buf, off, len)
    this.fieldBytes = size
    const at = lpFind(valueBytes, valueAt + this.base, this.scratch, 0, size, this.stride - 1)
    if (at < 0) return false
    this.found = at - valueAt
    this.readValue(at + size, value)
    return true
  }

  private readValue(at: number, value: Slice): void {
    const bytes = this.owner.records.valueBytes
    lpRead(bytes, at, value)
    this.expiry = this.stride === 2 ? 0 : lpInteger(bytes, lpNext(bytes, at))
  }

  /**
   * Loads the pair at a position (0: the first) into `field`, `value` and `expiry`; returns the next
   * position, -1 when there was no pair.
   */
  walk(position: number, field: Slice, value: Slice): number {
    const { valueBytes, valueAt } = this.owner.records
    const at = valueAt + (position === 0 ? this.base + LP_HEADER : position)
    if (valueBytes[at] === LP_END) return -1
    this.found = at - valueAt
    lpRead(valueBytes, at, field)
    const second = lpNext(valueBytes, at)
    this.readValue(second, value)
    const third = lpNext(valueBytes, second)
    return (this.stride === 2 ? third : lpNext(valueBytes, third)) - valueAt
  }

  /** The position of a random pair; the hash must not be empty. */
  sample(random: Random): number {
    const { valueBytes, valueAt } = this.owner.records
    const index = this.stride * random.below(this.length())
    return lpSeek(valueBytes, valueAt + this.base, index) - valueAt
  }

  /** When the next field expires, 0 for never. */
  nextExpiry(): number {
    if (this.stride === 2) return 0
    const { valueBytes, valueAt } = this.owner.records
    const at = valueAt + this.base + LP_HEADER
    return valueBytes[at] === LP_END ? 0 : this.timeOf(at)
  }

  /** Number of fields that have expired at `now`. */
  countDue(now: number): number {
    return this.stride === 2 ? 0 : this.duePrefix(now, Infinity, null)
  }

  /** How many of the first `limit` fields have expired; adds their names to `names`. */
  private duePrefix(now: number, limit: number, names: Uint8Array[] | null): number {
    const bytes = this.owner.records.valueBytes
    let at = this.owner.records.valueAt + this.base + LP_HEADER
    let due = 0
    while (due < limit && bytes[at] !== LP_END) {
      const time = this.timeOf(at)
      if (time === 0 || !hasPassed(time, now)) break
      if (names !== null) {
        lpRead(bytes, at, this.name)
        names.push(Buffer.from(this.name.bytes.subarray(this.name.off, this.name.off + this.name.len)))
      }
      at = this.tripleEnd(at)
      due++
    }
    this.dueEnd = at
    return due
  }

  /** The expiry of the triple at absolute position `at`. */
  private timeOf(at: number): number {
    const bytes = this.owner.records.valueBytes
    return lpInteger(bytes, lpNext(bytes, lpNext(bytes, at)))
  }

  private tripleEnd(at: number): number {
    const bytes = this.owner.records.valueBytes
    return lpNext(bytes, lpNext(bytes, lpNext(bytes, at)))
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
    this.reserve(fieldLen + len + 3 * LP_OVERHEAD)
    if (this.fieldBytes === 0) this.fieldBytes = lpEncode(this.scratch, 0, field, fieldOff, fieldLen)
    let size = this.fieldBytes
    size += lpEncode(this.scratch, size, value, off, len)
    if (this.stride === 3) size += lpEncodeInteger(this.scratch, size, expiry)
    this.write(this.placeOf(expiry) - this.base, 0, 0, size, this.stride)
  }

  /** Changes the value of the found field; keeps its expiry. */
  update(value: Uint8Array, off: number, len: number): void {
    this.reserve(len + LP_OVERHEAD)
    const size = lpEncode(this.scratch, 0, value, off, len)
    const { valueBytes, valueAt } = this.owner.records
    const at = lpNext(valueBytes, valueAt + this.found)
    this.write(at - valueAt - this.base, lpEntrySize(valueBytes, at), 1, size, 1)
  }

  /** Changes the expiry of the found field (0: none), which may move it. The hash must be VARIANT. */
  setExpiry(time: number): void {
    const { valueBytes, valueAt } = this.owner.records
    const at = valueAt + this.found
    const third = lpNext(valueBytes, lpNext(valueBytes, at))
    const end = lpNext(valueBytes, third)
    this.reserve(third - at + LP_OVERHEAD)
    copyBytes(valueBytes, at, this.scratch, 0, third - at)
    const size = third - at + lpEncodeInteger(this.scratch, third - at, time)
    this.fieldBytes = 0
    lpSplice(this.owner, this.found - this.base, end - at, 3, 0, 0, this.base)
    const place = this.placeOf(time)
    this.write(place - this.base, 0, 0, size, 3)
    this.found = place
    this.expiry = time
  }

  /** The position for a triple with this time: before all later ones; without an expiry, at the end. */
  private placeOf(time: number): number {
    const { valueBytes, valueAt, valueLength } = this.owner.records
    if (time === 0) return valueLength - 1
    let at = valueAt + this.base + LP_HEADER
    while (valueBytes[at] !== LP_END) {
      const other = this.timeOf(at)
      if (other === 0 || other >= time) break
      at = this.tripleEnd(at)
    }
    return at - valueAt
  }

  /** Removes the found pair. */
  remove(): void {
    const { valueBytes, valueAt } = this.owner.records
    const at = valueAt + this.found
    let end = at
    for (let i = 0; i < this.stride; i++) end = lpNext(valueBytes, end)
    lpSplice(this.owner, this.found - this.base, end - at, this.stride, 0, 0, this.base)
    this.found = -1
  }

  /** Removes up to `limit` expired fields; adds their names to `names`. */
  takeDue(now: number, limit: number, names: Uint8Array[]): void {
    if (this.stride === 2) return
    const due = this.duePrefix(now, limit, names)
    const bytes = this.dueEnd - this.owner.records.valueAt - this.base - LP_HEADER
    if (due > 0) lpSplice(this.owner, LP_HEADER, bytes, 3 * due, 0, 0, this.base)
    this.found = -1
  }

  /** Makes the hash VARIANT: adds a time to every field. */
  makeTimed(): void {
    const { valueBytes, valueAt } = this.owner.records
    const count = this.length()
    const size = lpTotal(valueBytes, valueAt) + count * NO_TIME_BYTES
    this.reserve(SLOT_BYTES + size)
    const out = this.scratch
    writeRoot(out, 0, 0)
    let to = SLOT_BYTES + LP_HEADER
    for (let at = valueAt + LP_HEADER; valueBytes[at] !== LP_END;) {
      const end = lpNext(valueBytes, lpNext(valueBytes, at))
      copyBytes(valueBytes, at, out, to, end - at)
      to += end - at
      to += lpEncodeInteger(out, to, 0)
      at = end
    }
    out[to] = LP_END
    lpSetHeader(out, SLOT_BYTES, size, 3 * count)
    const { owner } = this
    owner.resizeValue(SLOT_BYTES + size)
    owner.records.valueBytes.set(out.subarray(0, SLOT_BYTES + size), owner.records.valueAt)
    owner.setEncoding(VARIANT)
    this.open(owner)
  }

  /**
   * Builds a listpack of the fields and values from argument i to `end`, which have `bytes` bytes in all.
   * Returns its size, or 0 when a field occurs twice. `takeGathered` stores it.
   */
  gather(args: Args, i: number, end: number, bytes: number): number {
    const { buf, off, len } = args
    this.reserve(LP_EMPTY + bytes + (end - i) * LP_OVERHEAD)
    const { scratch } = this
    let to = LP_HEADER
    for (let k = i; k < end; k += 2) {
      const size = lpEncode(scratch, to, buf, off[k]!, len[k]!)
      // The search ends at the field itself at the latest.
      if (lpFind(scratch, 0, scratch, to, size, 1) !== to) return 0
      to += size
      to += lpEncode(scratch, to, buf, off[k + 1]!, len[k + 1]!)
    }
    scratch[to++] = LP_END
    lpSetHeader(scratch, 0, to, end - i)
    return to
  }

  /** Stores the built listpack in the owner's record, whose value must have the right size, and opens it. */
  takeGathered(owner: ValueOwner): void {
    const { valueBytes, valueAt, valueLength } = owner.records
    copyBytes(this.scratch, 0, valueBytes, valueAt, valueLength)
    this.open(owner)
  }

  /** Replaces `removeBytes` bytes at `pos` by `size` bytes of scratch. */
  private write(pos: number, removeBytes: number, removeCount: number, size: number, count: number): void {
    const at = lpSplice(this.owner, pos, removeBytes, removeCount, size, count, this.base)
    copyBytes(this.scratch, 0, this.owner.records.valueBytes, at, size)
  }

  /** Makes scratch at least `size` bytes long; keeps its contents. */
  private reserve(size: number): void {
    if (size <= this.scratch.length) return
    const larger = withView(Buffer.alloc(size * 2))
    larger.set(this.scratch)
    this.scratch = larger
  }
}
