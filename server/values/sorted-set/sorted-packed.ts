/**
 * A small sorted set: a listpack of members and scores in turn, in order of score and then member, byte for
 * byte like Redis 7.2's. A whole score is an integer entry (so -0 becomes 0), any other the text of its
 * reply. One object serves all values; positions are relative to the start of the listpack.
 */
import { copyBytes } from '../../../shared/bytes/copy.ts'
import { parseDouble, writeDouble } from '../../../shared/bytes/double.ts'
import { compareBytes } from '../../../shared/bytes/text.ts'
import { viewedBuffer, withView } from '../../../shared/bytes/view.ts'
import type { ReplyWriter } from '../../../shared/resp/reply-writer.ts'
import {
  INT64_TEXT_MAX,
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
  lpPrev,
  lpRead,
  lpSeek,
  lpSplice,
  lpTotal,
} from '../packed/listpack.ts'
import { replyEntry } from '../packed/listpack-reply.ts'
import { Slice } from '../slice.ts'
import type { ValueOwner } from '../value-owner.ts'

/** The largest entry of a score, in bytes. */
const SCORE_ROOM = 48
const NO_BYTES: Uint8Array = Buffer.alloc(0)
/** `append` resizes the value once for about so many bytes. */
const APPENDED_BYTES = 4096

interface Items {
  readonly element: Slice
  readonly score: number
  forward(): boolean
}

export class PackedSortedSets {
  private owner!: ValueOwner
  /** Position of the value, valid for reading while other keys are looked up. */
  private bytes: Uint8Array
  private at: number
  /** The current item: the position of its member, and its score. */
  place: number
  score: number
  readonly element: Slice
  private readonly other: Slice
  private readonly scoreSlice: Slice
  /** The last member searched for, as an entry, followed by its score once `add` has written it. */
  private encoded: Uint8Array
  private encodedLength: number
  private readonly digits: Uint8Array

  constructor(element: Slice) {
    this.bytes = NO_BYTES
    this.at = 0
    this.place = 0
    this.score = 0
    this.element = element
    this.other = new Slice()
    this.scoreSlice = new Slice()
    this.encoded = withView(Buffer.alloc(256))
    this.encodedLength = 0
    this.digits = withView(Buffer.alloc(SCORE_ROOM))
  }

  open(owner: ValueOwner): void {
    this.owner = owner
    this.reload()
  }

  private reload(): void {
    const { records } = this.owner
    this.bytes = records.valueBytes
    this.at = records.valueAt
  }

  length(): number {
    return lpCount(this.bytes, this.at) >>> 1
  }

  /** Size of the listpack in bytes. */
  size(): number {
    return lpTotal(this.bytes, this.at)
  }

  /** Moves to the first item; false when there is none. */
  first(): boolean {
    this.place = LP_HEADER
    return this.bytes[this.at + LP_HEADER] !== LP_END
  }

  /** Moves to a position; false when it is the end. */
  goTo(place: number): boolean {
    this.place = place
    return this.bytes[this.at + place] !== LP_END
  }

  /** Moves to a member; false when it does not exist. */
  find(buf: Uint8Array, off: number, len: number): boolean {
    const { bytes, at } = this
    this.encodedLength = 0
    // Only an integer's entry may be shorter than its text: any other text longer than the value is not in
    // it.
    if (len > INT64_TEXT_MAX && len > lpTotal(bytes, at)) return false
    this.encode(buf, off, len)
    const p = lpFind(bytes, at, this.encoded, 0, this.encodedLength, 1)
    if (p < 0) return false
    this.place = p - at
    this.score = this.scoreAt(bytes, lpNext(bytes, p))
    return true
  }

  /** The score in the entry at `p`. */
  private scoreAt(bytes: Uint8Array, p: number): number {
    const whole = lpInteger(bytes, p)
    if (!Number.isNaN(whole)) return whole
    const slice = this.scoreSlice
    lpRead(bytes, p, slice)
    const score = parseDouble(slice.bytes, slice.off, slice.len)
    return Number.isNaN(score) ? 0 : score
  }

  /** The score before the current position, as the text in which it is stored. */
  scoreBefore(): Slice {
    const { bytes, scoreSlice } = this
    lpRead(bytes, lpPrev(bytes, this.at + this.place), scoreSlice)
    return scoreSlice
  }

