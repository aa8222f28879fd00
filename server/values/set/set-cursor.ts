/**
 * Goes through the members of a set, to look them up in other sets or add them there. Between intsets a
 * member stays an integer; between tables it is hashed once.
 */
import { hashBytes } from '../../../shared/bytes/hash.ts'
import { byteIndex, segmentIndex } from '../../memory/reference.ts'
import type { Slice } from '../slice.ts'
import { contentAt, readLength } from '../table/member-entry.ts'
import { AHEAD_WORDS } from '../table/member-segments.ts'
import { Int64 } from './intset.ts'
import { SET_INTSET, SET_LISTPACK, SET_TABLE, type Sets } from './set.ts'

/** A table's order is random, so this many members of a result tell its final size within a few percent. */
const SAMPLE = 2048

/** Shared, so only one cursor can be in use. */
const entries = new Int32Array(AHEAD_WORDS)
const integer = new Int64()

export class SetCursor {
  /** Of the current member, for `Sets.show`. */
  place = 0
  private readonly sets: Sets
  private readonly length: number
  private visited = 0
  private position = 0
  /** For a table: the part of `entries` that is still ahead, and the current member in its arena segment. */
  private at = 0
  private end = 0
  private off = 0
  private len = 0
  private hash = 0

  /** The set must not change meanwhile. */
  constructor(sets: Sets) {
    this.sets = sets
    this.length = sets.length()
  }

  /** Moves to the first or the next member; false at the end. */
  next(): boolean {
    const { sets } = this
    if (this.visited === this.length) return false
    if (sets.encoding === SET_TABLE) this.nextEntry()
    else if (sets.encoding === SET_INTSET) sets.readInteger((this.place = this.visited), integer)
    else {
      this.position = sets.walk(this.position)
      this.place = sets.place
    }
    this.visited++
    return true
  }

  private nextEntry(): void {
    const { table } = this.sets
    while (this.at === this.end) {
      this.at = 0
      this.end = table.gatherAt(this.position, entries)
      this.position = table.afterGathered(this.position)
    }
    this.place = entries[this.at++]!
    const bytes = this.bytes()
    this.off = contentAt(bytes, byteIndex(this.place))
    this.len = readLength(bytes, byteIndex(this.place))
    this.hash = hashBytes(bytes, this.off, this.len)
  }

  private bytes(): Uint8Array {
    return this.sets.arena.bytes[segmentIndex(this.place)]!
  }

  text(): Slice {
    const { sets } = this
    if (sets.encoding !== SET_LISTPACK) sets.show(this.place)
    return sets.element
  }

  isIn(other: Sets): boolean {
    const { encoding } = other
    if (encoding === this.sets.encoding) {
      if (encoding === SET_TABLE)
        return other.table.findHashed(this.hash, this.bytes(), this.off, this.len) !== 0
      if (encoding === SET_INTSET) return other.containsInteger(integer)
    }
    const { bytes, off, len } = this.text()
    return other.contains(bytes, off, len)
  }

  /**
   * Adds the member to a detached set. `alone`: that has members of this cursor only, so not yet this one.
   * @throws NoRoom
   */
  addTo(target: Sets, alone: boolean): void {
    const { encoding, table } = target
    target.arena.demand()
    if (encoding !== this.sets.encoding || encoding === SET_LISTPACK) {
      const { bytes, off, len } = this.text()
      if (alone && encoding === SET_LISTPACK) target.addPacked(bytes, off, len)
      else target.add(bytes, off, len)
    } else if (encoding === SET_INTSET) target.addInteger(integer)
    else if (alone || !this.isIn(target)) {
      table.insertHashed(this.hash, this.bytes(), this.off, this.len)
      if (alone && table.count === SAMPLE) table.reserve(Math.floor((SAMPLE * this.length) / this.visited))
    }
  }
}
