/** RENAME and RENAMENX: moves the record to its new key; a large value stays where it is. */
import type { Args } from '../../../shared/resp/args.ts'
import { errors } from '../../../shared/resp/errors.ts'
import type { ServerContext } from '../../engine/context.ts'
import { type } from '../../values/type-numbers.ts'
import { followRename } from '../time-series/links.ts'

export function renameKey(ctx: ServerContext, args: Args, onlyIfAbsent: boolean): void {
  const { db, reply } = ctx
  ctx.brief = true
  if (db.write(args, 1) === 0) return reply.error(errors.noSuchKey)
  if (args.same(1, 2)) {
    if (onlyIfAbsent) reply.integer(0)
    else reply.ok()
    return
  }
  const old = db.write(args, 2)
  const was = old === 0 ? null : db.records.type(old)
  if (was !== null) {
    if (onlyIfAbsent) return reply.integer(0)
    db.remove()
  }
  db.peek(args, 1)
  const record = db.take()
  const is = db.records.type(record)
  db.write(args, 2)
  db.put(record)
  if (is === type.module) followRename(ctx, args.text(1), args.text(2))
  ctx.changed(args, 1, 'g', 'rename_from')
  ctx.alsoChanged(db, args, 2, 'g', 'rename_to')
  if (was !== null) ctx.overwrites(db, args, 2, was, is)
  if (onlyIfAbsent) reply.integer(1)
  else reply.ok()
}
