/**
 * The idempotent producers of the open stream (XADD IDMP), and the IDs that are remembered of each. A stream
 * has a ledger only after it has used them. A producer exists while it has an ID; its oldest is forgotten
 * when there are too many, or once the time in that ID is long enough ago.
 *
 *   ledger    the stream's root | - | 2 IDs ever added | 4 duplicates | 6 IDs now | 8 size in bytes (doubles)
 *             | 10 producers by name (a head)
 *   producer  length of the name | 1 the ledger | 2 slot in `StreamRegistry.due` | - | 4 its IDs by name
 *             | 8 by age (heads) | 12 the name
 *   ID        length of the idempotent ID | - | 2 rank by age (a double) | 4 the entry's ID | 8 idempotent ID
 */
import { copyBytes } from '../../../shared/bytes/copy.ts'
import { copyOf } from '../../../shared/bytes/text.ts'
import type { Arena } from '../../memory/arena.ts'
import { segmentIndex, wordIndex } from '../../memory/reference.ts'
import { Slice } from '../slice.ts'
import { NameIndex, Queue } from './indexes.ts'
import { StreamId } from './stream-id.ts'
import { PRODUCER_SLOT } from './stream-registry.ts'
import type { StreamRoot } from './stream-root.ts'

const L_ROOT = 0
const L_ADDED = 2
const L_DUPLICATES = 4
const L_TRACKED = 6
const L_BYTES = 8
export const L_PRODUCERS = 10
export const LEDGER_BYTES = 56

export const PRODUCER_LEDGER = 1
export const PRODUCER_BY_NAME = 4
export const PRODUCER_BY_AGE = 8
export const PRODUCER_NAME = 48

const ID_RANK = 2
const ID_ENTRY = 4
export const ID_NAME = 32

/** The latest time in a heap, ms since 1970. */
const TIME_MAX = 2 ** 52

/** A copy of a producer, with its IDs from the oldest on. */
export interface Producer {
  readonly name: Uint8Array
  readonly ids: readonly { readonly iid: Uint8Array; readonly id: StreamId }[]
}

export class Producers {
  /** The producers of the open ledger, and the IDs of the open producer. */
  readonly all: NameIndex
  readonly byName: NameIndex
  private readonly byAge: Queue
  private readonly stream: StreamRoot
  private readonly arena: Arena
  private readonly name: Slice
  private readonly id: StreamId

  constructor(stream: StreamRoot) {
    const { arena } = stream
    this.all = new NameIndex(arena, PRODUCER_NAME)
    this.byName = new NameIndex(arena, ID_NAME)
    this.byAge = new Queue(arena, ID_RANK)
    this.stream = stream
    this.arena = arena
    this.name = new Slice()
    this.id = new StreamId()
  }

  // The ledger
  // ---------------------------------------------------------------------------------------------------------

  /** Opens the stream's ledger; false when it has none. */
  open(): boolean {
    const { ledger } = this.stream
    if (ledger !== 0) this.all.open(this.wordsOf(ledger), wordIndex(ledger) + L_PRODUCERS)
    return ledger !== 0
  }

  /** Opens the stream's ledger, and creates it if necessary. */
  begin(): void {
    if (this.open()) return
    const { arena, stream } = this
    const ledger = arena.alloc(LEDGER_BYTES)
    this.wordsOf(ledger).fill(0, wordIndex(ledger), wordIndex(ledger) + (LEDGER_BYTES >>> 2))
    stream.registry.ledgers++
    this.attach(ledger)
    this.addBytes(arena.goodSize(LEDGER_BYTES))
  }

  /** Makes a ledger that of the open stream, and opens it. */
  attach(ledger: number): void {
    this.stream.ledger = ledger
    this.wordsOf(ledger)[wordIndex(ledger) + L_ROOT] = this.stream.root
    this.open()
  }

  /** Numbers of producers, of remembered IDs, of IDs ever added, and of duplicates ever recognised. */
  get count(): number {
    return this.open() ? this.all.size : 0
  }

  get tracked(): number {
    return this.number(L_TRACKED)
  }

  get added(): number {
    return this.number(L_ADDED)
  }

  get duplicates(): number {
    return this.number(L_DUPLICATES)
  }

  /** Size of the ledger and everything in it, in bytes. */
  get bytes(): number {
    return this.number(L_BYTES)
  }

  setCounts(added: number, duplicates: number): void {
    this.begin()
    this.setNumber(L_ADDED, added)
    this.setNumber(L_DUPLICATES, duplicates)
  }

