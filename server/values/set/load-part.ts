/** For snapshots, which read the entries of a large set without opening it. */
import { segmentIndex } from '../../memory/reference.ts'
import { isExpiring } from '../hash/hash-large.ts'
import type { Sets } from './set.ts'

/** Loads an entry into `sets.element`; returns when it expires, 0 for never. */
export function loadPart(sets: Sets, ref: number): number {
  sets.loadEntry(ref)
  if (!isExpiring(sets.arena.bytes[segmentIndex(ref)]!, ref)) return 0
  sets.timed.load(ref)
  return sets.timed.hash.expiry
}
