/** The last arguments of HTTL and its relatives, HPERSIST and HGETDEL: `FIELDS numfields field...`. */

import { lowerCase } from '../../../shared/bytes/ascii.ts'
import type { Args } from '../../../shared/resp/args.ts'
import type { ServerContext } from '../../engine/context.ts'

type Items = 'FIELDS' | 'MEMBERS'

/** The argument of the first of the `items`, whose word is argument i; 0 after an error reply. */
export function firstField(ctx: ServerContext, args: Args, i: number, items: Items = 'FIELDS'): number {
  if (i >= args.argc || !args.is(i, items))
    return refuse(ctx, `ERR Mandatory argument ${items} is missing or not at the right position`)
  const count = args.long(i + 1)
  if (!(count >= 1)) return refuse(ctx, `ERR Number of ${lowerCase(items)} must be a positive integer`)
  if (count === args.argc - i - 2) return i + 2
  return refuse(ctx, `ERR The \`num${lowerCase(items)}\` parameter must match the number of arguments`)
}

function refuse(ctx: ServerContext, error: string): number {
  ctx.reply.error(error)
  return 0
}
