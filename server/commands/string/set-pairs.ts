/** What MSET and MSETNX share. */
import type { Args } from '../../../shared/resp/args.ts'
import type { ServerContext } from '../../engine/context.ts'

/** Sets each key from argument 1 on to the value after it. */
export function setPairs(ctx: ServerContext, args: Args): void {
  const { db } = ctx
  ctx.brief = true
  for (let i = 1; i < args.argc; i += 2) {
    if (db.write(args, i) !== 0) ctx.overwritesByString(args, i)
    db.set(args.buf, args.off[i + 1]!, args.len[i + 1]!, -1)
    ctx.changed(args, i, '$', 'set')
  }
}
