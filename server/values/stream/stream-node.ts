/**
 * A node of a stream: a run of entries in one listpack, byte for byte like Redis's. IDs are stored as
 * differences from that of the first entry, which is the node's own, and field names need not be repeated:
 *
 *   master entry  live entries | deleted ones | fields | the fields' names | 0
 *   entry         flags | difference of the ID, ms | and sequence number | [fields] names and values in turn,
 *                 or only values (SAME_FIELDS) | number of elements of this entry before this one
 *
 * The block: the node's ID (4 words) | size of the block | a stamp | the listpack. Every stamp is used only
 * once, and a node gets a new one when existing entries move: so a remembered position can be checked.
 */
import { copyBytes } from '../../../shared/bytes/copy.ts'
import type { Arena } from '../../memory/arena.ts'
import { segmentIndex, wordIndex } from '../../memory/reference.ts'
import {
  LP_END,
  LP_HEADER,
  lpEncodeInteger,
  lpEntrySize,
  lpInteger,
  lpNext,
  lpSetHeader,
  lpTotal,
} from '../packed/listpack.ts'

/** Flags of an entry. */
export const DELETED = 1
export const SAME_FIELDS = 2

/** Bytes before the listpack. */
export const NODE_HEAD = 24
export const CAPACITY = 4
const STAMP = 5
/** The header's count when the entries have to be counted. */
const COUNT_UNKNOWN = 0xffff
const INTEGER_MAX = 10

const NO_WORDS = new Int32Array(STAMP + 1)

/** The last stamp that was used. */
let lastStamp = 0

export class StreamNode {
  ref: number
  words: Int32Array
  /** Index of the block's first word, where the ID begins. */
  w: number
  bytes: Uint8Array
  /** Position of the listpack. */
  at: number
  /**
   * Set by `readMaster`: number of entries, fields of the master entry, and where their names and the entries
   * begin.
   */
  live: number
  deleted: number
  fieldCount: number
  fieldsAt: number
  entriesAt: number
  private readonly arena: Arena

  constructor(arena: Arena) {
    this.arena = arena
    this.ref = 0
    this.words = NO_WORDS
    this.w = 0
    this.bytes = Buffer.alloc(0)
    this.at = 0
    this.live = 0
    this.deleted = 0
    this.fieldCount = 0
    this.fieldsAt = 0
    this.entriesAt = 0
  }

  load(ref: number): void {
    const segment = segmentIndex(ref)
    this.ref = ref
    this.words = this.arena.words[segment]!
    this.w = wordIndex(ref)
    this.bytes = this.arena.bytes[segment]!
    this.at = (this.w << 2) + NODE_HEAD
  }

  /** Creates and loads a block with room for a listpack of `length` bytes; ID and listpack are undefined. */
  create(length: number): number {
    const { arena } = this
    const ref = arena.alloc(NODE_HEAD + length)
    this.load(ref)
    this.words[this.w + CAPACITY] = arena.goodSize(NODE_HEAD + length)
    this.restamp()
    return ref
  }

  private restamp(): void {
    lastStamp = (lastStamp + 1) | 0
    this.words[this.w + STAMP] = lastStamp
  }

  get stamp(): number {
    return this.words[this.w + STAMP]!
  }

  free(): void {
    this.arena.free(this.ref, this.capacity)
  }

  /** Size of the block in bytes. */
  get capacity(): number {
    return this.words[this.w + CAPACITY]!
  }

  /** Size of the listpack in bytes. */
  get total(): number {
    return lpTotal(this.bytes, this.at)
  }

  /** Position after the last entry. */
  get end(): number {
    return this.at + this.total - 1
  }

  /** Copies the loaded node to a new block with room for a listpack of `length` bytes, and loads that. */
  copied(length: number): number {
    const { words, w, bytes, at, total } = this
    const ref = this.create(length)
    for (let i = 0; i < CAPACITY; i++) this.words[this.w + i] = words[w + i]!
    copyBytes(bytes, at, this.bytes, this.at, total)
    return ref
  }

  /** Reads the master entry. */
  readMaster(): void {
    const { bytes } = this
    let p = this.at + LP_HEADER
    this.live = lpInteger(bytes, p)
    p = lpNext(bytes, p)
    this.deleted = lpInteger(bytes, p)
    p = lpNext(bytes, p)
    this.fieldCount = lpInteger(bytes, p)
    p = lpNext(bytes, p)
    this.fieldsAt = p
    for (let i = this.fieldCount; i > 0; i--) p = lpNext(bytes, p)
    this.entriesAt = lpNext(bytes, p)
  }

  /** Number of live and deleted entries. */
  get entries(): number {
    const { bytes } = this
    const p = this.at + LP_HEADER
    return lpInteger(bytes, p) + lpInteger(bytes, lpNext(bytes, p))
  }

  /** Whether the numbers of entries can be changed without another block. */
  get hasSpare(): boolean {
    return this.capacity - NODE_HEAD - this.total >= INTEGER_MAX
  }

  /** Changes the numbers of entries; see `hasSpare`. Invalidates positions. */
  setCounts(live: number, deleted: number): void {
    const p = this.at + LP_HEADER
    this.setInteger(p, live)
    this.setInteger(lpNext(this.bytes, p), deleted)
    this.live = live
    this.deleted = deleted
  }

  /** Replaces the element at p by an integer. */
  setInteger(p: number, n: number): void {
    const { bytes, at } = this
    const old = lpEntrySize(bytes, p)
    const size = lpEncodeInteger(scratch, 0, n)
    const { total } = this
    if (size !== old) {
      copyBytes(bytes, p + old, bytes, p + size, at + total - p - old)
      lpSetHeader(bytes, at, total + size - old, this.elements)
      this.restamp()
    }
    for (let i = 0; i < size; i++) bytes[p + i] = scratch[i]!
  }

  /** The number of elements in the header, as stored. */
  private get elements(): number {
    return this.bytes[this.at + 4]! | (this.bytes[this.at + 5]! << 8)
  }

  /** Adds the `size` bytes after the last entry, which are `count` elements, to the listpack. */
  extend(size: number, count: number): void {
    const { elements } = this
    const total = this.total + size
    this.bytes[this.at + total - 1] = LP_END
    const known = elements !== COUNT_UNKNOWN && elements + count < COUNT_UNKNOWN
    lpSetHeader(this.bytes, this.at, total, known ? elements + count : COUNT_UNKNOWN)
  }
}

const scratch = new Uint8Array(INTEGER_MAX)
