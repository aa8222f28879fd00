/** SUNION's algorithm. */
import type { Sets } from '../../values/set/set.ts'
import { SetCursor } from '../../values/set/set-cursor.ts'
import type { Source } from './sources.ts'

/** Adds every member of every source to a set. */
export function addAll(sources: readonly (Source | null)[], target: Sets): void {
  for (const source of sources) {
    if (source === null) continue
    const alone = target.length() === 0
    for (const cursor = new SetCursor(source.sets); cursor.next();) cursor.addTo(target, alone)
  }
}

/**
 * Adds the members of the sources that are in `filter`, or with `inside` false those that are not, to a set
 * until it has `limit`.
 */
export function addFiltered(
  sources: readonly Source[],
  filter: Sets,
  inside: boolean,
  target: Sets,
  limit: number,
): void {
  for (const { sets } of sources) {
    const alone = target.length() === 0
    for (const cursor = new SetCursor(sets); target.length() < limit && cursor.next();) {
      if (cursor.isIn(filter) === inside) cursor.addTo(target, alone && limit === Infinity)
    }
  }
}
