/**
 * The groups of the open stream, one of which is open at a time; and their consumers. Everything is in the
 * arena; `stream-pending.ts` maintains the sets of pending entries.
 *
 *   group     length of the name | 1 the group that this was removed from, or 0 | 2 last delivered ID
 *             | 6 entries read (64 bits, signed; -1: unknown) | 8 pending entries | 12 consumers (heads)
 *             | 16 pending entries by delivery (a head), 20 whether that set is maintained
 *             | 22 total size in bytes (a double) | 24 released pending entries (a head) | 28 the name
 *   consumer  length of the name | - | 2 seen (ms, a double) | 4 active (a double, -1: never)
 *             | 6 pending entries (a head) | 10 the name
 */
import { copyBytes } from '../../../shared/bytes/copy.ts'
import type { Arena } from '../../memory/arena.ts'
import { doubleIndex, segmentIndex, wordIndex } from '../../memory/reference.ts'
import type { Limits } from '../limits.ts'
import type { Slice } from '../slice.ts'
import { DeliveryIndex } from './delivery-index.ts'
import { IdIndex, NameIndex, Queue } from './indexes.ts'
import { P_TIME, readInt64, writeInt64 } from './pending-entry.ts'
import { StreamEntries } from './stream-entries.ts'
import type { StreamId } from './stream-id.ts'
import { GROUP_NAME } from './stream-root.ts'

/** The number of entries read is unknown. */
export const UNKNOWN_READ = -1n

export const G_ORIGIN = 1
const G_LAST = 2
const G_READ = 6
export const G_PENDING = 8
export const G_CONSUMERS = 12
export const G_DELIVERIES = 16
const G_BYTES = 22
export const G_RELEASED = 24

const C_SEEN = 2
const C_ACTIVE = 4
export const C_PENDING = 6
export const CONSUMER_NAME = 40

export const NO_NAME = new Uint8Array(0)

export class StreamGroups extends StreamEntries {
  /** The open group, 0 for none; its pending entries, and its consumers by name. */
  group: number
  readonly pending: IdIndex
  readonly consumers: NameIndex
  /** Pending entries of the consumer that was opened last. */
  readonly own: IdIndex
  /** The group's pending entries that XNACK has released, in that order; the others in order of delivery. */
  readonly released: Queue
  protected readonly byDelivery: DeliveryIndex

  constructor(arena: Arena, limits: Limits) {
    super(arena, limits)
    this.group = 0
    this.pending = new IdIndex(arena)
    this.consumers = new NameIndex(arena, CONSUMER_NAME)
    this.own = new IdIndex(arena)
    this.released = new Queue(arena, P_TIME)
    this.byDelivery = new DeliveryIndex(arena)
  }

  protected wordsOf(ref: number): Int32Array {
    return this.arena.words[segmentIndex(ref)]!
  }

  // Groups
  // ---------------------------------------------------------------------------------------------------------

  /** Opens the group with this name; false when it does not exist. */
  findGroup(buf: Uint8Array, off: number, len: number): boolean {
    const ref = this.groups.get(buf, off, len)
    if (ref !== 0) this.openGroup(ref)
    return ref !== 0
  }

  openGroup(ref: number): void {
    const words = this.wordsOf(ref)
    const w = wordIndex(ref)
    this.group = ref
    this.pending.open(words, w + G_PENDING)
    this.consumers.open(words, w + G_CONSUMERS)
    this.byDelivery.open(words, w + G_DELIVERIES)
    this.released.open(words, w + G_RELEASED)
  }

  /** Creates and opens a group; false when the name exists, whose group is then open. */
  createGroup(buf: Uint8Array, off: number, len: number, last: StreamId, read: bigint): boolean {
    if (this.findGroup(buf, off, len)) return false
    const ref = this.named(GROUP_NAME, buf, off, len)
    this.groups.insert(ref)
    if (this.arena.walks.size !== 0) this.arena.walks.entered(this.root, ref)
    this.openGroup(ref)
    this.setDelivered(last)
    this.setRead(read)
    this.addGroupBytes(this.arena.goodSize(GROUP_NAME + len))
    return true
  }

  /** Must be called before the open group, or anything in it, changes. */
  changing(): void {
    const { walks } = this.arena
    if (walks.size !== 0) walks.changing(this.root, this.group)
  }

  groupName(name: Slice, ref: number = this.group): void {
    this.readName(name, ref, GROUP_NAME)
  }

  readDelivered(id: StreamId): void {
    id.load(this.wordsOf(this.group), wordIndex(this.group) + G_LAST)
  }

  setDelivered(id: StreamId): void {
    id.store(this.wordsOf(this.group), wordIndex(this.group) + G_LAST)
  }

  /** Negative when `id` is less than the last delivered ID. */
  compareDelivered(id: StreamId): number {
    return id.compareAt(this.wordsOf(this.group), wordIndex(this.group) + G_LAST)
  }

  /** Number of entries that the group has read, or UNKNOWN_READ. */
  get read(): bigint {
    return readInt64(this.wordsOf(this.group), wordIndex(this.group) + G_READ)
  }

