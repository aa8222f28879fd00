/**
 * What SINTERCARD, SUNIONCARD and SDIFFCARD share: the arguments `numkeys key... [LIMIT n]`, and counting.
 */

import type { Args } from '../../../shared/resp/args.ts'
import { errors } from '../../../shared/resp/errors.ts'
import type { ServerContext } from '../../engine/context.ts'
import { SET_TABLE } from '../../values/set/set.ts'
import { SetCursor } from '../../values/set/set-cursor.ts'
import { copies } from './difference.ts'
import { beginResult } from './result.ts'
import { inAnyOther, readSources, type Source } from './sources.ts'
import { addFiltered } from './union.ts'

type CardinalityRequest = {
  sources: (Source | null)[]
  /** LIMIT; Infinity for none. */
  limit: number
  /** APPROX; SUNIONCARD only. */
  approximate: boolean
}

/**
 * Parses the arguments and opens the sets; `extra` is the command's own option. Null after an error reply.
 */
export function readCardinality(
  ctx: ServerContext,
  args: Args,
  extra: 'APPROX' | '' = '',
): CardinalityRequest | null {
  const keys = args.int64(1)
  if (keys === null || keys < 1n) return refuse(ctx, 'ERR numkeys should be greater than 0')
  if (keys > args.argc - 2) return refuse(ctx, "ERR Number of keys can't be greater than number of args")
  const end = 2 + Number(keys)
  let limit = Infinity
  let approximate = false
  for (let i = end; i < args.argc; i++) {
    if (extra !== '' && args.is(i, extra)) approximate = true
    else if (args.is(i, 'LIMIT') && i + 1 < args.argc) {
      const asked = args.int64(++i)
      if (asked === null || asked < 0n) return refuse(ctx, "ERR LIMIT can't be negative")
      limit = asked === 0n ? Infinity : Number(asked)
    } else return refuse(ctx, errors.syntax)
  }
  const sources = readSources(ctx, args, 2, end)
  return sources === null ? null : { sources, limit, approximate }
}

function refuse(ctx: ServerContext, error: string): null {
  ctx.reply.error(error)
  return null
}

/**
 * Counts the members of the union, up to `limit`. The members of the largest set are counted in place, so
 * only members missing from it take memory.
 */
export function countUnion(ctx: ServerContext, args: Args, found: (Source | null)[], limit: number): number {
  const sources = found.filter(source => source !== null).sort((a, b) => b.sets.length() - a.sets.length())
  const [largest] = sources
  if (largest === undefined) return 0
  const rest = Math.max(0, limit - largest.sets.length())
  const others = sources.filter(source => source.ref !== largest.ref)
  if (rest === 0 || others.length === 0) return Math.min(limit, largest.sets.length())
  return largest.sets.length() + countInto(ctx, args, others, largest, false, rest)
}

/** Counts the members that only the first source has, up to `limit`. */
export function countDifference(
  ctx: ServerContext,
  args: Args,
  sources: (Source | null)[],
  limit: number,
): number {
  const first = sources[0]!
  const { sets } = first
  if (copies(sources)) {
    const others = sources.slice(1).filter(source => source !== null)
    return Math.min(limit, sets.length() - countInto(ctx, args, others, first, true, Infinity))
  }
  let count = 0
  const cursor = new SetCursor(sets)
  while (count < limit && cursor.next()) if (!inAnyOther(sources, cursor)) count++
  return count
}

/**
 * Counts the different members of the sources that are in `set`, or with `inside` false those that are not,
 * up to `limit`.
 */
function countInto(
  ctx: ServerContext,
  args: Args,
  sources: readonly Source[],
  set: Source,
  inside: boolean,
  limit: number,
): number {
  const seen = beginResult(ctx, args, 2, SET_TABLE)
  addFiltered(sources, set.sets, inside, seen, limit)
  const count = seen.length()
  ctx.server.keyspace.detached.discard()
  return count
}