  private number(at: number): number {
    const { ledger } = this.stream
    return ledger === 0 ? 0 : this.arena.doubles[segmentIndex(ledger)]![(wordIndex(ledger) + at) >>> 1]!
  }

  private setNumber(at: number, n: number): void {
    const { ledger } = this.stream
    this.arena.doubles[segmentIndex(ledger)]![(wordIndex(ledger) + at) >>> 1] = Math.min(
      n,
      Number.MAX_SAFE_INTEGER,
    )
  }

  // IDs
  // ---------------------------------------------------------------------------------------------------------

  /** Opens the producer with this name and returns it; 0 when there is none. */
  findProducer({ bytes, off, len }: Slice): number {
    const producer = this.open() ? this.all.get(bytes, off, len) : 0
    if (producer !== 0) this.openProducer(producer)
    return producer
  }

  private openProducer(producer: number): void {
    const words = this.wordsOf(producer)
    this.byName.open(words, wordIndex(producer) + PRODUCER_BY_NAME)
    this.byAge.open(words, wordIndex(producer) + PRODUCER_BY_AGE)
  }

  /** Copies the ID of the entry that is remembered under these names to `id`; false when there is none. */
  find(pid: Slice, iid: Slice, id: StreamId): boolean {
    const ref = this.findProducer(pid) === 0 ? 0 : this.byName.get(iid.bytes, iid.off, iid.len)
    if (ref !== 0) this.readId(ref, id)
    return ref !== 0
  }

  /** When the entry with this ID is to be forgotten, ms since 1970. */
  dueAt(id: StreamId): number {
    return Math.min(id.ms + this.stream.idmpDuration * 1000, TIME_MAX)
  }

  /** Remembers an entry's ID as the newest of its producer, in place of any other with the same names. */
  remember(pid: Slice, iid: Slice, id: StreamId): void {
    const { byName, byAge, stream } = this
    this.begin()
    let producer = this.findProducer(pid)
    if (producer === 0) producer = this.createProducer(pid, this.dueAt(id))
    else this.changing(producer)
    const old = byName.get(iid.bytes, iid.off, iid.len)
    if (old !== 0 || byAge.size >= stream.idmpMaxsize) {
      this.forget(old === 0 ? byAge.first() : old)
      byName.get(iid.bytes, iid.off, iid.len)
    }
    const ref = this.named(ID_NAME, iid)
    id.store(this.wordsOf(ref), wordIndex(ref) + ID_ENTRY)
    byName.insert(ref)
    byAge.push(ref)
    this.setNumber(L_TRACKED, this.tracked + 1)
    this.setNumber(L_ADDED, this.added + 1)
    this.addBytes(0)
  }

  /** Creates and opens a producer where `findProducer` has missed it. */
  private createProducer(pid: Slice, dueAt: number): number {
    const { stream } = this
    const producer = this.named(PRODUCER_NAME, pid)
    const words = this.wordsOf(producer)
    words[wordIndex(producer) + PRODUCER_LEDGER] = stream.ledger
    words[wordIndex(producer) + PRODUCER_SLOT] = -1
    this.all.insert(producer)
    stream.registry.due.update(producer, dueAt)
    this.openProducer(producer)
    return producer
  }

  /** Removes an ID of the open producer. */
  private forget(ref: number): void {
    const { byName, byAge } = this
    this.seek(byName, ref, ID_NAME)
    byName.remove()
    byAge.find(ref)
    byAge.remove()
    this.setNumber(L_TRACKED, this.tracked - 1)
    this.free(ref, ID_NAME)
  }

  /**
   * Forgets up to `budget` IDs whose time has come, of any streams in the arena; true when more may be due.
   * Opens other streams.
   */
  forgetDue(now: number, budget: number): boolean {
    const { due } = this.stream.registry
    let left = budget
    while (due.count > 0 && due.time(0) <= now) {
      if (left <= 0) return true
      left = this.forgetOf(due.ref(0), now, left) - 1
    }
    return false
  }

  /** The same for one producer; returns the rest of the budget. */
  private forgetOf(producer: number, now: number, budget: number): number {
    const { all, byAge, id, stream } = this
    const ledger = this.wordsOf(producer)[wordIndex(producer) + PRODUCER_LEDGER]!
    stream.openRoot(this.wordsOf(ledger)[wordIndex(ledger) + L_ROOT]!)
    this.open()
    this.openProducer(producer)
    this.changing(producer)
    let left = budget
    for (let ref = byAge.first(); ref !== 0; ref = byAge.first(), left--) {
      this.readId(ref, id)
      if (left === 0 || this.dueAt(id) > now) {
        stream.registry.due.update(producer, this.dueAt(id))
        return left
      }
      this.forget(ref)
    }
    stream.registry.due.remove(producer)
    this.seek(all, producer, PRODUCER_NAME)
    all.remove()
    this.free(producer, PRODUCER_NAME)
    return left
  }

