/**
 * Whether a filter or sketch may have the size that a client asks for: decided before anything is allocated.
 */

import type { ServerContext } from '../../engine/context.ts'
import { ARENA_FULL } from '../../memory/reserve.ts'
import { ARRAY_BYTES_MAX } from '../../values/paged/flat-array.ts'
import { hasLimits, hasRoom } from '../has-limits.ts'
import { exceedsMaxmemory, OVER_MAXMEMORY } from '../memory-limit.ts'
import { Refusal } from './sketch-command.ts'

/** A value must fit one argument of the log, where it is moved by RESTORE. */
const VALUE_BYTES_MAX = 2_000_000_000

const TOO_LARGE = `ERR Insufficient memory: a filter or sketch may have at most ${VALUE_BYTES_MAX} bytes`

/** The error for `bytes` more in a value that has `present`; null if there is room. */
export function lackOfRoom(ctx: ServerContext, bytes: number, present: number): string | null {
  const isLimited = hasLimits(ctx)
  if (!(isLimited ? present + bytes <= VALUE_BYTES_MAX : bytes <= ARRAY_BYTES_MAX)) return TOO_LARGE
  if (!hasRoom(ctx, bytes)) return ARENA_FULL
  return exceedsMaxmemory(ctx, bytes, present) ? OVER_MAXMEMORY : null
}

/** Refuses a new value of this size if there is no room. */
export function checkRoom(ctx: ServerContext, bytes: number): void {
  const error = lackOfRoom(ctx, bytes, 0)
  if (error !== null) throw new Refusal(error)
}
