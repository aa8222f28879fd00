/** Reads integer arguments as Redis reads a C long. */
import type { Args } from '../../shared/resp/args.ts'
import { errors } from '../../shared/resp/errors.ts'
import type { ServerContext } from '../engine/context.ts'

/** Argument i as a number, rounded beyond 2^53, which no collection reaches; NaN after an error reply. */
export function readLong(
  ctx: ServerContext,
  args: Args,
  i: number,
  error: string = errors.notInteger,
): number {
  const n = args.long(i)
  if (Number.isNaN(n)) ctx.reply.error(error)
  return n
}

/** `readLong` for a number that must be at least `least`; all errors have the same text. */
export function readAtLeast(ctx: ServerContext, args: Args, i: number, least: number, error: string): number {
  const n = readLong(ctx, args, i, error)
  if (!(n < least)) return n
  ctx.reply.error(error)
  return NaN
}

/**
 * Argument 2: how many random elements to return (SRANDMEMBER and its relatives), negative to allow
 * repetitions. The negated number must also fit a long. Null after an error reply.
 */
export function readDrawCount(ctx: ServerContext, args: Args): bigint | null {
  const count = args.int64(2)
  if (count !== null && count >= -LONG_MAX) return count
  ctx.reply.error(
    count === null
      ? errors.notInteger
      : `ERR value is out of range, value must between ${-LONG_MAX} and ${LONG_MAX}`,
  )
  return null
}

/** Whether twice the count fits a long; for replies in which a value accompanies each element. */
export function canDouble(count: bigint): boolean {
  return count >= -LONG_MAX / 2n && count <= LONG_MAX / 2n
}

const LONG_MAX = 2n ** 63n - 1n
