/**
 * SDIFF's algorithm, one of two as Redis chooses: look up each member of the first set in the others, or
 * remove the members of all others from a copy of the first. The choice is visible in the encoding of what
 * SDIFFSTORE stores: a copy that was once too large for a packed form remains a table.
 */
import type { Sets } from '../../values/set/set.ts'
import { inAnyOther, type Source } from './sources.ts'
import { addMembers } from './union.ts'

/**
 * The first source, then the others in the order in which to search them; null when the result is certainly
 * empty, because the first key does not exist or is also among the others.
 */
export function differenceOf(sources: readonly (Source | null)[]): (Source | null)[] | null {
  const [first, ...others] = sources
  if (first === null || first === undefined || others.some(source => source?.ref === first.ref)) return null
  if (copies(sources)) return [first, ...others]
  return [first, ...others.sort((a, b) => sizeOf(b) - sizeOf(a))]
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

/** Positions in the first source of the members that no other source has. */
export function ownPositions(sources: readonly (Source | null)[]): number[] {
  const { sets } = sources[0]!
  const positions: number[] = []
  for (let at = 0, next = sets.walk(0); next !== -1; at = next, next = sets.walk(at)) {
    if (!inAnyOther(sources)) positions.push(at)
  }
  return positions
}

/** Adds the members that only the first source has to an empty set. */
export function addDifference(sources: readonly (Source | null)[], target: Sets): void {
  const first = sources[0]!
  if (copies(sources)) {
    addMembers(first, target)
    for (let i = 1; i < sources.length && target.length() > 0; i++) takeOut(sources[i]!, target)
    return
  }
  const { sets } = first
  const { element } = sets
  for (let p = sets.walk(0); p !== -1; p = sets.walk(p)) {
    target.arena.demand()
    if (!inAnyOther(sources)) target.add(element.bytes, element.off, element.len)
  }
}

function takeOut(source: Source | null, target: Sets): void {
  if (source === null) return
  const { sets } = source
  const { element } = sets
  for (let p = sets.walk(0); p !== -1; p = sets.walk(p))
    target.remove(element.bytes, element.off, element.len)
}
