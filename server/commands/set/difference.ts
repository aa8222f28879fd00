/**
 * SDIFF's algorithm, one of two as Redis chooses: look up each member of the first set in the others, or
 * remove the members of all others from a copy of the first. The choice is visible in the encoding of what
 * SDIFFSTORE stores: a copy that was once too large for a packed form remains a table.
 */

import type { Sets } from '../../values/set/set.ts'
import { SetCursor } from '../../values/set/set-cursor.ts'
import { inAnyOther, type Source } from './sources.ts'
import { addAll } from './union.ts'

/**
 * The first source, then the others in the order in which to search them; null when the result is certainly
 * empty, because the first key does not exist or is also among the others.
 */
export function differenceOf(sources: (Source | null)[]): (Source | null)[] | null {
  const first = sources[0]
  if (!first) return null
  for (let i = 1; i < sources.length; i++) if (sources[i]?.ref === first.ref) return null
  if (sources.length <= 2 || copies(sources)) return sources
  return [first, ...sources.slice(1).sort((a, b) => sizeOf(b) - sizeOf(a))]
}

function sizeOf(source: Source | null): number {
  return source === null ? 0 : source.sets.length()
}

/** Whether removing members from a copy is less work than looking each member up. */
export function copies(sources: readonly (Source | null)[]): boolean {
  let looking = 0
  let taking = 0
  for (const source of sources) {
    if (source === null) continue
    looking += sizeOf(sources[0]!)
    taking += source.sets.length()
  }
  return Math.floor(looking / 2) > taking
}

/** Places in the first source of the members that no other source has. */
export function ownPlaces(sources: readonly (Source | null)[]): number[] {
  const places: number[] = []
  for (const cursor = new SetCursor(sources[0]!.sets); cursor.next();) {
    if (!inAnyOther(sources, cursor)) places.push(cursor.place)
  }
  return places
}

/** Adds the members that only the first source has to an empty set. */
export function addDifference(sources: readonly (Source | null)[], target: Sets): void {
  const first = sources[0]!
  if (copies(sources)) {
    addAll([first], target)
    for (let i = 1; i < sources.length && target.length() > 0; i++) takeOut(sources[i]!, target)
    return
  }
  for (const cursor = new SetCursor(first.sets); cursor.next();) {
    if (!inAnyOther(sources, cursor)) cursor.addTo(target, true)
  }
}

function takeOut(source: Source | null, target: Sets): void {
  if (source === null) return
  const { sets } = source
  const { element } = sets
  for (let p = sets.walk(0); p !== -1; p = sets.walk(p))
    target.remove(element.bytes, element.off, element.len)
}
