/**
 * Reads a list in either form: a listpack in the record, or a quicklist. A cursor points at one element:
 * `seek` and `seekEnd` position it, `next` and `previous` move it, `read` loads the element. Adding and
 * removing elements except through the cursor invalidates it.
 */

import { copyBytes } from '../../../shared/bytes/copy.ts'
import { withView } from '../../../shared/bytes/view.ts'
import type { ReplyWriter } from '../../../shared/resp/reply-writer.ts'
import type { Arena } from '../../memory/arena.ts'
import type { Limits } from '../limits.ts'
import {
  LP_HEADER,
  LP_OVERHEAD,
  lpCount,
  lpEncode,
  lpIsInteger,
  lpMatch,
  lpNext,
  lpPrev,
  lpRead,
  lpSeek,
} from '../packed/listpack.ts'
import { replyEntry } from '../packed/listpack-reply.ts'
import { Slice } from '../slice.ts'
import { LARGE, readRoot, type ValueOwner, type View } from '../value-owner.ts'
import { Quicklist } from './quicklist.ts'
import { NODE_MAX } from './quicklist-node.ts'

/** The position after the last element; see `walk`. */
const WALK_END = 1
/** A position in a quicklist is the node times this, plus the offset in the node. */
const NODE_SPAN = NODE_MAX * 2
const NEAR = 256
/** For elements of up to this many bytes, the encoded search element is kept in a permanent buffer. */
const SCRATCH_BYTES = 8192

export class ListCursor {
  readonly limits: Limits
  readonly quicklist: Quicklist
  /** The element that was read last. */
  readonly element: Slice
  protected owner!: ValueOwner
  protected view!: View
  protected large: boolean
  /** Bytes and bounds of the current listpack or node, and the cursor's position in it. */
  protected bytes: Uint8Array
  protected low: number
  protected high: number
  protected p: number
  private readonly scratch: Uint8Array
  /** The element to search for (`aim`), encoded. */
  private sought: Uint8Array
  private soughtSize: number

  constructor(arena: Arena, limits: Limits) {
    this.limits = limits
    this.quicklist = new Quicklist(arena)
    this.element = new Slice()
    this.large = false
    this.scratch = withView(Buffer.alloc(SCRATCH_BYTES + LP_OVERHEAD))
    this.bytes = this.scratch
    this.low = 0
    this.high = 0
    this.p = 0
    this.sought = this.scratch
    this.soughtSize = 0
  }

  /** Opens the value of the loaded record. */
  open(owner: ValueOwner): void {
    const view = owner.records
    this.owner = owner
    this.view = view
    this.large = (view.meta & LARGE) !== 0
    if (this.large) this.quicklist.open(readRoot(view.valueBytes, view.valueAt))
  }

  /** Whether the list is a quicklist. */
  get isLarge(): boolean {
    return this.large
  }

  length(): number {
    return this.large ? this.quicklist.length : lpCount(this.view.valueBytes, this.view.valueAt)
  }

  /** Whether an element is only a few steps from an end. */
  isNear(index: number): boolean {
    return !this.large || Math.min(index, this.quicklist.length - 1 - index) < NEAR
  }

  // Moving
  // ---------------------------------------------------------------------------------------------------------

  /** Moves the cursor to the first or the last element; there must be one. */
  seekEnd(first: boolean): void {
    if (this.large) {
      this.p = this.quicklist.end(first)
      this.enterNode()
      return
    }
    this.enterPacked()
    this.p = first ? this.low : lpPrev(this.bytes, this.high)
  }

  protected enterPacked(): void {
    const { valueBytes, valueAt, valueLength } = this.view
    this.bytes = valueBytes
    this.low = valueAt + LP_HEADER
    this.high = valueAt + valueLength - 1
  }

  protected enterNode(): void {
    const { node } = this.quicklist
    this.bytes = node.bytes
    this.low = node.low
    this.high = node.high
  }

