/**
 * The root block of a stream, with everything except its entries; one object serves all streams, one after
 * the other. A stream is always in the arena and has no packed form: it may be empty and still have a last
 * ID, and groups.
 *
 *   0 last ID | 4 first ID | 8 highest deleted ID | 12 number of entries (a double) | 14 entries ever added
 *   (64 bits, low word first) | 16 nodes | 20 groups (heads of sets of references) | 24 total size in bytes
 *   (a double) | 26 IDMP-DURATION (17 bits), IDMP-MAXSIZE (14 bits), whether XNACK was used
 *   | 27 the ledger of idempotent producers (`producers.ts`), or 0
 */
import type { Arena } from '../../memory/arena.ts'
import { segmentIndex, wordIndex } from '../../memory/reference.ts'
import type { Limits } from '../limits.ts'
import { LARGE, readRoot, type ValueOwner, writeRoot } from '../value-owner.ts'
import { IdIndex, NameIndex } from './indexes.ts'
import type { StreamId } from './stream-id.ts'
import { type StreamRegistry, streamRegistry } from './stream-registry.ts'

const LAST = 0
const FIRST = 4
const MAX_DELETED = 8
const LENGTH = 12
const ADDED = 14
export const NODES = 16
export const GROUPS = 20
const BYTES = 24
const SETTINGS = 26
const LEDGER = 27
export const ROOT_BYTES = 112

const DURATION_BITS = 17
const DURATION_MASK = (1 << DURATION_BITS) - 1
const USED_NACK = 1 << 31

/** Position of a group's name in its block. */
export const GROUP_NAME = 112

const NO_WORDS = new Int32Array(ROOT_BYTES >>> 2)

export class StreamRoot {
  readonly arena: Arena
  readonly limits: Limits
  readonly registry: StreamRegistry
  root: number
  /** Nodes by ID, groups by name. */
  readonly nodes: IdIndex
  readonly groups: NameIndex
  private words: Int32Array
  private doubles: Float64Array
  private w: number

  constructor(arena: Arena, limits: Limits) {
    this.arena = arena
    this.limits = limits
    this.registry = streamRegistry(arena)
    this.root = 0
    this.nodes = new IdIndex(arena)
    this.groups = new NameIndex(arena, GROUP_NAME)
    this.words = NO_WORDS
    this.doubles = new Float64Array(ROOT_BYTES >>> 3)
    this.w = 0
  }

  /** Opens the stream in the owner's record. */
  open(owner: ValueOwner): void {
    this.openRoot(readRoot(owner.records.valueBytes, owner.records.valueAt))
  }

  openRoot(root: number): void {
    const segment = segmentIndex(root)
    this.root = root
    this.words = this.arena.words[segment]!
    this.doubles = this.arena.doubles[segment]!
    this.w = wordIndex(root)
    this.nodes.open(this.words, this.w + NODES)
    this.groups.open(this.words, this.w + GROUPS)
  }

  /** Replaces the value of a record by an empty stream and opens it. */
  create(owner: ValueOwner): void {
    const root = this.createRoot()
    owner.resizeValue(4)
    writeRoot(owner.records.valueBytes, owner.records.valueAt, root)
    owner.setEncoding(LARGE)
  }

  /** Creates and opens an empty stream without a record. */
  protected createRoot(): number {
    const root = this.arena.alloc(ROOT_BYTES)
    const w = wordIndex(root)
    this.arena.words[segmentIndex(root)]!.fill(0, w, w + (ROOT_BYTES >>> 2))
    this.openRoot(root)
    this.setIdmp(this.limits.streamIdmpDuration, this.limits.streamIdmpMaxsize)
    this.addBytes(this.arena.goodSize(ROOT_BYTES))
    return root
  }

  protected freeRoot(): void {
    this.arena.free(this.root, ROOT_BYTES)
  }

  /** Number of existing entries. */
  get length(): number {
    return this.doubles[(this.w + LENGTH) >>> 1]!
  }

  set length(n: number) {
    this.doubles[(this.w + LENGTH) >>> 1] = n
  }

  readLast(id: StreamId): void {
    id.load(this.words, this.w + LAST)
  }

