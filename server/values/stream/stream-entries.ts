/**
 * The entries of the open stream: added at the end, deleted one by one, trimmed from the beginning. When a
 * full node is followed by a new one, and what remains of a node when some of its entries are removed, is as
 * in Redis, byte for byte.
 */

import { copyBytes } from '../../../shared/bytes/copy.ts'
import { equalBytes } from '../../../shared/bytes/text.ts'
import type { Args } from '../../../shared/resp/args.ts'
import type { Arena } from '../../memory/arena.ts'
import type { Limits } from '../limits.ts'
import { edgesAmong, edgesOf } from '../packed/edges.ts'
import {
  LP_EMPTY,
  LP_HEADER,
  LP_OVERHEAD,
  lpEncode,
  lpEncodeInt64,
  lpEncodeInteger,
  lpInit,
  lpNext,
  lpRead,
} from '../packed/listpack.ts'
import { Slice } from '../slice.ts'
import { EntryCursor } from './entry-cursor.ts'
import { StreamId } from './stream-id.ts'
import { DELETED, NODE_HEAD, SAME_FIELDS, StreamNode } from './stream-node.ts'
import { StreamRoot } from './stream-root.ts'

/** The largest listpack of a node in bytes, whatever `stream-node-max-bytes` says: Redis's own limit. */
export const NODE_BYTES_MAX = 1 << 30
/** The most bytes of the numbers in an entry, or in a master entry. */
const NUMBERS = 64
/**
 * A growing node gets this many bytes more than the texts of a full one's entries need; and never more than
 * the second number at once.
 */
const FULL_SPARE = 512
const GROWTH_MAX = 1 << 20

export class StreamEntries extends StreamRoot {
  /** Walks over entries; `node` is the one that contains the current entry. */
  readonly cursor: EntryCursor
  readonly node: StreamNode
  private readonly element: Slice
  private readonly id: StreamId

  constructor(arena: Arena, limits: Limits) {
    super(arena, limits)
    this.node = new StreamNode(arena)
    this.cursor = new EntryCursor(this.nodes, new StreamNode(arena))
    this.element = new Slice()
    this.id = new StreamId()
  }

  // Adding
  // ---------------------------------------------------------------------------------------------------------

  /**
   * Adds an entry with the fields and values from argument `from` on; its ID must be greater than the last.
   */
  append(id: StreamId, args: Args, from: number): void {
    const { argc, len } = args
    let texts = 0
    for (let i = from; i < argc; i++) texts += len[i]!
    const { node } = this
    const bound = texts + (argc - from) * LP_OVERHEAD + NUMBERS
    let same = true
    if (this.lastHasRoom(texts)) {
      same = this.hasFields(args, from)
      this.touch(node.ref)
      this.reserve(bound)
    } else this.beginNode(id, args, from, bound)
    const { bytes, end } = node
    const size = this.encode(bytes, end, id, args, from, same)
    const pairs = (argc - from) >>> 1
    this.registry.edges += edgesAmong(bytes, end, end + size).length
    node.extend(size, same ? pairs + 4 : 2 * pairs + 5)
    node.setCounts(node.live + 1, node.deleted)
    this.addBytes(0)
    this.setLast(id)
    this.countAdded()
    if (this.length++ === 0) this.setFirst(id)
  }

  /** Loads the last node and reads its master entry; false when the entry needs a new node. */
  private lastHasRoom(texts: number): boolean {
    const { node } = this
    const ref = this.nodes.last()
    if (ref === 0) return false
    node.load(ref)
    const { streamNodeMaxEntries } = this.limits
    let full = node.total + texts >= this.nodeBytesMax
    if (!full) {
      node.readMaster()
      full = streamNodeMaxEntries > 0 && node.live + node.deleted >= streamNodeMaxEntries
    }
    if (full) this.fit()
    return !full
  }

