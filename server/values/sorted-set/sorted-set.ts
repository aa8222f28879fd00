/**
 * Sorted sets: a small one is packed in a listpack (`sorted-packed.ts`); a large one is a table of members
 * (`member-table.ts`), whose entries hold the scores, and a tree over these entries (`sorted-tree.ts`), whose
 * root is part of the table's. One object serves all values: call `open` before use.
 *
 * Ranges of every kind (by rank, score, member) are converted to ranges of ranks, and are walked from a rank
 * on.
 */

import type { ReplyWriter } from '../../../shared/resp/reply-writer.ts'
import type { Arena } from '../../memory/arena.ts'
import { byteIndex, doubleIndex, segmentIndex } from '../../memory/reference.ts'
import type { Limits } from '../limits.ts'
import { LP_EMPTY, lpInit } from '../packed/listpack.ts'
import { EDGE_MIN, isEdge } from '../packed/listpack-entry.ts'
import { Slice } from '../slice.ts'
import { contentAt, readLength } from '../table/member-entry.ts'
import { ROOT_BYTES } from '../table/member-segments.ts'
import { MemberTable, ZSET_KIND } from '../table/member-table.ts'
import { LARGE, readRoot, type ValueOwner, writeRoot } from '../value-owner.ts'
import { PackedSortedSets } from './sorted-packed.ts'
import { TREE_ROOT_BYTES } from './sorted-shape.ts'
import { SortedTree } from './sorted-tree.ts'

/** Redis never packs more bytes than this, whatever the limits. */
const PACKED_MAX = 1 << 30
/** Bytes of an entry before its member. */
const SCORE_BYTES = 8
export const TREE_WORD: number = ROOT_BYTES >>> 2

export class SortedSets {
  readonly arena: Arena
  readonly limits: Limits
  /** The item that `at`, `forward`, `backward` or `walk` moved to; `find` sets only the score. */
  readonly element: Slice
  score: number
  private owner!: ValueOwner
  private large: boolean
  private readonly packed: PackedSortedSets
  readonly table: MemberTable
  private readonly tree: SortedTree
  /** For measurements while another set is open. */
  private idle: MemberTable | null
  /** The entry that `find` found. */
  private found: number

  constructor(arena: Arena, limits: Limits) {
    this.arena = arena
    this.limits = limits
    this.element = new Slice()
    this.packed = new PackedSortedSets(this.element)
    this.table = new MemberTable(arena, ZSET_KIND)
    this.tree = new SortedTree(arena)
    this.idle = null
    this.score = 0
    this.large = false
    this.found = 0
  }

  /** Creates another object of this kind, to read a second sorted set at the same time. */
  another(): SortedSets {
    return new SortedSets(this.arena, this.limits)
  }

  /**
   * Opens the value of the loaded record. It stays valid for reading while other keys are looked up, as long
   * as the sorted set itself does not change.
   */
  open(owner: ValueOwner): void {
    const { records } = owner
    this.owner = owner
    this.large = (records.meta & LARGE) !== 0
    if (this.large) this.openRoot(readRoot(records.valueBytes, records.valueAt))
    else this.packed.open(owner)
  }

  private openRoot(root: number): void {
    this.table.open(root)
    this.tree.open(this.table.rootWords, this.table.rootAt + TREE_WORD)
  }

  /**
   * Turns the value of a new record, of LP_EMPTY bytes, into an empty sorted set and opens it. `members` and
   * `length`, the expected number of members and the length of one, decide whether it begins packed.
   */
  create(owner: ValueOwner, members: number, length: number): void {
    lpInit(owner.records.valueBytes, owner.records.valueAt)
    owner.setEncoding(0)
    this.open(owner)
    if (members > this.limits.zsetMaxListpackEntries || !this.mayPack(length)) {
      this.convert(members)
    }
  }

  /** Prepares for `members` more members: converts a packed set that could not hold them. */
  expect(members: number): void {
    if (!this.large && members > this.limits.zsetMaxListpackEntries) this.convert(members)
  }