  /** Adds the member `buf[off, off + len)`, which `find` has just missed. */
  add(score: number, buf: Uint8Array, off: number, len: number): void {
    if (this.encodedLength === 0) this.encode(buf, off, len)
    const size = this.encodedLength + this.encodeScore(score, this.encodedLength)
    this.insertAt(this.placeFor(score, buf, off, len), size)
  }

  /** Appends `count` items that are greater than all others: those of a set from its current one on. */
  append(items: Items, count: number): void {
    for (let size = 0, n = 1; count > 0; n++) {
      const { bytes, off, len } = items.element
      if (size + len + LP_OVERHEAD + SCORE_ROOM > this.encoded.length) {
        const before = this.encoded
        this.makeRoom(size + len)
        copyBytes(before, 0, this.encoded, 0, size)
      }
      size += lpEncode(this.encoded, size, bytes, off, len)
      size += this.encodeScore(items.score, size)
      if (--count > 0) items.forward()
      if (count > 0 && size < APPENDED_BYTES) continue
      this.insertAt(this.size() - 1, size, n)
      size = n = 0
    }
  }

  private encode(buf: Uint8Array, off: number, len: number): void {
    this.makeRoom(len)
    this.encodedLength = lpEncode(this.encoded, 0, buf, off, len)
  }

  private makeRoom(len: number): void {
    const room = len + LP_OVERHEAD + SCORE_ROOM
    if (room > this.encoded.length) this.encoded = viewedBuffer(room * 2)
  }

  /** Inserts the `size` encoded bytes of `items` items at a position. */
  private insertAt(place: number, size: number, items = 1): void {
    const p = lpSplice(this.owner, place, 0, 0, size, 2 * items)
    this.reload()
    copyBytes(this.encoded, 0, this.bytes, p, size)
  }

  /** Writes the entry of a score at `encoded[at]`; returns its size. */
  private encodeScore(score: number, at: number): number {
    if (Number.isSafeInteger(score)) return lpEncodeInteger(this.encoded, at, score)
    const length = writeDouble(this.digits, 0, score)
    return lpEncode(this.encoded, at, this.digits, 0, length)
  }

  /** The position for an item: that of the first greater one, or the end. */
  private placeFor(score: number, buf: Uint8Array, off: number, len: number): number {
    const { bytes, at } = this
    const end = at + lpTotal(bytes, at) - 1
    const { other } = this
    let p = at + LP_HEADER
    // Items often come in order.
    if (p < end && this.scoreAt(bytes, lpPrev(bytes, end)) < score) return end - at
    while (p < end) {
      const scoreAt = lpNext(bytes, p)
      const here = this.scoreAt(bytes, scoreAt)
      if (here > score) break
      if (here === score) {
        lpRead(bytes, p, other)
        if (compareBytes(other.bytes, other.off, other.len, buf, off, len) > 0) break
      }
      p = lpNext(bytes, scoreAt)
    }
    return p - at
  }

  /** Changes the score of the current member. */
  update(score: number): void {
    const { bytes, at } = this
    const p = at + this.place
    const scoreAt = lpNext(bytes, p)
    if (this.staysInPlace(bytes, p, score)) {
      const size = this.encodeScore(score, 0)
      const target = lpSplice(this.owner, scoreAt - at, lpEntrySize(bytes, scoreAt), 1, size, 1)
      this.reload()
      for (let i = 0; i < size; i++) this.bytes[target + i] = this.encoded[i]!
      return
    }
    const { element } = this
    lpRead(bytes, p, element)
    const memberSize = scoreAt - p
    this.makeRoom(memberSize)
    copyBytes(bytes, p, this.encoded, 0, memberSize)
    const size = memberSize + this.encodeScore(score, memberSize)
    const wasAt = this.place
    const oldSize = lpNext(bytes, scoreAt) - p
    // The member does not count itself: the position after its old item is right once that is removed.
    const place = this.placeFor(score, element.bytes, element.off, element.len)
    lpSplice(this.owner, wasAt, oldSize, 2, 0, 0)
    this.insertAt(place > wasAt ? place - oldSize : place, size)
  }