  setLast(id: StreamId): void {
    id.store(this.words, this.w + LAST)
  }

  /** Negative when `id` is less than the last ID that was assigned. */
  compareLast(id: StreamId): number {
    return id.compareAt(this.words, this.w + LAST)
  }

  readFirst(id: StreamId): void {
    id.load(this.words, this.w + FIRST)
  }

  setFirst(id: StreamId): void {
    id.store(this.words, this.w + FIRST)
  }

  compareFirst(id: StreamId): number {
    return id.compareAt(this.words, this.w + FIRST)
  }

  /** Whether any entry was deleted by its ID. */
  get hasDeleted(): boolean {
    const { words } = this
    const at = this.w + MAX_DELETED
    return (words[at]! | words[at + 1]! | words[at + 2]! | words[at + 3]!) !== 0
  }

  /** Whether all entries deleted by their IDs were before the first existing entry. */
  get deletedBeforeFirst(): boolean {
    const { words, w } = this
    for (let i = 0; i < 4; i++) {
      const deleted = words[w + MAX_DELETED + i]!
      const first = words[w + FIRST + i]!
      if (deleted !== first) return deleted >>> 0 < first >>> 0
    }
    return false
  }

  readMaxDeleted(id: StreamId): void {
    id.load(this.words, this.w + MAX_DELETED)
  }

  setMaxDeleted(id: StreamId): void {
    id.store(this.words, this.w + MAX_DELETED)
  }

  compareMaxDeleted(id: StreamId): number {
    return id.compareAt(this.words, this.w + MAX_DELETED)
  }

  /** Number of entries ever added, an unsigned 64-bit integer. */
  get added(): bigint {
    const high = this.words[this.w + ADDED + 1]! >>> 0
    return (BigInt(high) << 32n) | BigInt(this.words[this.w + ADDED]! >>> 0)
  }

  /** Whether `added` consists of these two words. */
  protected hasAdded(low: number, high: number): boolean {
    return this.words[this.w + ADDED] === low && this.words[this.w + ADDED + 1] === high
  }

  set added(n: bigint) {
    this.words[this.w + ADDED] = Number(BigInt.asIntN(32, n))
    this.words[this.w + ADDED + 1] = Number(BigInt.asIntN(32, n >> 32n))
  }

  protected countAdded(): void {
    const at = this.w + ADDED
    this.words[at] = (this.words[at]! + 1) | 0
    if (this.words[at] === 0) this.words[at + 1] = (this.words[at + 1]! + 1) | 0
  }

  /** For how many seconds the ID of an idempotent XADD is remembered. */
  get idmpDuration(): number {
    return this.words[this.w + SETTINGS]! & DURATION_MASK
  }

  /** How many IDs of each producer are remembered. */
  get idmpMaxsize(): number {
    return (this.words[this.w + SETTINGS]! & ~USED_NACK) >>> DURATION_BITS
  }

  setIdmp(duration: number, maxsize: number): void {
    const at = this.w + SETTINGS
    this.words[at] = (this.words[at]! & USED_NACK) | (maxsize << DURATION_BITS) | duration
  }

  /** Whether these two are the values in `limits`. */
  hasIdmpOf(limits: Limits): boolean {
    return this.idmpDuration === limits.streamIdmpDuration && this.idmpMaxsize === limits.streamIdmpMaxsize
  }

  /** Whether a pending entry was ever released. */
  get usedNack(): boolean {
    return (this.words[this.w + SETTINGS]! & USED_NACK) !== 0
  }

  noteNack(): void {
    this.words[this.w + SETTINGS]! |= USED_NACK
  }

  get ledger(): number {
    return this.words[this.w + LEDGER]!
  }

  set ledger(ref: number) {
    this.words[this.w + LEDGER] = ref
  }

  /** Size of all blocks in bytes. */
  get bytes(): number {
    return this.doubles[(this.w + BYTES) >>> 1]!
  }

  /** Adds to the size of the stream, including the growth of its sets of references. */
  addBytes(bytes: number): void {
    const { nodes, groups } = this
    this.doubles[(this.w + BYTES) >>> 1]! += bytes + nodes.grown + groups.grown
    nodes.grown = 0
    groups.grown = 0
  }
}