  /** Prepares a LARGE set that is certain to reach `count` members. */
  reserve(count: number): void {
    if (this.large) this.table.reserve(count)
  }

  length(): number {
    return this.large ? this.table.count : this.packed.length()
  }

  // Members
  // ---------------------------------------------------------------------------------------------------------

  /** Finds a member; false when it does not exist. */
  find(buf: Uint8Array, off: number, len: number): boolean {
    if (!this.large) {
      const found = this.packed.find(buf, off, len)
      if (found) this.score = this.packed.score
      return found
    }
    const ref = this.table.find(buf, off, len)
    if (ref === 0) return false
    this.found = ref
    this.score = this.arena.doubles[segmentIndex(ref)]![doubleIndex(ref)]!
    return true
  }

  /** Adds a member; false when it already exists. Fastest if members come in order, either way. */
  add(buf: Uint8Array, off: number, len: number, score: number): boolean {
    if (this.find(buf, off, len)) return false
    if (this.large) this.link(score, this.newEntry(score, buf, off, len))
    else this.insert(score, buf, off, len)
    return true
  }

  /** Adds the member that `find` has just missed. */
  insert(score: number, buf: Uint8Array, off: number, len: number): void {
    if (!this.large) {
      if (this.fits(len)) return this.packed.add(score, buf, off, len)
      this.convert(0)
      this.table.find(buf, off, len)
    }
    this.tree.insert(score, this.newEntry(score, buf, off, len))
    this.account()
  }

  /** Fills an empty set with a range of another, if that can stay packed; false otherwise. */
  fillPacked(source: SortedSets, rank: number, count: number): boolean {
    const { zsetMaxListpackEntries: entries, zsetMaxListpackValue: longest } = this.limits
    if (this.large || count > entries || count * longest > PACKED_MAX / 2) return false
    source.at(rank)
    for (let i = 0; i < count; i++, source.forward()) if (!this.mayPack(source.element.len)) return false
    this.arena.demand()
    source.at(rank)
    this.packed.append(source, count)
    return true
  }

  /** A listpack is saved as it is, and no form of an edge suits every peer (`packed/edges.ts`). */
  private mayPack(len: number): boolean {
    return len <= this.limits.zsetMaxListpackValue && !isEdge(len)
  }

  private fits(len: number): boolean {
    const { limits, packed } = this
    return (
      packed.length() < limits.zsetMaxListpackEntries &&
      this.mayPack(len) &&
      packed.size() + len <= PACKED_MAX
    )
  }

  private newEntry(score: number, buf: Uint8Array, off: number, len: number): number {
    const ref = this.table.insert(buf, off, len, 0)
    this.arena.doubles[segmentIndex(ref)]![doubleIndex(ref)] = score
    return ref
  }

  /** Puts an entry of the table into the tree; see `SortedTree.extend`. */
  link(score: number, ref: number): void {
    this.tree.extend(score, ref)
    this.account()
  }

  /** Adds the growth of the tree to the size that the table stores. */
  private account(): void {
    const { tree } = this
    if (tree.grown === 0) return
    this.table.addBytes(tree.grown)
    tree.grown = 0
  }

  /** Changes the score of the found member. */
  update(score: number): void {
    if (!this.large) return this.packed.update(score)
    const ref = this.found
    this.table.touch(ref)
    this.tree.move(this.score, score, ref)
    this.arena.doubles[segmentIndex(ref)]![doubleIndex(ref)] = score
    this.account()
  }

  /** Removes the found member. */
  remove(): void {
    if (!this.large) return this.packed.remove(1)
    this.tree.remove(this.score, this.found)
    this.table.remove()
    this.account()
  }

  /** The rank of the found member. */
  rank(): number {
    return this.large ? this.tree.rankOf(this.score, this.found) : this.packed.rank()
  }

  // Ranges
  // ---------------------------------------------------------------------------------------------------------
  // -

