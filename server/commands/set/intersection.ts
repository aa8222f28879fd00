/** SINTER's algorithm: looks up the members of the smallest set in the others. */

import { isInt64Text } from '../../../shared/bytes/integer.ts'
import { SET_INTSET, type Sets } from '../../values/set/set.ts'
import { SetCursor } from '../../values/set/set-cursor.ts'
import { inAllOthers, type Source } from './sources.ts'

/**
 * The sources in ascending order of size; null when a key does not exist, so that the intersection is empty.
 */
export function bySize(sources: readonly (Source | null)[]): Source[] | null {
  const sorted: Source[] = []
  for (const source of sources) {
    if (source === null) return null
    sorted.push(source)
  }
  if (sorted.length === 2)
    return sorted[0]!.sets.length() > sorted[1]!.sets.length() ? sorted.reverse() : sorted
  return sorted.sort((a, b) => a.sets.length() - b.sets.length())
}

/** Places in the first source of the members that all sources have. */
export function commonPlaces(sources: readonly Source[]): number[] {
  const places: number[] = []
  for (const cursor = new SetCursor(sources[0]!.sets); cursor.next();) {
    if (inAllOthers(sources, cursor)) places.push(cursor.place)
  }
  return places
}

/** Counts the members that all sources have, up to `limit`. */
export function countCommon(sources: readonly Source[], limit: number): number {
  const cursor = new SetCursor(sources[0]!.sets)
  let count = 0
  while (count < limit && cursor.next()) if (inAllOthers(sources, cursor)) count++
  return count
}

/** Adds the members that all sources have to an empty set, which becomes an intset if possible. */
export function addCommon(sources: readonly Source[], target: Sets): void {
  for (const cursor = new SetCursor(sources[0]!.sets); cursor.next();) {
    if (inAllOthers(sources, cursor)) cursor.addTo(target, true)
  }
  if (target.encoding === SET_INTSET || target.length() > target.limits.setMaxIntsetEntries) return
  const { element } = target
  for (let p = target.walk(0); p !== -1; p = target.walk(p)) {
    if (!isInt64Text(element.bytes, element.off, element.len)) return
  }
  target.toIntset()
}
