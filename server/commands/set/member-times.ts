/** Changes the expiry of members, also for the commands that take members from one set into another. */
import { SET_TABLE, SET_TIMED, type Sets } from '../../values/set/set.ts'
import type { Source } from './sources.ts'

/** About what a member takes in a table, besides its text. */
const MEMBER_BYTES = 32

/** @throws NoRoom unless the open set can get room for times, which copies it */
export function demandTimes(sets: Sets): void {
  if (sets.encoding === SET_TIMED) return
  const bytes = sets.encoding === SET_TABLE ? sets.table.bytes() : 0
  sets.arena.demand(bytes + MEMBER_BYTES * sets.length())
}

/** Sets the expiry of a member that the open set has, or removes it (0). A database must then `retime`. */
export function setExpiry(sets: Sets, buf: Uint8Array, off: number, len: number, at: number): void {
  sets.makeTimed()
  sets.contains(buf, off, len)
  sets.timed.hash.setExpiry(at)
}

/**
 * Gives the members of a detached result the expiry that they have in the sources. `choose` decides between
 * two; a source in which a member has none does not count.
 * @throws NoRoom
 */
export function inheritTimes(
  sources: readonly (Source | null)[],
  result: Sets,
  choose: (a: number, b: number) => number,
): void {
  for (const source of sources) {
    if (source === null || source.sets.nextExpiry() === 0) continue
    const { sets } = source
    const { element } = sets
    for (let p = sets.walk(0); p !== -1; p = sets.walk(p)) {
      const { expiry } = sets
      if (expiry === 0 || !result.contains(element.bytes, element.off, element.len)) continue
      const at = result.expiry === 0 ? expiry : choose(result.expiry, expiry)
      demandTimes(result)
      result.arena.demand()
      setExpiry(result, element.bytes, element.off, element.len, at)
    }
  }
}