  private get nodeBytesMax(): number {
    const { streamNodeMaxBytes } = this.limits
    return streamNodeMaxBytes === 0 ? NODE_BYTES_MAX : Math.min(streamNodeMaxBytes, NODE_BYTES_MAX)
  }

  /** The loaded last node gets no more entries: frees its spare room. */
  private fit(): void {
    const { node } = this
    const { total, capacity } = node
    if (this.arena.goodSize(NODE_HEAD + total) < capacity) this.rehouse(total)
  }

  /** Moves the loaded node, at the position of `nodes`, to a block for a listpack of `length` bytes. */
  private rehouse(length: number): void {
    const { node, nodes, arena } = this
    const { ref, capacity } = node
    this.touch(ref)
    nodes.replace(node.copied(length))
    if (arena.walks.size !== 0) arena.walks.entered(this.root, node.ref)
    arena.free(ref, capacity)
    this.addBytes(node.capacity - capacity)
    node.readMaster()
  }

  /** Makes room for `bytes` more bytes in the loaded node, at the position of `nodes`. */
  private reserve(bytes: number): void {
    const { node } = this
    const need = node.total + bytes
    const room = node.capacity - NODE_HEAD
    if (need <= room) return
    this.rehouse(Math.max(need, Math.min(2 * room, this.nodeBytesMax + FULL_SPARE, need + GROWTH_MAX)))
  }

  /** Creates a node with its master entry and room for `bound` bytes of entries. */
  private beginNode(id: StreamId, args: Args, from: number, bound: number): void {
    const { node, nodes } = this
    const { argc, buf, off, len } = args
    let names = 0
    for (let i = from; i < argc; i += 2) names += len[i]! + LP_OVERHEAD
    // It will probably become as large as the previous node, which is loaded: with that size it need not grow
    // and be copied.
    const before = nodes.last() === 0 ? 0 : Math.min(node.total, this.nodeBytesMax, GROWTH_MAX)
    const ref = node.create(Math.max(LP_EMPTY + names + NUMBERS + bound, before))
    id.store(node.words, node.w)
    lpInit(node.bytes, node.at)
    const { bytes } = node
    let p = node.at + LP_HEADER
    p += lpEncodeInteger(bytes, p, 0)
    p += lpEncodeInteger(bytes, p, 0)
    p += lpEncodeInteger(bytes, p, (argc - from) >>> 1)
    for (let i = from; i < argc; i += 2) p += lpEncode(bytes, p, buf, off[i]!, len[i]!)
    p += lpEncodeInteger(bytes, p, 0)
    node.extend(p - node.at - LP_HEADER, ((argc - from) >>> 1) + 4)
    this.registry.edges += edgesOf(bytes, node.at).length
    node.readMaster()
    nodes.find(id)
    nodes.insert(ref)
    if (this.arena.walks.size !== 0) this.arena.walks.entered(this.root, ref)
    this.addBytes(node.capacity)
  }

  /** Whether an entry has the fields of the master entry, in the same order. */
  private hasFields(args: Args, from: number): boolean {
    const { node, element } = this
    const { argc, buf, off, len } = args
    if (argc - from !== 2 * node.fieldCount) return false
    const { bytes } = node
    let p = node.fieldsAt
    for (let i = from; i < argc; i += 2) {
      lpRead(bytes, p, element)
      if (!equalBytes(element.bytes, element.off, element.len, buf, off[i]!, len[i]!)) return false
      p = lpNext(bytes, p)
    }
    return true
  }