  /** Adds one to the number of entries read, which must be known, unless that is all ever added. */
  countRead(): void {
    const words = this.wordsOf(this.group)
    const at = wordIndex(this.group) + G_READ
    if (this.hasAdded(words[at]!, words[at + 1]!)) return
    words[at] = (words[at]! + 1) | 0
    if (words[at] === 0) words[at + 1] = (words[at + 1]! + 1) | 0
  }

  /** Whether `read` is known. */
  get knowsRead(): boolean {
    const words = this.wordsOf(this.group)
    const at = wordIndex(this.group) + G_READ
    return (words[at]! & words[at + 1]!) !== -1
  }

  /** A group cannot have read more entries than were ever added. */
  setRead(read: bigint): void {
    if (read > this.added) read = this.added
    writeInt64(this.wordsOf(this.group), wordIndex(this.group) + G_READ, read)
  }

  // Consumers
  // ---------------------------------------------------------------------------------------------------------

  /** The consumer with this name in the open group, or 0; opens its pending entries. */
  findConsumer(buf: Uint8Array, off: number, len: number): number {
    const ref = this.consumers.get(buf, off, len)
    if (ref !== 0) this.openOwn(ref)
    return ref
  }

  /** Creates a consumer with a new name, and opens its pending entries; call `changing` first. */
  createConsumer(buf: Uint8Array, off: number, len: number, seen: number, active: number): number {
    this.consumers.get(buf, off, len)
    const ref = this.named(CONSUMER_NAME, buf, off, len)
    this.consumers.insert(ref)
    this.openOwn(ref)
    this.setSeen(ref, seen)
    this.setActive(ref, active)
    this.addGroupBytes(this.arena.goodSize(CONSUMER_NAME + len))
    this.countBytes()
    return ref
  }

  /** Removes the consumer that was found last, which has no pending entries. */
  removeConsumer(ref: number): void {
    this.consumers.remove()
    this.freeBlock(ref, this.namedBytes(ref, CONSUMER_NAME))
  }

  /** Opens the pending entries of a consumer. */
  openOwn(ref: number): void {
    this.own.open(this.wordsOf(ref), wordIndex(ref) + C_PENDING)
  }

  /** The name is empty for 0, the consumer of a released entry. */
  consumerName(name: Slice, ref: number): void {
    if (ref === 0) name.set(NO_NAME, 0, 0)
    else this.readName(name, ref, CONSUMER_NAME)
  }

  /** When the consumer last made a request, ms since 1970. */
  seen(ref: number): number {
    return this.time(ref, C_SEEN)
  }

  setSeen(ref: number, ms: number): void {
    this.setTime(ref, C_SEEN, ms)
  }

  /** When it last received an entry, ms since 1970; -1: never. */
  active(ref: number): number {
    return this.time(ref, C_ACTIVE)
  }

  setActive(ref: number, ms: number): void {
    this.setTime(ref, C_ACTIVE, ms)
  }

  protected time(ref: number, at: number): number {
    return this.arena.doubles[segmentIndex(ref)]![doubleIndex(ref) + (at >>> 1)]!
  }

  protected setTime(ref: number, at: number, ms: number): void {
    this.arena.doubles[segmentIndex(ref)]![doubleIndex(ref) + (at >>> 1)] = ms
  }

  // Blocks
  // ---------------------------------------------------------------------------------------------------------

  protected named(head: number, buf: Uint8Array, off: number, len: number): number {
    const { arena } = this
    const ref = arena.alloc(head + len)
    const w = wordIndex(ref)
    this.wordsOf(ref).fill(0, w, w + (head >>> 2))
    this.wordsOf(ref)[w] = len
    copyBytes(buf, off, arena.bytes[segmentIndex(ref)]!, (w << 2) + head, len)
    return ref
  }

  private readName(name: Slice, ref: number, head: number): void {
    const segment = segmentIndex(ref)
    const w = wordIndex(ref)
    name.set(this.arena.bytes[segment]!, (w << 2) + head, this.arena.words[segment]![w]!)
  }

  protected namedBytes(ref: number, head: number): number {
    return head + this.wordsOf(ref)[wordIndex(ref)]!
  }

  protected freeBlock(ref: number, bytes: number): void {
    this.arena.free(ref, bytes)
    this.addGroupBytes(-this.arena.goodSize(bytes))
    this.countBytes()
  }

  /** Adds the growth of the group's and the consumer's sets of references to the group's size. */
  protected countBytes(): void {
    const { pending, consumers, own, byDelivery, released } = this
    const grown = pending.grown + consumers.grown + own.grown + byDelivery.grown + released.grown
    if (grown === 0) return
    pending.grown = 0
    consumers.grown = 0
    own.grown = 0
    byDelivery.grown = 0
    released.grown = 0
    this.addGroupBytes(grown)
  }

  /** Size of everything in the open group, in bytes. */
  protected get groupBytes(): number {
    return this.time(this.group, G_BYTES)
  }

  /** Adds to the size of the open group, and so of the stream. */
  protected addGroupBytes(bytes: number): void {
    const { group } = this
    this.arena.doubles[segmentIndex(group)]![doubleIndex(group) + (G_BYTES >>> 1)]! += bytes
    this.addBytes(bytes)
  }
}
