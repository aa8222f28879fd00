/** The last arguments of HTTL and its relatives, HPERSIST and HGETDEL: `FIELDS numfields field...`. */
import type { Args } from '../../../shared/resp/args.ts'
import type { ServerContext } from '../../engine/context.ts'

const MISPLACED = 'ERR Mandatory argument FIELDS is missing or not at the right position'
const NOT_POSITIVE = 'ERR Number of fields must be a positive integer'
const MISCOUNTED = 'ERR The `numfields` parameter must match the number of arguments'

/** The argument of the first field, with FIELDS at argument i; 0 after an error reply. */
export function firstField(ctx: ServerContext, args: Args, i: number): number {
  if (i >= args.argc || !args.is(i, 'FIELDS')) return refuse(ctx, MISPLACED)
  const count = args.long(i + 1)
  if (!(count >= 1)) return refuse(ctx, NOT_POSITIVE)
  return count === args.argc - i - 2 ? i + 2 : refuse(ctx, MISCOUNTED)
}

function refuse(ctx: ServerContext, error: string): number {
  ctx.reply.error(error)
  return 0
}
