// What a recovery of Holdfast may cost.
import { whole } from '../report.ts'
import type { System } from '../systems.ts'
import type { Recovery } from './crashes.ts'
import type { SearchRestart } from './vector-search.ts'

function* excess(what: string, ms: number, factor: number, base: string, baseMs: number): Generator<string> {
  if (ms <= factor * baseMs) return
  yield `${what} ${whole(ms)} ms (at most ${factor}x ${base} of ${whole(baseMs)} ms)`
}

/** @param emptyMs how long a failover stops writes without data. Only with it are times judged. */
export function* recoveryExcesses(system: System, recovery: Recovery, emptyMs?: number): Generator<string> {
  const { crash, fullSyncs, loadMs, threeCopiesMs, stoppedMs, lost, defect } = recovery
  if (system.maker !== 'holdfast') return
  if (defect !== undefined) yield defect
  if (system.quorum && lost) yield `${lost} acknowledged writes lost`
  if (fullSyncs > 0) yield `${fullSyncs} full syncs`
  if (emptyMs === undefined) return
  yield* excess('three copies after', threeCopiesMs, 1.3, 'the load', loadMs)
  if (crash !== 'all') yield* excess('writes stopped for', stoppedMs, 2, 'an empty failover', emptyMs)
}

export function searchExcesses({ loadedMs, searchedMs }: SearchRestart): Generator<string> {
  return excess('the first search after', searchedMs, 3, 'the load', loadedMs)
}
