/**
 * The nodes of a quicklist: the entries of a listpack without its header and end, in a body with room at both
 * ends, so that pushing and popping move no bytes. A node consists of two blocks, so that a full body fills a
 * size class:
 *
 *   word 0  previous node      word 4  where the entries begin in the body
 *   word 1  next node          word 5  where they end
 *   word 2  body               word 6  number of entries
 *   word 3  capacity of body   word 7  0, or the stamp of its compression
 *
 * `load` copies a node's words to the properties; offsets in a node are relative to its first entry.
 *
 * A node may be compressed (`pack`): its body is then the LZF-compressed listpack of the node, with the
 * length in word 3; word 4 is 0 and word 5 the size of its entries. To be read, it is expanded into a buffer
 * of this object; to be changed, it is uncompressed (`unpack`).
 */
import { copyBytes } from '../../../shared/bytes/copy.ts'
import { lzfCompress, lzfDecompress } from '../../../shared/bytes/lzf.ts'
import { viewedBuffer } from '../../../shared/bytes/view.ts'
import type { Arena } from '../../memory/arena.ts'
import { byteIndex, segmentIndex, wordIndex } from '../../memory/reference.ts'
import { LP_EMPTY, LP_END, LP_HEADER, lpSetHeader, moveBytes } from '../packed/listpack.ts'

export const NODE_BYTES = 32
export const PREV = 0
export const NEXT = 1
export const BODY = 2
export const CAPACITY = 3
export const START = 4
export const END = 5
export const COUNT = 6
export const STAMP = 7

/**
 * A node with more bytes than this contains a single element, so that a position in a list fits one number
 * (`Lists.walk`).
 */
export const NODE_MAX: number = 2 ** 20

/** As in Redis: shorter listpacks are not compressed, in bytes. */
const PACK_MIN = 48
/** As in Redis: compression must save more than this many bytes. */
const PACK_GAIN = 8
/** Size of the buffers for compressing and expanding nodes; larger ones are not kept for long. */
const SCRATCH_KEPT = 64 * 1024 + 64
const STAMP_MAX = 0x7fffffff

/** Number of the last compression; shows whether an earlier copy is of the same node. */
let stamps = 0
/** Buffer for compression. */
let packed: Uint8Array = Buffer.alloc(0)
const NO_COPY: Uint8Array = Buffer.alloc(0)

function scratch(old: Uint8Array, size: number): Uint8Array {
  if (size <= old.length && old.length <= SCRATCH_KEPT) return old
  return viewedBuffer(Math.max(size, SCRATCH_KEPT))
}

/** The smallest initial body, in bytes: the list has other nodes that are full. */
const BODY_MIN = 512

export class QuicklistNode {
  readonly arena: Arena
  /** The loaded node, its words, and the index of their first. */
  ref: number
  words: Int32Array
  w: number
  /** The bytes that contain the body, and its position in them. */
  bytes: Uint8Array
  base: number
  /** Bytes of allocated minus freed blocks, since the owner last set it to 0. */
  grown: number
  /** The listpack of the node that was last expanded, and the number of its compression. */
  private copy: Uint8Array
  private copyStamp: number

  constructor(arena: Arena) {
    this.arena = arena
    this.ref = 0
    this.words = arena.words[0]!
    this.w = 0
    this.bytes = arena.bytes[0]!
    this.base = 0
    this.grown = 0
    this.copy = NO_COPY
    this.copyStamp = 0
  }

  /** Loads only a node's own words, so its contents cannot be read. */
  skim(ref: number): void {
    this.ref = ref
    this.words = this.arena.words[segmentIndex(ref)]!
    this.w = wordIndex(ref)
  }

  /** Loads a node; a compressed one can only be read. */
  load(ref: number): void {
    const words = this.arena.words[segmentIndex(ref)]!
    const w = wordIndex(ref)
    this.ref = ref
    this.words = words
    this.w = w
    if (words[w + STAMP] !== 0) {
      this.expand()
      return
    }
    const body = words[w + BODY]!
    this.bytes = this.arena.bytes[segmentIndex(body)]!
    this.base = byteIndex(body)
  }

  get count(): number {
    return this.words[this.w + COUNT]!
  }

  get prev(): number {
    return this.words[this.w + PREV]!
  }

  get next(): number {
    return this.words[this.w + NEXT]!
  }

  /** Position of the first entry in `bytes`. */
  get low(): number {
    return this.base + this.words[this.w + START]!
  }

  /** Position after the last entry. */
  get high(): number {
    return this.base + this.words[this.w + END]!
  }

  /** Size of the entries in bytes. */
  get used(): number {
    return this.words[this.w + END]! - this.words[this.w + START]!
  }

