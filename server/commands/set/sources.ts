/** Opens the sets of several keys at the same time. */

import type { Args } from '../../../shared/resp/args.ts'
import type { ServerContext } from '../../engine/context.ts'
import type { Sets } from '../../values/set/set.ts'
import type { SetCursor } from '../../values/set/set-cursor.ts'
import { type } from '../../values/type-numbers.ts'
import { openVisible } from './open-set.ts'

export interface Source {
  readonly sets: Sets
  /** Reference of the record: equal for equal keys in a request. */
  readonly ref: number
}

/** Readers for so many keys are kept, because creating one takes longer than most commands. */
const POOLED = 64
const pools = new WeakMap<Sets, Sets[]>()

/** The sets of arguments `first` to `end` - 1, null for a missing key; null after an error reply. */
export function readSources(
  ctx: ServerContext,
  args: Args,
  first: number,
  end: number,
): (Source | null)[] | null {
  const sources: (Source | null)[] = []
  const own = ctx.values.sets
  let pool = pools.get(own)
  if (pool === undefined) pools.set(own, (pool = []))
  for (let i = first; i < end; i++) {
    const ref = ctx.read(args, i, type.set)
    if (ref === -1) return null
    if (ref === 0) {
      sources.push(null)
      continue
    }
    const sets = i - first < POOLED ? (pool[i - first] ??= own.another()) : own.another()
    openVisible(ctx, sets)
    sources.push({ sets, ref })
  }
  return sources
}

/** Whether all other sources have the member at a cursor over the first. */
export function inAllOthers(sources: readonly Source[], cursor: SetCursor): boolean {
  const { ref } = sources[0]!
  for (let i = 1; i < sources.length; i++) {
    const other = sources[i]!
    if (other.ref !== ref && !cursor.isIn(other.sets)) return false
  }
  return true
}

/** Whether any source after the first has that member. */
export function inAnyOther(sources: readonly (Source | null)[], cursor: SetCursor): boolean {
  for (let i = 1; i < sources.length; i++) {
    const other = sources[i]
    if (other && cursor.isIn(other.sets)) return true
  }
  return false
}
