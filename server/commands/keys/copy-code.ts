/** Runs COPY. */
import type { Args } from '../../../shared/resp/args.ts'
import { errors } from '../../../shared/resp/errors.ts'
import type { ServerContext } from '../../engine/context.ts'
import { copyCollection } from '../../keyspace/copy-value.ts'
import type { Database } from '../../keyspace/database.ts'
import { UNSHARED } from '../../values/string/string-forms.ts'
import { TYPE_BITS } from '../../values/type-numbers.ts'
import { unlinkCopy } from '../time-series/links.ts'
import { databaseArgument } from './database-argument.ts'
import { encodingOf } from './encoding.ts'

export function runCopy(ctx: ServerContext, args: Args): void {
  const { db, reply } = ctx
  let target = db
  let replace = false
  for (let i = 3; i < args.argc; i++) {
    if (args.is(i, 'REPLACE')) replace = true
    else if (args.is(i, 'DB') && i + 1 < args.argc) {
      if (ctx.server.inCluster && args.integer(i + 1) >= 0 && args.integer(i + 1) !== db.index) {
        return reply.error('ERR Copying to another database is not allowed in cluster mode')
      }
      const named = databaseArgument(ctx, args, ++i)
      if (named === null) return
      target = named
    } else return reply.error(errors.syntax)
  }
  const { buf, off, len } = args
  if (target === db && args.same(1, 2)) {
    return reply.error(errors.sameObject)
  }
  const { keyspace } = ctx.server
  const source = db.read(args, 1)
  if (source === 0) return reply.integer(0)
  const bytes = db.records.isLarge(source)
    ? db.records.footprint(source, ctx.values)
    : keyspace.arena.roomFor(db.records.valueLength)
  const old = target.write(args, 2)
  const was = old === 0 ? null : target.records.type(old)
  if (was !== null && !replace) return reply.integer(0)
  keyspace.arena.demand(bytes)
  if (was !== null) target.remove()
  const is = db.records.type(db.peek(args, 1))
  if ((db.records.meta & TYPE_BITS) === 0) copyString(db, target, args)
  else {
    copyCollection(keyspace, db, buf, off[2]!, len[2]!)
    target.write(args, 2)
    target.adoptDetached(keyspace.detached)
    unlinkCopy(ctx, target)
  }
  ctx.dirty++
  ctx.alsoChanged(target, args, 2, 'g', 'copy_to')
  if (was !== null) ctx.overwrites(target, args, 2, was, is)
  reply.integer(1)
}

/** Copies the loaded string to the key at argument 2; as in Redis, the copy of an integer is not shared. */
function copyString({ records }: Database, target: Database, args: Args): void {
  const { valueBytes, valueAt, valueLength, expireAt } = records
  const encoding = encodingOf(records) === 'int' ? UNSHARED : records.meta & UNSHARED
  target.write(args, 2)
  target.set(valueBytes, valueAt, valueLength, expireAt)
  if (encoding !== 0) records.setWord0(records.ref, (records.meta |= encoding))
}