  /** Size of the listpack that Redis would have for this node. */
  get size(): number {
    return this.used + LP_EMPTY
  }

  /** Free bytes before the first entry. */
  get roomBefore(): number {
    return this.words[this.w + START]!
  }

  /** Free bytes after the last entry. */
  get roomBehind(): number {
    return this.words[this.w + CAPACITY]! - this.words[this.w + END]!
  }

  /**
   * Creates and loads a node without entries and links, with at least `room` free bytes at the end (at the
   * start when `before`). The body should not exceed `limit` unless necessary.
   */
  create(room: number, limit: number, before: boolean): number {
    const arena = this.arena
    const ref = arena.alloc(NODE_BYTES)
    const capacity = arena.goodSize(Math.max(room, Math.min(BODY_MIN, limit)))
    const body = arena.alloc(capacity)
    const words = arena.words[segmentIndex(ref)]!
    const w = wordIndex(ref)
    words[w + PREV] = 0
    words[w + NEXT] = 0
    words[w + BODY] = body
    words[w + CAPACITY] = capacity
    words[w + START] = before ? capacity : 0
    words[w + END] = before ? capacity : 0
    words[w + COUNT] = 0
    words[w + STAMP] = 0
    this.grown += arena.goodSize(NODE_BYTES) + capacity
    this.load(ref)
    return ref
  }

  /** Copies the current node, compressed or not, without links; returns the copy's reference. */
  copied(): number {
    const { arena, words, w } = this
    const ref = arena.alloc(NODE_BYTES)
    const copy = arena.words[segmentIndex(ref)]!
    const at = wordIndex(ref)
    const capacity = this.packedLength > 0 ? this.packedLength : arena.goodSize(this.used)
    const body = arena.alloc(capacity)
    this.grown += arena.goodSize(NODE_BYTES) + arena.goodSize(capacity)
    for (let i = 0; i < NODE_BYTES >>> 2; i++) copy[at + i] = words[w + i]!
    copy[at + PREV] = 0
    copy[at + NEXT] = 0
    copy[at + BODY] = body
    copy[at + CAPACITY] = capacity
    copy[at + START] = 0
    copy[at + END] = this.used
    this.exposeBody()
    const from = this.base + words[w + START]!
    const length = this.packedLength > 0 ? this.packedLength : this.used
    copyBytes(this.bytes, from, arena.bytes[segmentIndex(body)]!, byteIndex(body), length)
    return ref
  }

  /** Another owner takes over the loaded node, and will free it. */
  disown(): void {
    this.grown -= this.arena.goodSize(NODE_BYTES) + this.arena.goodSize(this.words[this.w + CAPACITY]!)
  }

  /** Frees the loaded node. */
  destroy(): void {
    const { words, w, arena } = this
    this.disown()
    arena.free(words[w + BODY]!, words[w + CAPACITY]!)
    arena.free(this.ref, NODE_BYTES)
  }

  /**
   * Makes at least `need` free bytes before or after the entries: uses free space from the other end, or else
   * moves to a body twice as large, up to `limit` as long as that is enough.
   */
  makeRoom(before: boolean, need: number, limit: number): void {
    const { words, w } = this
    const capacity = words[w + CAPACITY]!
    const start = words[w + START]!
    const used = words[w + END]! - start
    const free = capacity - used
    if (free >= need) {
      const share = need + ((free - need) >>> 1)
      const to = before ? share : capacity - share - used
      moveBytes(this.bytes, this.base + start, this.base + to, used)
      words[w + START] = to
      words[w + END] = to + used
      return
    }
    const wanted = used + need
    const double = Math.max(capacity * 2, wanted)
    const larger = this.arena.goodSize(double > limit ? Math.max(limit, wanted) : double)
    // The other end keeps its free bytes as far as the new body allows.
    const kept = Math.min(before ? free - start : start, larger - wanted)
    this.rehouse(larger, before ? larger - used - kept : kept)
  }

  /** Moves the entries to position `start` of a new body. */
  private rehouse(capacity: number, start: number): void {
    const { arena, words, w, bytes, low, used } = this
    const oldBody = words[w + BODY]!
    const oldCapacity = words[w + CAPACITY]!
    const body = arena.alloc(capacity)
    words[w + BODY] = body
    words[w + CAPACITY] = capacity
    words[w + START] = start
    words[w + END] = start + used
    this.grown += capacity - oldCapacity
    this.load(this.ref)
    copyBytes(bytes, low, this.bytes, this.base + start, used)
    arena.free(oldBody, oldCapacity)
  }

