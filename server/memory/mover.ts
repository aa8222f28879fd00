/**
 * Moves blocks out of the pages that are being evacuated. Only the owner of a block knows who refers to it:
 * so the owner asks `takes` for each of its blocks, calls `move`, and replaces every reference.
 */
import { copyBytes } from '../../shared/bytes/copy.ts'
import type { Arena } from './arena.ts'
import { byteIndex, segmentIndex } from './reference.ts'

/** The work of one step, in blocks that are looked at: some tens of microseconds. */
const STEP_WORK = 2048
/** A move is as much work as looking at this many blocks, and at one more for each so many bytes. */
const MOVE_WORK = 8
const BYTES_PER_WORK = 64

/** Moves the blocks of one type's LARGE values. */
export interface Compactor {
  /** The size of a root in bytes: the record's owner moves that block. */
  readonly rootBytes: number
  /**
   * Moves all other blocks of a value, and yields whenever the mover is `tired`. Commands run meanwhile: the
   * value is then still at `root`, but may have changed in any way.
   */
  compact(root: number): Iterator<void>
}

export class Mover {
  readonly arena: Arena
  /** Numbers of blocks that were moved, and that were looked at. */
  moved = 0
  seen = 0
  /** The work of this step so far, and how much a step may do. */
  work = 0
  stepWork: number = STEP_WORK
  /** Called before a block moves. */
  private readonly beforeMove: () => void

  constructor(arena: Arena, beforeMove: () => void) {
    this.arena = arena
    this.beforeMove = beforeMove
  }

  /** Whether this step has done enough. */
  get tired(): boolean {
    return this.work >= this.stepWork
  }

  /** Whether a block should move. If so, a snapshot has been told that the value changes. */
  takes(ref: number): boolean {
    this.work++
    this.seen++
    if (!this.arena.isEvacuated(ref)) return false
    this.beforeMove()
    return true
  }

  /** `takes` for a block that must stay while a walk reads the value at `root`. */
  takesUnwalked(ref: number, root: number): boolean {
    return this.takes(ref) && !this.arena.walks.has(root)
  }

  /** Copies a block of `size` bytes to a new one, which it returns, and frees the old one. */
  move(ref: number, size: number): number {
    const { arena } = this
    const { bytes } = arena
    const to = arena.alloc(size)
    const from = bytes[segmentIndex(ref)]!
    copyBytes(from, byteIndex(ref), bytes[segmentIndex(to)]!, byteIndex(to), size)
    arena.free(ref, size)
    this.moved++
    this.work += MOVE_WORK + Math.floor(size / BYTES_PER_WORK)
    return to
  }

  /** `move` for a part of the value at `root` that a walk follows: to the walk, a new part replaces it. */
  movePart(ref: number, size: number, root: number): number {
    const { walks } = this.arena
    if (walks.size === 0) return this.move(ref, size)
    walks.changing(root, ref)
    const to = this.move(ref, size)
    walks.entered(root, to)
    return to
  }

  /** Moves a block if it should move; `words[at]` is the only reference to it. */
  moveAt(words: Int32Array, at: number, size: number): void {
    if (this.takes(words[at]!)) words[at] = this.move(words[at]!, size)
  }
}