  /** Number of members below a score, or with `after`, at or below it. */
  rankOfScore(score: number, after: boolean): number {
    return this.large ? this.tree.seekScore(score, after) : this.packed.rankOfScore(score, after)
  }

  /** `rankOfScore` for members, when all scores are the same. */
  rankOfMember(buf: Uint8Array, off: number, len: number, after: boolean): number {
    return this.large
      ? this.tree.seekMember(buf, off, len, after)
      : this.packed.rankOfMember(buf, off, len, after)
  }

  /** Removes the current item, to which `at` must just have moved. */
  removeHere(): void {
    if (!this.large) return this.packed.remove(1)
    const { tree, table } = this
    const ref = tree.ref()
    tree.removeHere()
    table.findRef(ref)
    table.remove()
    this.account()
  }

  /** Removes `n` members from a rank on; the set must have that many. */
  removeRange(rank: number, n: number): void {
    if (!this.large) {
      this.packed.seek(rank)
      this.packed.remove(n)
      return
    }
    const { tree, table } = this
    while (n > 0) {
      const taken = tree.cut(rank, n)
      for (let i = 0; i < taken; i++) {
        table.findRef(tree.cutRefs[i]!)
        table.remove()
      }
      n -= taken
    }
    this.account()
  }

  /**
   * Replies with `count` members from a rank on, which must exist, in reverse order if `reverse`; with their
   * scores, not as pairs, if `scores` is set, as in RESP2.
   */
  replyRange(reply: ReplyWriter, from: number, count: number, reverse: boolean, withScores: boolean): void {
    const first = reverse ? from + count - 1 : from
    if (!this.large) return this.packed.reply(reply, first, count, reverse, withScores)
    if (!(withScores && reply.resp3)) {
      this.tree.seekRank(first)
      this.tree.reply(reply, count, reverse, withScores)
      return
    }
    this.at(first)
    for (let left = count; ;) {
      this.replyItem(reply, withScores)
      if (--left === 0) return
      if (reverse) this.backward()
      else this.forward()
    }
  }

  /** Replies with the current item; in RESP3, member and score are a pair. */
  replyItem(reply: ReplyWriter, withScore: boolean): void {
    const { element } = this
    if (withScore && reply.resp3) reply.array(2)
    reply.bulk(element.bytes, element.off, element.len)
    if (withScore) reply.double(this.score)
  }

  /** Moves to the item at a rank, which must exist. */
  at(rank: number): void {
    if (this.large) this.tree.seekRank(rank)
    else this.packed.seek(rank)
    this.load()
  }

  /** Moves to the next item; false at the end. */
  forward(): boolean {
    if (!(this.large ? this.tree.step(false) : this.packed.next())) return false
    this.load()
    return true
  }

  /** Moves to the previous item; false at the beginning. */
  backward(): boolean {
    if (!(this.large ? this.tree.step(true) : this.packed.previous())) return false
    this.load()
    return true
  }

  private load(): void {
    if (this.large) {
      this.loadEntry(this.tree.ref())
      return
    }
    this.packed.load()
    this.score = this.packed.score
  }

  /** Loads an entry that `scan` emitted. */
  loadEntry(ref: number): void {
    const { element } = this
    const bytes = this.arena.bytes[segmentIndex(ref)]!
    const at = byteIndex(ref) + SCORE_BYTES
    element.bytes = bytes
    element.off = contentAt(bytes, at)
    element.len = readLength(bytes, at)
    this.score = this.arena.doubles[segmentIndex(ref)]![doubleIndex(ref)]!
  }

  /**
   * Loads the item at a position, 0 for the first; returns the next position, -1 when there was no item.
   * Positions are valid while the value does not change. Without `scored`, `score` may be left as it was.
   */
  walk(position: number, scored = true): number {
    if (this.large) return this.walkLarge(position)
    const { packed } = this
    if (!(position === 0 ? packed.first() : packed.goTo(position))) return -1
    if (scored) this.load()
    else packed.loadMember()
    packed.next()
    return packed.place
  }