  /** Frees memory when only a small part of the body is used. */
  shrink(): void {
    const capacity = this.words[this.w + CAPACITY]!
    const used = this.used
    if (capacity <= BODY_MIN || used > capacity >>> 2) return
    const smaller = this.arena.goodSize(Math.max(used * 2, BODY_MIN))
    if (smaller < capacity) this.rehouse(smaller, (smaller - used) >>> 1)
  }

  /**
   * At `offset`, removes `remove` bytes and makes room for `add` bytes; adds `change` to the number of
   * entries. Moves the shorter side. Returns the position in `bytes` where the caller must write.
   */
  splice(offset: number, remove: number, add: number, change: number, limit: number): number {
    const delta = add - remove
    const behind = this.used - offset - remove
    let before = offset < behind
    if (delta > 0) {
      const room = before ? this.roomBefore : this.roomBehind
      if (room < delta) before = this.roomBefore >= delta && this.roomBehind < delta
      if (before ? this.roomBefore < delta : this.roomBehind < delta) this.makeRoom(before, delta, limit)
    }
    const { words, w, low } = this
    words[w + COUNT]! += change
    if (before) {
      moveBytes(this.bytes, low, low - delta, offset)
      words[w + START]! -= delta
      return low - delta + offset
    }
    const from = low + offset + remove
    moveBytes(this.bytes, from, from + delta, behind)
    words[w + END]! += delta
    return low + offset
  }

  // Compression
  // ---------------------------------------------------------------------------------------------------------

  /** Size of the compressed node in bytes, 0 when it is not compressed. */
  get packedLength(): number {
    return this.words[this.w + STAMP] === 0 ? 0 : this.words[this.w + CAPACITY]!
  }

  /** Makes the raw body available from `base` on; that of a compressed node has `packedLength` bytes. */
  exposeBody(): void {
    const body = this.words[this.w + BODY]!
    this.bytes = this.arena.bytes[segmentIndex(body)]!
    this.base = byteIndex(body)
  }

  /** Expands the compressed node into a copy, unless the last copy is still the right one. */
  private expand(): void {
    const { words, w } = this
    const stamp = words[w + STAMP]!
    if (stamp !== this.copyStamp) {
      const { size } = this
      this.copy = scratch(this.copy, size)
      this.exposeBody()
      lzfDecompress(this.bytes, this.base, words[w + CAPACITY]!, this.copy, 0, size)
      this.copyStamp = stamp
    }
    this.bytes = this.copy
    this.base = LP_HEADER
  }

  /**
   * Compresses the current node if that saves enough, unless the node is so long that it would take too much
   * time.
   */
  pack(): void {
    const { arena, words, w, size } = this
    if (words[w + STAMP] !== 0 || size < PACK_MIN || size > NODE_MAX) return
    this.load(this.ref)
    this.copyStamp = 0
    this.copy = scratch(this.copy, size)
    this.writeListpack(this.copy, 0)
    packed = scratch(packed, size)
    const length = lzfCompress(this.copy, 0, size, packed, size)
    if (length === 0 || length + PACK_GAIN >= size) return
    this.changeBody(length, size - LP_EMPTY)
    arena.bytes[segmentIndex(words[w + BODY]!)]!.set(packed.subarray(0, length), byteIndex(words[w + BODY]!))
    stamps = (stamps % STAMP_MAX) + 1
    words[w + STAMP] = stamps
    // The buffer already contains the listpack that was just compressed.
    this.copyStamp = stamps
    this.load(this.ref)
  }

  /** Uncompresses and loads the current node, so that it can be changed. */
  unpack(): void {
    const { words, w } = this
    if (words[w + STAMP] === 0) return
    this.expand()
    const { used } = this
    this.changeBody(this.arena.goodSize(used), used)
    words[w + STAMP] = 0
    this.load(this.ref)
    this.bytes.set(this.copy.subarray(LP_HEADER, LP_HEADER + used), this.base)
  }

  /** Replaces the body by another, for entries of `used` bytes. */
  private changeBody(capacity: number, used: number): void {
    const { arena, words, w } = this
    const oldCapacity = words[w + CAPACITY]!
    arena.free(words[w + BODY]!, oldCapacity)
    words[w + BODY] = arena.alloc(capacity)
    words[w + CAPACITY] = capacity
    words[w + START] = 0
    words[w + END] = used
    this.grown += arena.goodSize(capacity) - arena.goodSize(oldCapacity)
  }

  /** Writes the loaded node as the listpack it represents, `size` bytes. */
  writeListpack(target: Uint8Array, at: number): void {
    const { low, high, size } = this
    lpSetHeader(target, at, size, this.count)
    target.set(this.bytes.subarray(low, high), at + LP_HEADER)
    target[at + size - 1] = LP_END
  }
}
