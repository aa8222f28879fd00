/**
 * Validates a node of a stream from outside: it must be a listpack with a master entry, followed by the
 * number of complete entries that the master entry states. The code for streams trusts its data.
 */
import {
  LP_END,
  lpFirst,
  lpHigh,
  lpInteger,
  lpIsInteger,
  lpLow,
  lpNext,
  lpValidate,
} from '../../values/packed/listpack.ts'
import { addDifference } from '../../values/stream/entry-cursor.ts'
import { StreamId } from '../../values/stream/stream-id.ts'
import { DELETED, SAME_FIELDS } from '../../values/stream/stream-node.ts'

/**
 * `spent`: valid, but all its entries are deleted. Some versions of XTRIM leave that; Redis 8.8 refuses it.
 */
type NodeState = 'whole' | 'spent' | 'empty' | 'damaged'

/** Validates the node with this ID. */
export function checkStreamNode(id: StreamId, bytes: Uint8Array, off: number, len: number): NodeState {
  if (!lpValidate(bytes, off, len, true)) return 'damaged'
  if (bytes[lpFirst(off)] === LP_END) return 'empty'
  const reading = new NodeReading(id, bytes, lpFirst(off))
  if (!reading.master() || !reading.entries()) return 'damaged'
  return lpInteger(bytes, lpFirst(off)) === 0 ? 'spent' : 'whole'
}

class NodeReading {
  private readonly node = new Int32Array(4)
  private readonly entry = new StreamId()
  private readonly last = new StreamId()
  private readonly bytes: Uint8Array
  private p: number
  private live = 0
  private deleted = 0
  private fields = 0

  constructor(id: StreamId, bytes: Uint8Array, p: number) {
    id.store(this.node, 0)
    // The first entry may have the same ID as the node.
    this.last.set(id)
    this.last.decrement()
    this.bytes = bytes
    this.p = p
  }

  master(): boolean {
    this.live = this.integer()
    this.deleted = this.integer()
    this.fields = this.integer()
    // NaN makes these comparisons false, too.
    if (!(this.live >= 0 && this.deleted >= 0 && this.fields >= 0)) return false
    return this.skip(this.fields) && this.integer() === 0
  }

  entries(): boolean {
    while (this.bytes[this.p] !== LP_END) if (!this.readEntry()) return false
    return this.live === 0 && this.deleted === 0
  }

  private readEntry(): boolean {
    // Flags are changed in place, so they must be stored in the usual single byte.
    if (this.bytes[this.p]! >= 0x80) return false
    const flags = this.integer()
    if (!this.difference(false) || !this.difference(true) || !this.ascends()) return false
    const same = (flags & SAME_FIELDS) !== 0
    const fields = same ? this.fields : this.integer()
    if (!(fields >= 0)) return false
    if (!this.skip(same ? fields : 2 * fields)) return false
    if ((flags & DELETED) !== 0) this.deleted--
    else this.live--
    return this.integer() === (same ? fields + 3 : 2 * fields + 4)
  }

  /** Reads the integer at the position and moves on; NaN for anything else. */
  private integer(): number {
    const { bytes, p } = this
    if (bytes[p]! < 0x80) {
      this.p = p + 2
      return bytes[p]!
    }
    if (bytes[p] === LP_END || !lpIsInteger(bytes, p)) return Number.NaN
    this.p = lpNext(bytes, p)
    return lpInteger(bytes, p)
  }

  /** Reads one of the two parts of an entry's ID. */
  private difference(sequence: boolean): boolean {
    const { bytes, p } = this
    if (bytes[p] === LP_END || !lpIsInteger(bytes, p)) return false
    addDifference(this.entry, this.node, 0, lpHigh(bytes, p), lpLow(bytes, p), sequence)
    this.p = lpNext(bytes, p)
    return true
  }

  /** Whether the entry's ID is greater than the previous one. */
  private ascends(): boolean {
    const { entry, last } = this
    const first = last.compareAt(this.node, 0) < 0
    const order = first ? entry.compareAt(this.node, 0) + 1 : entry.compare(last)
    last.set(entry)
    return order > 0
  }

  private skip(count: number): boolean {
    const { bytes } = this
    for (let i = 0; i < count; i++) {
      if (bytes[this.p] === LP_END) return false
      this.p = lpNext(bytes, this.p)
    }
    return true
  }
}
