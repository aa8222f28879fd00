/**
 * The table of a cluster node: each slot has buckets of its own, so its keys are counted, listed and moved
 * without a look at any other key.
 *
 * An object per slot would cost some 800 bytes, which is 13 per key at a million keys, and several cache
 * misses per request. So this is a flyweight: a slot is a segment and its size in two arrays, and `open`
 * loads them into the fields of `Table`, whose code then runs unchanged. Only a slot that outgrows one
 * segment (2,688 keys) has a directory, and an empty slot has no memory. `count`, the found record and the
 * state of a snapshot belong to the table as a whole.
 *
 * Cursors and positions are slot * 2^32 + those of `Table`, packed into 32 bits: a prefix of the hash never
 * reaches its low byte, which is free for the bucket.
 */
import { assert } from '../../../shared/bytes/assert.ts'
import { keySlot, SLOT_COUNT, slotOfDatabase } from '../../../shared/bytes/key-slot.ts'
import type { Arena } from '../../memory/arena.ts'
import { BUCKET_BYTES, BUCKET_ENTRIES, homeBucket, MAX_BITS } from '../../memory/buckets.ts'
import { segmentIndex, wordIndex } from '../../memory/reference.ts'
import { Records } from '../records.ts'
import type { TableMap } from '../snapshot/bucket-reader.ts'
import { Directory } from './directory.ts'
import { OneSlotTable } from './one-slot-table.ts'
import { SlotCounts } from './slot-counts.ts'
import { Table } from './table.ts'
import { MIN_BITS } from './table-lookup.ts'
import { countFill, eachRecord, eraseClaim, recordsIn, sampleRecord } from './table-segments.ts'

const TWO32 = 4294967296
/** In place of the `bits` of a slot that has a directory. */
const SPLIT = 0xff
/** `dismantle` frees slots until it has freed this many keys. */
const DISMANTLE_KEYS = 2048

/** What the table of a database depends on. */
interface Surroundings {
  readonly bySlot: boolean
  isSlotHidden(slot: number): boolean
}

export function createTable(arena: Arena, state: Surroundings, db: number): Table {
  if (!state.bySlot) return new Table(arena)
  return db === 0
    ? new SlotTable(arena)
    : new OneSlotTable(arena, () => state.isSlotHidden(slotOfDatabase(db)))
}

/** The number of a database's keys that have an expiry and are not hidden. */
export function shownExpiring({ table, expires }: { table: Table; expires: { count: number } }): number {
  if (table.shown === 0) return 0
  let count = expires.count
  if (table instanceof SlotTable) for (const slot of table.hidden) count -= table.expiring[slot]!
  return count
}

export class SlotTable extends Table {
  readonly counts: SlotCounts
  /** For each slot, how many of its keys have an expiry. */
  readonly expiring: Int32Array
  /**
   * The slot in which `find` looks first, or -1: routing has computed it for the request. It is only a guess.
   * A key that is found there needs no CRC; for any other the slot is computed.
   */
  expected: number
  /** For each slot its only segment, 0 without keys; and that segment's `bits`, or `SPLIT`. */
  private readonly heads: Int32Array
  private readonly headBits: Uint8Array
  private readonly directories: (Directory | undefined)[]
  /** The directory of the open slot, if that has none of its own. */
  private single: Directory
  private opened: number
  /** The slot of the found record. */
  private foundSlot: number
  /** The slot and the hash of the key that `find` has looked for last. */
  private soughtSlot: number
  private soughtHash: number
  private readonly records: Records
  /** The hidden slots, the number of their keys, and `counts` without them (the same object if none is). */
  readonly hidden: Set<number>
  private hiddenKeys: number
  private shownCounts: SlotCounts
  /** 1 for each slot that the running snapshot walks; null for all. */
  private walked: Uint8Array | null

  constructor(arena: Arena) {
    super(arena)
    this.counts = new SlotCounts()
    this.expiring = new Int32Array(SLOT_COUNT)
    this.expected = -1
    this.heads = new Int32Array(SLOT_COUNT)
    this.headBits = new Uint8Array(SLOT_COUNT).fill(MIN_BITS)
    this.directories = new Array(SLOT_COUNT)
    this.single = this.directory
    this.opened = 0
    this.foundSlot = 0
    this.soughtSlot = -1
    this.soughtHash = 0
    this.records = new Records(arena)
    this.hidden = new Set()
    this.hiddenKeys = 0
    this.shownCounts = this.counts
    this.walked = null
  }

  /** Makes the fields of `Table` describe a slot. */
  private open(slot: number): void {
    let bits = this.headBits[slot]!
    if (bits === SPLIT) {
      bits = MAX_BITS
      this.directory = this.directories[slot]!
    } else {
      if (this.directory !== this.single) this.directory = this.single
      this.single.segments[0] = this.heads[slot]!
    }
    this.opened = slot
    this.bits = bits
    this.mask = (1 << bits) - 1
  }

