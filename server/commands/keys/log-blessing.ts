/** For commands that keep the blessing of a key that they replace, but log a DEL and a new value. */
import type { Args } from '../../../shared/resp/args.ts'
import type { ServerContext } from '../../engine/context.ts'

/** Adds the blessing of the key at argument i, if it has one, to the commands that are logged instead. */
export function logBlessing(ctx: ServerContext, args: Args, i: number): void {
  const { db } = ctx
  if (db.table.blessed === 0 || db.peek(args, i) === 0 || !db.records.isBlessed) return
  ctx.logAs('BLESS')?.text('SET').arg(args, i).text('NO-EVICT')
}
