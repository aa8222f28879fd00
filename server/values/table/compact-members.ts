/**
 * Compacts a member table, one segment after the other in order of hash, which splits and merges do not
 * disturb. Walks find segments and the directory anew at each step, so these may move at any time.
 */

import { BUCKET_BYTES, BUCKET_WORDS, REFS } from '../../memory/buckets.ts'
import type { Compactor, Mover } from '../../memory/mover.ts'
import { segmentIndex, wordIndex } from '../../memory/reference.ts'
import { DIRECTORY, ROOT_BYTES } from './member-segments.ts'
import { HASHES, MemberTable } from './member-table.ts'

/** A segment is interrupted after the work of this many steps, and begun again. */
const STEPS_PER_SEGMENT = 4

export class MemberCompactor extends MemberTable implements Compactor {
  readonly rootBytes: number
  protected readonly mover: Mover

  /** `extra` is what such tables are created with. */
  constructor(mover: Mover, kind: number, extra: number) {
    super(mover.arena, kind)
    this.rootBytes = ROOT_BYTES + extra
    this.mover = mover
  }

  *compact(root: number): Generator<void> {
    const { mover } = this
    for (let hash = 0; hash < HASHES;) {
      this.open(root)
      // In a table with a directory, segments are large blocks, which do not move.
      const size = this.depth > 0 ? 8 << this.depth : BUCKET_BYTES << this.bits
      mover.moveAt(this.rootWords, this.rootAt + DIRECTORY, size)
      this.open(root)
      if (this.moveEntries(this.segmentOf(hash))) hash = this.segmentEnd(hash)
      if (mover.tired) yield
    }
  }

  /** Moves an entry of the open table, and replaces every reference to it but the table's own. */
  protected moveEntry(ref: number): number {
    return this.mover.movePart(ref, this.entrySize(ref), this.root)
  }

  /** False when it was interrupted. */
  private moveEntries(segment: number): boolean {
    if (segment === 0) return true
    const { mover } = this
    const words = this.arena.words[segmentIndex(segment)]!
    const base = wordIndex(segment)
    for (let w = base, end = base + (BUCKET_WORDS << this.bits); w < end; w += BUCKET_WORDS) {
      for (let at = w + REFS; at < w + BUCKET_WORDS; at++) {
        const ref = words[at]!
        if (ref === 0 || !mover.takes(ref)) continue
        words[at] = this.moveEntry(ref)
        if (mover.work > STEPS_PER_SEGMENT * mover.stepWork) return false
      }
    }
    return true
  }
}