  /** `open`, before a change; `store` must follow. */
  private openToChange(slot: number): void {
    this.open(slot)
    this.single.counts[0] = this.counts.of(slot)
  }

  /** Keeps what `Table` has made of the open slot, which has `change` more keys now. */
  private store(change: number): void {
    const { directory, opened } = this
    this.counts.add(opened, change)
    if (this.shownCounts !== this.counts) {
      if (this.hidden.has(opened)) this.hiddenKeys += change
      else this.shownCounts.add(opened, change)
    }
    if (directory.depth === 0) {
      if (directory !== this.single) this.directories[opened] = undefined
      this.heads[opened] = directory.segments[0]!
      this.headBits[opened] = this.bits
    } else if (directory === this.single) {
      this.directories[opened] = directory
      this.headBits[opened] = SPLIT
      this.single = new Directory()
    }
  }

  /** Frees the segments of the open slot, whose records are gone. */
  private release(): void {
    const { opened } = this
    this.forget()
    for (const segment of this.directory.distinct()) {
      this.arena.retire(segment, BUCKET_BYTES << this.bits)
      this.bytes -= BUCKET_BYTES << this.bits
    }
    this.directories[opened] = undefined
    this.heads[opened] = 0
    this.headBits[opened] = MIN_BITS
  }

  override homeOf(hash: number, buf: Uint8Array, off: number, len: number): number {
    const slot = keySlot(buf, off, len)
    const head = this.heads[slot]!
    const bits = this.headBits[slot]!
    if (bits !== SPLIT) return head === 0 ? 0 : homeBucket(head, bits, hash)
    this.open(slot)
    return super.homeOf(hash, buf, off, len)
  }

  override find(hash: number, buf: Uint8Array, off: number, len: number): number {
    let slot = this.expected < 0 ? keySlot(buf, off, len) : this.expected
    this.open(slot)
    const ref = super.find(hash, buf, off, len)
    if (ref !== 0) this.foundSlot = slot
    else if (this.expected >= 0) {
      slot = keySlot(buf, off, len)
      if (slot !== this.expected) {
        this.expected = -1
        return this.find(hash, buf, off, len)
      }
    }
    this.soughtSlot = slot
    this.soughtHash = hash
    return ref
  }

  override peek(key: Uint8Array, off = 0, len: number = key.length): number {
    const { foundSlot, soughtSlot, soughtHash } = this
    const ref = super.peek(key, off, len)
    this.foundSlot = foundSlot
    this.soughtSlot = soughtSlot
    this.soughtHash = soughtHash
    return ref
  }

  override insert(hash: number, ref: number): void {
    const slot = hash === this.soughtHash && this.soughtSlot >= 0 ? this.soughtSlot : this.slotOf(ref)
    this.openToChange(slot)
    super.insert(hash, ref)
    this.store(1)
    this.foundSlot = slot
  }

  /** The slot of a record's key. */
  private slotOf(ref: number): number {
    const { records } = this
    records.load(ref)
    return keySlot(records.bytes, records.keyAt, records.keyLength)
  }

  /** How the keys will be spread over the slots is not known. */
  override reserve(): void {}

  override removeFound(hash: number): void {
    this.openToChange(this.foundSlot)
    const segment = super.segmentOf(hash)
    const word = this.foundBucket - wordIndex(segment)
    const inSegment = word >= 0 && word < this.segmentWords
    assert(inSegment && this.foundWords === this.arena.words[segmentIndex(segment)], 'found in its slot')
    super.removeFound(hash)
    this.store(-1)
    if (this.counts.of(this.opened) === 0) this.release()
  }

  /**
   * Hides the keys of a slot that is being imported, or emptied after an export, from SCAN, KEYS, DBSIZE,
   * INFO, sampling and active expiry. Look-ups and snapshots see them.
   */
  setHidden(slot: number, hides: boolean): void {
    const { hidden, counts } = this
    if (hidden.has(slot) === hides) return
    if (hidden.size === 0) this.shownCounts = counts.copy()
    const change = hides ? counts.of(slot) : -counts.of(slot)
    this.hiddenKeys += change
    this.shownCounts.add(slot, -change)
    if (hides) hidden.add(slot)
    else hidden.delete(slot)
    if (hidden.size === 0) this.shownCounts = counts
  }

  override isHidden(ref: number): boolean {
    return this.hiddenKeys > 0 && this.hidden.has(this.slotOf(ref))
  }

  override countExpiring(change: 1 | -1): void {
    this.expiring[this.foundSlot]! += change
  }

  override get shown(): number {
    return this.count - this.hiddenKeys
  }

  // Walks
  // ---------------------------------------------------------------------------------------------------------

  /** Up to `most` records of a slot. */
  recordsOf(slot: number, most: number): number[] {
    this.open(slot)
    return recordsIn(this.arena, this.directory, this.bits, most)
  }

  /** Opens the slot of a cursor or position, and returns the rest of it. */
  private openAt(cursor: number): number {
    this.open(Math.floor(cursor / TWO32) % SLOT_COUNT)
    return cursor % TWO32
  }

