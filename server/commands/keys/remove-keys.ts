/**
 * DEL and UNLINK, which do the same here: a value's memory is freed in O(1) or, if that is not possible, in
 * slices.
 */
import type { Args } from '../../../shared/resp/args.ts'
import type { ServerContext } from '../../engine/context.ts'
import { prefetchKeys } from '../../keyspace/table/prefetch.ts'

export function removeKeys(ctx: ServerContext, args: Args): void {
  const { db } = ctx
  ctx.brief = true
  prefetchKeys(db.table, args, 1, 1)
  let removed = 0
  for (let i = 1; i < args.argc; i++) {
    if (db.writeToRemove(args, i) === 0) continue
    db.remove()
    ctx.changed(args, i, 'g', 'del')
    removed++
  }
  ctx.reply.integer(removed)
}