  // Whole producers
  // ---------------------------------------------------------------------------------------------------------

  /** Copies a producer of any stream. */
  read(producer: number): Producer {
    this.openProducer(producer)
    const ids = Array.from(this.byAge.toArray(), ref => {
      const id = new StreamId()
      this.readId(ref, id)
      return { iid: this.copyName(ref, ID_NAME), id }
    })
    return { name: this.copyName(producer, PRODUCER_NAME), ids }
  }

  /** Copies the ledger of the stream that `from` has open to the open stream, which has none. */
  copy(from: Producers): void {
    if (!from.open()) return
    const pid = new Slice()
    const iid = new Slice()
    for (let ref = from.all.first(); ref !== 0; ref = from.all.next()) {
      const producer = from.read(ref)
      pid.set(producer.name, 0, producer.name.length)
      for (const remembered of producer.ids) {
        iid.set(remembered.iid, 0, remembered.iid.length)
        this.remember(pid, iid, remembered.id)
      }
    }
    this.setCounts(from.added, from.duplicates)
  }

  /** Frees up to `budget` parts of the ledger; returns the rest of the budget, negative if any are left. */
  dismantle(budget: number): number {
    const { all, byAge, stream } = this
    if (!this.open()) return budget
    let left = budget
    for (let producer = all.last(); producer !== 0; producer = all.last()) {
      this.changing(producer)
      stream.registry.due.remove(producer)
      this.openProducer(producer)
      left -= this.byName.clear()
      for (let ref = byAge.takeLast(); ref !== 0; ref = byAge.takeLast()) {
        this.free(ref, ID_NAME)
        if (--left < 0) return left
      }
      all.remove()
      this.free(producer, PRODUCER_NAME)
    }
    this.arena.free(stream.ledger, LEDGER_BYTES)
    stream.ledger = 0
    stream.registry.ledgers--
    return Math.max(left, 0)
  }

  // Blocks
  // ---------------------------------------------------------------------------------------------------------

  /** Must be called before a producer's IDs change, or it is removed. */
  private changing(producer: number): void {
    const { walks } = this.arena
    if (walks.size !== 0) walks.changing(this.stream.ledger, producer)
  }

  private readId(ref: number, id: StreamId): void {
    id.load(this.wordsOf(ref), wordIndex(ref) + ID_ENTRY)
  }

  /** The name of a block that has `head` bytes before it; valid until the next call. */
  private nameOf(ref: number, head: number): Slice {
    const w = wordIndex(ref)
    this.name.set(this.arena.bytes[segmentIndex(ref)]!, (w << 2) + head, this.wordsOf(ref)[w]!)
    return this.name
  }

  copyName(ref: number, head: number): Uint8Array {
    const { bytes, off, len } = this.nameOf(ref, head)
    return copyOf(bytes, off, len)
  }

  /** Moves to a block in a set by name. */
  seek(index: NameIndex, ref: number, head: number): void {
    const { bytes, off, len } = this.nameOf(ref, head)
    index.get(bytes, off, len)
  }

  private named(head: number, { bytes, off, len }: Slice): number {
    const { arena } = this
    const ref = arena.alloc(head + len)
    const w = wordIndex(ref)
    const words = this.wordsOf(ref)
    words[w] = len
    for (let i = 1; i < head >>> 2; i++) words[w + i] = 0
    copyBytes(bytes, off, arena.bytes[segmentIndex(ref)]!, (w << 2) + head, len)
    this.addBytes(arena.goodSize(head + len))
    return ref
  }

  private free(ref: number, head: number): void {
    const bytes = head + this.wordsOf(ref)[wordIndex(ref)]!
    this.arena.free(ref, bytes)
    this.addBytes(-this.arena.goodSize(bytes))
  }

  /** Adds to the size of the ledger and so of the stream, including the growth of the sets of references. */
  private addBytes(bytes: number): void {
    const { all, byName, byAge } = this
    const grown = bytes + all.grown + byName.grown + byAge.grown
    all.grown = byName.grown = byAge.grown = 0
    this.setNumber(L_BYTES, this.bytes + grown)
    this.stream.addBytes(grown)
  }

  private wordsOf(ref: number): Int32Array {
    return this.arena.words[segmentIndex(ref)]!
  }
}
