/**
 * What an archiver records about its folder, in the names of objects: `facts/<time>-<kind>-<value>`.
 *
 *   place      A server at this place has archived here. The value is a hash, and the object has the text.
 *   with       That folder is another shard's of the same cluster.
 *   from       The servers' files were those of that folder, or of the folders that are `unowned`.
 *   into       Its primary has become a replica of the one that archives to that folder.
 *   retention  The owner asks for that many seconds.
 *   data       The shard has had keys.
 *   start      Archiving began anew, with that many keys. What happened just before is not known.
 *   gap        The log before this time was given up, but its flushes and restores are listed.
 *   site       The deployment is one of two sites, and is the `active` one, or has `left` that role.
 *   hole       Retention has deleted the history from that time up to this one.
 */
import type { Listed } from './store.ts'

/** All folders without facts, which is how releases up to 0.3.0 leave them. */
export const UNOWNED = 'unowned'

export interface Fact {
  readonly timeMs: number
  readonly kind: 'place' | 'with' | 'from' | 'into' | 'retention' | 'data' | 'start' | 'gap' | 'site' | 'hole'
  readonly value: string
}

export interface Interval {
  readonly fromMs: number
  readonly untilMs: number
}

export function factName({ timeMs, kind, value }: Fact): string {
  return `facts/${timeMs}-${kind}-${value}`
}

/** In the order of their times. */
export function factsIn(listed: readonly Listed[]): Fact[] {
  return listed
    .filter(({ name }) => /^\d{1,15}-[a-z]+-\w+(\.\w{8})?$/.test(name))
    .map(({ name }) => name.split('-'))
    .map(([time, kind, value]) => ({ timeMs: Number(time), kind: kind as Fact['kind'], value: value! }))
    .sort((a, b) => a.timeMs - b.timeMs)
}

export function valuesOf(facts: readonly Fact[], kind: Fact['kind']): string[] {
  return facts.filter(fact => fact.kind === kind).map(({ value }) => value)
}

export function holesIn(facts: readonly Fact[]): Interval[] {
  const holes = facts.filter(({ kind }) => kind === 'hole')
  return holes.map(({ timeMs, value }) => ({ fromMs: Number(value), untilMs: timeMs }))
}