  /** Writes an entry to the loaded node; returns its size. */
  private encode(
    bytes: Uint8Array,
    at: number,
    id: StreamId,
    args: Args,
    from: number,
    same: boolean,
  ): number {
    const { argc, buf, off, len } = args
    const { words, w } = this.node
    const pairs = (argc - from) >>> 1
    let p = at
    p += lpEncodeInteger(bytes, p, same ? SAME_FIELDS : 0)
    p += encodeDifference(bytes, p, id.msHigh, id.msLow, words[w]!, words[w + 1]!)
    p += encodeDifference(bytes, p, id.seqHigh, id.seqLow, words[w + 2]!, words[w + 3]!)
    if (!same) p += lpEncodeInteger(bytes, p, pairs)
    for (let i = same ? from + 1 : from; i < argc; i += same ? 2 : 1) {
      p += lpEncode(bytes, p, buf, off[i]!, len[i]!)
    }
    return p + lpEncodeInteger(bytes, p, same ? pairs + 3 : 2 * pairs + 4) - at
  }

  /**
   * Adds a whole valid listpack as a node, at the position for its ID: for RDB. False when that ID exists.
   */
  adoptNode(id: StreamId, bytes: Uint8Array, off: number, len: number): boolean {
    const { node, nodes } = this
    if (nodes.find(id)) return false
    const ref = node.create(len)
    id.store(node.words, node.w)
    copyBytes(bytes, off, node.bytes, node.at, len)
    this.registry.edges += edgesOf(bytes, off).length
    nodes.insert(ref)
    this.addBytes(node.capacity)
    return true
  }

  /** Counts the entries in all nodes; -1 when a node does not begin after the end of the previous one. */
  countOrdered(): number {
    const { cursor, nodes } = this
    let count = 0
    let first = true
    for (let ref = nodes.first(); ref !== 0; ref = nodes.next()) {
      if (!first && nodes.compare(cursor.id, ref) >= 0) return -1
      first = false
      cursor.enter(ref)
      count += cursor.node.live
      cursor.toEnd()
      if (!cursor.stepBack()) cursor.id.load(cursor.node.words, cursor.node.w)
    }
    return count
  }

  // Taking away
  // ---------------------------------------------------------------------------------------------------------

  /** Deletes the entry with this ID; false when it does not exist. The caller must update the first ID. */
  remove(id: StreamId): boolean {
    const { cursor, node } = this
    if (!cursor.find(id)) return false
    node.load(cursor.node.ref)
    node.readMaster()
    if (node.live === 1) this.removeNode()
    else {
      this.touch(node.ref)
      node.bytes[cursor.flagsAt]! |= DELETED
      this.changeCounts(node.live - 1, node.deleted + 1)
    }
    this.length--
    return true
  }

  /** Changes the numbers of entries in the loaded node, at the position of `nodes`. */
  private changeCounts(live: number, deleted: number): void {
    const { node } = this
    if (!node.hasSpare) this.rehouse(node.total + NUMBERS)
    node.setCounts(live, deleted)
  }

  /** Must be called when the loaded node leaves its stream. */
  protected forgetEdges(): void {
    const { node, registry } = this
    if (registry.edges > 0) registry.edges -= edgesOf(node.bytes, node.at).length
  }

  /** Frees the loaded node, at the position of `nodes`. */
  private removeNode(): void {
    const { node, nodes, arena } = this
    const { capacity } = node
    nodes.remove()
    this.forgetEdges()
    if (arena.walks.size === 0 || !arena.walks.keeps(this.root, node.ref)) node.free()
    this.addBytes(-capacity)
  }

  /**
   * Removes entries from the beginning until `maxLength` are left, or with `minId`, those before it. If
   * `approximate`, removes only whole nodes, and at most `limit` entries (0: any number). Returns how many
   * were removed.
   */
  trim(maxLength: number, minId: StreamId | null, approximate: boolean, limit: number): number {
    const { node, nodes } = this
    let gone = 0
    for (let ref = nodes.first(); ref !== 0; ref = nodes.first()) {
      if (minId === null && this.length <= maxLength) break
      node.load(ref)
      node.readMaster()
      const { live } = node
      if (limit > 0 && gone + live > limit) break
      const whole = minId === null ? this.length - live >= maxLength : this.endsBefore(minId)
      if (!whole) {
        if (!approximate) gone += this.trimNode(maxLength, minId)
        break
      }
      this.removeNode()
      this.length -= live
      gone += live
    }
    if (gone > 0) this.findFirst()
    return gone
  }