  /** Moves the cursor to the element with this index; false when there is none. */
  seek(index: number): boolean {
    if (this.large) {
      this.p = this.quicklist.seek(index)
      if (this.p >= 0) this.enterNode()
    } else {
      this.p = lpSeek(this.view.valueBytes, this.view.valueAt, index)
      this.enterPacked()
    }
    return this.p >= 0
  }

  /** Moves the cursor to the next element; false when there is none: then the cursor is invalid. */
  next(): boolean {
    this.p = lpNext(this.bytes, this.p)
    return this.p < this.high || (this.large && this.enterNext())
  }

  protected enterNext(): boolean {
    return this.enterBeside(this.quicklist.node.next, false)
  }

  /** Moves the cursor to the previous element; false when there is none: then the cursor is invalid. */
  previous(): boolean {
    if (this.p === this.low) return this.large && this.enterBeside(this.quicklist.node.prev, true)
    this.p = lpPrev(this.bytes, this.p)
    return true
  }

  /** Moves the cursor to the nearest element of an adjacent node; 0 is no node. */
  protected enterBeside(ref: number, backward: boolean): boolean {
    if (ref === 0) return false
    this.quicklist.node.load(ref)
    this.enterNode()
    this.p = backward ? lpPrev(this.bytes, this.high) : this.low
    return true
  }

  // The element under the cursor
  // ---------------------------------------------------------------------------------------------------------

  /** Replies with the current element. */
  reply(reply: ReplyWriter): void {
    replyEntry(reply, this.bytes, this.p)
  }

  /** Reads the current element into `element`. */
  read(): void {
    lpRead(this.bytes, this.p, this.element)
  }

  /** Copies the element that was read, so that it stays valid while lists change. */
  keep(): void {
    const { element } = this
    const { bytes, off, len } = element
    const copy = len <= SCRATCH_BYTES ? this.scratch : Buffer.allocUnsafe(len)
    copyBytes(bytes, off, copy, 0, len)
    element.set(copy, 0, len)
  }

  /** Whether the current element is stored as an integer. */
  get isInteger(): boolean {
    return lpIsInteger(this.bytes, this.p)
  }

  /** Sets the element that `matches` compares with. */
  aim(buf: Uint8Array, off: number, len: number): void {
    this.sought = len <= SCRATCH_BYTES ? this.scratch : Buffer.allocUnsafe(len + LP_OVERHEAD)
    this.soughtSize = lpEncode(this.sought, 0, buf, off, len)
  }

  matches(): boolean {
    return lpMatch(this.bytes, this.p, this.sought, 0, this.soughtSize)
  }

  // Whole lists
  // ---------------------------------------------------------------------------------------------------------

  /**
   * Reads the element at `position` into `element` and returns the position of the next one; -1 when there is
   * none at `position`. The first position is 0. Positions are valid until the list changes.
   */
  walk(position: number): number {
    if (position === WALK_END) return -1
    if (this.large) return this.walkNodes(position)
    const { valueBytes, valueAt, valueLength } = this.view
    const p = valueAt + Math.max(position, LP_HEADER)
    const end = valueAt + valueLength - 1
    if (p >= end) return -1
    lpRead(valueBytes, p, this.element)
    return lpNext(valueBytes, p) - valueAt
  }

  /** The position, for `walk`, of the element with this index, which must exist. */
  positionOf(index: number): number {
    this.seek(index)
    if (!this.large) return this.p - this.view.valueAt
    const { node } = this.quicklist
    return (node.ref >>> 0) * NODE_SPAN + (this.p - node.low)
  }

  private walkNodes(position: number): number {
    const { quicklist } = this
    const { node } = quicklist
    const at = position === 0 ? (quicklist.head >>> 0) * NODE_SPAN : position
    if (at === 0) return -1
    const ref = Math.floor(at / NODE_SPAN)
    node.load(ref | 0)
    const p = node.low + (at - ref * NODE_SPAN)
    lpRead(node.bytes, p, this.element)
    const q = lpNext(node.bytes, p)
    if (q < node.high) return at + (q - p)
    return node.next === 0 ? WALK_END : (node.next >>> 0) * NODE_SPAN
  }
}