  /**
   * The score of a small set's item that `walk` loaded, as the text in which it is stored: 17 digits if Redis
   * 7.0 wrote the set.
   */
  keptScore(): Slice {
    return this.packed.scoreBefore()
  }

  private walkLarge(position: number): number {
    const { tree } = this
    if (tree.count === 0) return -1
    if (position === 0) tree.seekRank(0)
    else {
      tree.goTo(position - 1)
      if (!tree.step(false)) return -1
    }
    this.load()
    return tree.mark() + 1
  }

  isLarge(): boolean {
    return this.large
  }

  /** One step of ZSCAN over a LARGE set; see `MemberTable.scan`. */
  scan(cursor: number, emit: (ref: number) => void): number {
    return this.table.scan(cursor, emit)
  }

  // Scores alone: for who looks at many items and takes few, without what an entry's memory costs
  // ----------------------------------------------------------------------------------------------------

  /** Moves to the first item at or above a score and sets only `score`. False when there is none. */
  seekScore(score: number): boolean {
    if (!this.large) {
      if (!this.packed.seekScore(score)) return false
      this.load()
      return true
    }
    if (this.tree.count === 0) return false
    this.tree.toScore(score, false)
    return this.scoreHere(this.tree.here())
  }

  /** Moves to the next item, like `seekScore`. */
  nextScore(): boolean {
    return this.large ? this.scoreHere(this.tree.next()) : this.forward()
  }

  private scoreHere(is: boolean): boolean {
    if (is) this.score = this.tree.score()
    return is
  }

  /** Loads the item that `seekScore` or `nextScore` moved to. */
  takeHere(): void {
    if (this.large) this.loadEntry(this.tree.ref())
  }

  // Encodings
  // -------------------------------------------------------------------------------------------------------

  /** Converts a packed set to a LARGE one. */
  private convert(members: number): void {
    const { owner, packed, table, tree } = this
    const { records } = owner
    const root = table.create(TREE_ROOT_BYTES, Math.max(members, packed.length() + 1))
    tree.open(table.rootWords, table.rootAt + TREE_WORD)
    if (packed.first()) {
      do {
        packed.load()
        const { bytes, off, len } = packed.element
        table.find(bytes, off, len)
        this.link(packed.score, this.newEntry(packed.score, bytes, off, len))
      } while (packed.next())
    }
    owner.resizeValue(4)
    writeRoot(records.valueBytes, records.valueAt, root)
    owner.setEncoding(LARGE)
    this.large = true
  }

  /**
   * Packs a LARGE set if it is small enough, with `longest` as the length of its longest member: used for
   * stored results.
   */
  pack(longest: number): void {
    const { limits, owner, table, packed } = this
    if (!this.large || table.count > limits.zsetMaxListpackEntries) return
    if (longest > limits.zsetMaxListpackValue || longest >= EDGE_MIN) return
    const { root } = table
    owner.resizeValue(LP_EMPTY)
    lpInit(owner.records.valueBytes, owner.records.valueAt)
    packed.open(owner)
    if (table.count > 0) this.at(0)
    packed.append(this, table.count)
    owner.setEncoding(0)
    while (!this.dismantle(root, 1 << 20));
    this.open(owner)
  }

  /**
   * Frees about `budget` members of a LARGE set that no record contains any more; true when nothing is left.
   */
  dismantle(root: number, budget: number): boolean {
    this.openRoot(root)
    const done = this.tree.dismantle(budget)
    this.tree.grown = 0
    return done && this.table.dismantle(root, budget, TREE_ROOT_BYTES)
  }

  /** Size in bytes of a LARGE set in the arena. */
  footprint(root: number): number {
    this.idle ??= new MemberTable(this.arena, ZSET_KIND)
    this.idle.open(root)
    return this.idle.bytes()
  }
}