  /**
   * Removes entries for which `mayGo` returns true from the beginning until `maxLength` are left, or with
   * `minId`, those before it; with a `limit` (0: none) only from nodes that together have at most that many.
   * Like Redis 8.2, stops at the first node that could not be removed whole even if `mayGo` allowed it for
   * all its entries. Returns the removed IDs.
   */
  trimSome(
    maxLength: number,
    minId: StreamId | null,
    limit: number,
    mayGo: (id: StreamId) => boolean,
  ): StreamId[] {
    const { cursor, node, nodes } = this
    const gone: StreamId[] = []
    const nodeId = new StreamId()
    for (let ref = nodes.first(); ref !== 0; ref = nodes.findNext(nodeId)) {
      if (minId === null && this.length <= maxLength) break
      node.load(ref)
      node.readMaster()
      nodeId.load(node.words, node.w)
      if (limit > 0 && gone.length + node.live > limit) break
      const whole = minId === null ? this.length - node.live >= maxLength : this.endsBefore(minId)
      const some: StreamId[] = []
      cursor.enter(ref)
      while (cursor.step()) {
        const { id } = cursor
        if (minId === null ? this.length - some.length <= maxLength : id.compare(minId) >= 0) break
        if (!cursor.isDeleted && mayGo(id)) some.push(id.copy())
      }
      for (const id of some) {
        this.remove(id)
        gone.push(id)
      }
      if (!whole) break
    }
    if (gone.length > 0) this.findFirst()
    return gone
  }

  /** Whether all entries of the loaded node, including deleted ones, are before an ID. */
  private endsBefore(id: StreamId): boolean {
    const { cursor, node } = this
    cursor.enter(node.ref)
    cursor.toEnd()
    return !cursor.stepBack() || cursor.id.compare(id) < 0
  }

  /** Deletes the first entries of the loaded node, and the node with its last; returns how many. */
  private trimNode(maxLength: number, minId: StreamId | null): number {
    const { cursor, node } = this
    const { live, deleted } = node
    this.touch(node.ref)
    cursor.enter(node.ref)
    let gone = 0
    while (cursor.step()) {
      if (minId === null ? this.length <= maxLength : cursor.id.compare(minId) >= 0) break
      if (cursor.isDeleted) continue
      node.bytes[cursor.flagsAt]! |= DELETED
      this.length--
      gone++
    }
    if (gone === live) this.removeNode()
    else this.changeCounts(live - gone, deleted + gone)
    return gone
  }

  /** Sets the first ID to that of the first existing entry, 0-0 when there is none. */
  findFirst(): void {
    const { cursor, id } = this
    id.setNumbers(0, 0)
    if (this.length > 0) {
      cursor.start(null, null, false)
      if (cursor.next()) id.set(cursor.id)
    }
    this.setFirst(id)
  }

  /** Copies the highest or lowest ID of the existing entries to `id`; false when there are none. */
  edge(first: boolean, id: StreamId): boolean {
    const { cursor } = this
    cursor.start(null, null, !first)
    if (!cursor.next()) return false
    id.set(cursor.id)
    return true
  }

  /** Must be called before a node changes in place or is removed. */
  protected touch(ref: number): void {
    const { walks } = this.arena
    if (walks.size !== 0) walks.changing(this.root, ref)
  }
}

/** Writes the difference of two 64-bit numbers as an element. */
function encodeDifference(
  bytes: Uint8Array,
  p: number,
  high: number,
  low: number,
  baseHigh: number,
  baseLow: number,
): number {
  const borrow = low >>> 0 < baseLow >>> 0 ? 1 : 0
  return lpEncodeInt64(bytes, p, (low - baseLow) | 0, (high - baseHigh - borrow) | 0)
}