  /**
   * Whether the item at `p` keeps its position with another score; false when the score equals a neighbour's.
   */
  private staysInPlace(bytes: Uint8Array, p: number, score: number): boolean {
    const next = lpNext(bytes, lpNext(bytes, p))
    if (bytes[next] !== LP_END && this.scoreAt(bytes, lpNext(bytes, next)) <= score) return false
    const first = this.at + LP_HEADER
    return p === first || this.scoreAt(bytes, lpPrev(bytes, p)) < score
  }

  /** Removes `n` items, beginning with the current one. */
  remove(n: number): void {
    const { bytes, at } = this
    let p = at + this.place
    for (let i = 2 * n; i > 0; i--) p = lpNext(bytes, p)
    lpSplice(this.owner, this.place, p - at - this.place, 2 * n, 0, 0)
    this.reload()
  }

  /** The rank of the current member. */
  rank(): number {
    const { bytes, at } = this
    const place = at + this.place
    let rank = 0
    for (let p = at + LP_HEADER; p !== place; p = lpNext(bytes, lpNext(bytes, p))) rank++
    return rank
  }

  /** Number of items below a score, or with `after`, at or below it. */
  rankOfScore(score: number, after: boolean): number {
    if (score === Infinity && after) return this.length()
    const { bytes, at } = this
    let rank = 0
    for (let p = at + LP_HEADER; bytes[p] !== LP_END; rank++) {
      const scoreAt = lpNext(bytes, p)
      const here = this.scoreAt(bytes, scoreAt)
      if (here > score || (here === score && !after)) break
      p = lpNext(bytes, scoreAt)
    }
    return rank
  }

  /** Moves to the first item at or above a score; false when there is none. */
  seekScore(score: number): boolean {
    const { bytes, at } = this
    let p = at + LP_HEADER
    while (bytes[p] !== LP_END) {
      const scoreAt = lpNext(bytes, p)
      if (this.scoreAt(bytes, scoreAt) >= score) break
      p = lpNext(bytes, scoreAt)
    }
    return this.goTo(p - at)
  }

  /** `rankOfScore` for members, when all scores are the same. */
  rankOfMember(buf: Uint8Array, off: number, len: number, after: boolean): number {
    const { bytes, at } = this
    const { other } = this
    let rank = 0
    for (let p = at + LP_HEADER; bytes[p] !== LP_END; rank++) {
      lpRead(bytes, p, other)
      const order = compareBytes(other.bytes, other.off, other.len, buf, off, len)
      if (order > 0 || (order === 0 && !after)) break
      p = lpNext(bytes, lpNext(bytes, p))
    }
    return rank
  }

  // The position
  // --------------------------------------------------------------------------------------------------------

  /** Moves to the item at a rank, which must exist. */
  seek(rank: number): void {
    const { bytes, at } = this
    this.place = lpSeek(bytes, at, 2 * rank) - at
  }

  /** Moves to the next item; false at the end. */
  next(): boolean {
    const { bytes, at } = this
    const p = lpNext(bytes, lpNext(bytes, at + this.place))
    this.place = p - at
    return bytes[p] !== LP_END
  }

  /** Moves to the previous item; false at the beginning. */
  previous(): boolean {
    if (this.place === LP_HEADER) return false
    const { bytes, at } = this
    this.place = lpPrev(bytes, lpPrev(bytes, at + this.place)) - at
    return true
  }

  /** Replies with `count` items from a rank on, which must exist; like `SortedSets.replyItem` for each. */
  reply(reply: ReplyWriter, rank: number, count: number, reverse: boolean, withScores: boolean): void {
    const { bytes } = this
    for (let p = lpSeek(bytes, this.at, 2 * rank); ;) {
      const scoreAt = lpNext(bytes, p)
      if (withScores && reply.resp3) reply.array(2)
      replyEntry(reply, bytes, p)
      if (withScores) reply.double(this.scoreAt(bytes, scoreAt))
      if (--count === 0) return
      p = reverse ? lpPrev(bytes, lpPrev(bytes, p)) : lpNext(bytes, scoreAt)
    }
  }

  loadMember(): void {
    lpRead(this.bytes, this.at + this.place, this.element)
  }

  /** Reads the current item into `element` and `score`. */
  load(): void {
    const { bytes, at } = this
    const p = at + this.place
    lpRead(bytes, p, this.element)
    this.score = this.scoreAt(bytes, lpNext(bytes, p))
  }
}