  /** The cursor of `rest` in a slot. If that is 0, the slot is done: the start of the next one, or 0. */
  private cursorAt(slot: number, rest: number): number {
    return rest === 0 ? (this.counts.next(slot + 1) % SLOT_COUNT) * TWO32 : slot * TWO32 + rest
  }

  override scan(cursor: number, emit: (ref: number) => void): number {
    return this.scanSlots(this.shownCounts, cursor, emit)
  }

  /** `scan`, with the hidden slots. */
  scanAll(cursor: number, emit: (ref: number) => void): number {
    return this.scanSlots(this.counts, cursor, emit)
  }

  private scanSlots(counts: SlotCounts, cursor: number, emit: (ref: number) => void): number {
    const rest = this.openAt(cursor)
    const slot = this.opened
    if (counts.of(slot) === 0) return (counts.next(slot) % SLOT_COUNT) * TWO32
    const low = rest % 256
    const next = super.scan(low * TWO32 + (rest - low), emit)
    return this.cursorAt(slot, (next % TWO32) + Math.floor(next / TWO32))
  }

  /** Calls `visit` for every segment, with the log2 of its number of buckets. */
  private eachSegment(visit: (segment: number, bits: number) => void): void {
    const { heads, headBits, directories } = this
    for (let slot = 0; slot < SLOT_COUNT; slot++) {
      const bits = headBits[slot]!
      if (bits === SPLIT) for (const segment of directories[slot]!.distinct()) visit(segment, MAX_BITS)
      else if (heads[slot] !== 0) visit(heads[slot]!, bits)
    }
  }

  override fill(): Int32Array {
    const counts = new Int32Array(BUCKET_ENTRIES + 1)
    this.eachSegment((segment, bits) => countFill(this.arena, segment, bits, counts))
    return counts
  }

  override each(visit: (ref: number) => void): void {
    this.eachSegment((segment, bits) => eachRecord(this.arena, segment, bits, visit))
  }

  /** Draws a slot by its number of keys, then a record in it. */
  override sample(a: number, b: number): number {
    if (this.shown === 0) return 0
    this.open(this.shownCounts.slotOfRank(Math.floor((a / TWO32) * this.shown)))
    return sampleRecord(this.arena, this.directory, this.bits, Math.imul(a, 0x9e3779b1) >>> 0, b)
  }

  // Snapshots
  // ---------------------------------------------------------------------------------------------------------

  /** Limits the snapshot that has just begun to the slots for which `walked` has a 1. */
  narrowSnapshot(walked: Uint8Array): void {
    const { visitor } = this
    // An empty table is no part of a snapshot.
    if (visitor === null) return
    this.walked = walked
    this.visitor = {
      visit: ref => {
        if (walked[this.slotOf(ref)] === 1) visitor.visit(ref)
      },
      changing: ref => visitor.changing(ref),
      awaits: ref => visitor.awaits(ref),
    }
  }

  override endSnapshot(): void {
    this.walked = null
    this.visitor = null
    this.eachSegment((segment, bits) => eraseClaim(this.arena, segment, this.version & ((1 << bits) - 1)))
  }

  /** One map for each size of segments. */
  override maps(db: number): TableMap[] {
    const { version } = this
    const bySize = Array.from({ length: MAX_BITS + 1 }, (): number[] => [])
    this.eachSegment((segment, bits) => bySize[bits]!.push(segment))
    return bySize.map((segments, bits) => ({
      db,
      version,
      buckets: 1 << bits,
      segments: new Int32Array(segments),
    }))
  }

  override visitNext(cursor: number): number {
    const rest = this.openAt(cursor)
    const slot = this.opened
    if (this.walked?.[slot] === 0) return Math.max(0, this.walked.indexOf(1, slot)) * TWO32
    if (this.counts.of(slot) === 0) return this.cursorAt(slot, 0)
    const low = rest % 256
    const next = super.visitNext((rest - low) * 256 + low)
    return this.cursorAt(slot, Math.floor(next / 256) + (next % 256))
  }

  // Compaction
  // ---------------------------------------------------------------------------------------------------------

  /** `segmentWords` is that of this segment afterwards. */
  override segmentOf(position: number): number {
    return super.segmentOf(this.openAt(position))
  }

  override segmentEnd(position: number): number {
    const end = super.segmentEnd(this.openAt(position))
    return this.cursorAt(this.opened, end)
  }

  override compact(position: number): void {
    this.openAt(position)
    if (this.counts.of(this.opened) === 0) return
    super.compact(position)
    this.store(0)
  }

  override dismantle(free: (ref: number) => void): boolean {
    if (this.count === 0) return true
    const until = Math.max(0, this.count - DISMANTLE_KEYS)
    for (let slot = this.counts.next(0); this.count > until; slot = this.counts.next(slot)) {
      const before = this.count
      this.openToChange(slot)
      super.dismantle(free)
      this.store(this.count - before)
      if (this.counts.of(slot) === 0) this.release()
    }
    return false
  }
}
