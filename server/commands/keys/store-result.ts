/**
 * The last step of every STORE command: replaces the destination key with the collection in the detached
 * record.
 */
import type { Args } from '../../../shared/resp/args.ts'
import type { ServerContext } from '../../engine/context.ts'
import type { EventClass } from '../../keyspace/key-events.ts'

/**
 * Stores the collection in the detached record, which has `length` elements, under the key at argument
 * `dest`, or deletes that key if `length` is 0; replies with the length.
 */
export function storeResult(
  ctx: ServerContext,
  args: Args,
  dest: number,
  length: number,
  cls: EventClass,
  event: string,
): void {
  const { db } = ctx
  const { detached, state } = ctx.server.keyspace
  if (length === 0) {
    detached.discard()
    return storeNothing(ctx, args, dest)
  }
  const old = db.write(args, dest)
  const existed = old !== 0
  const isBlessed = existed && db.records.isBlessed
  if (existed) {
    const { records } = detached
    ctx.overwrites(db, args, dest, db.records.type(old), records.type(records.ref))
    records.setClock(records.ref, state.clockAfter(db.records.clock(old)))
    db.remove()
    db.write(args, dest)
  }
  db.adoptDetached(detached, existed)
  if (isBlessed) db.bless(true)
  // As in Redis, a value that overwrites another is not a new key, but a longer list wakes BLMOVEM.
  if (existed) db.grew()
  ctx.changed(args, dest, cls, event)
  ctx.reply.integer(length)
}

/** For an empty result: deletes the destination. */
export function storeNothing(ctx: ServerContext, args: Args, dest: number): void {
  if (ctx.db.write(args, dest) !== 0) {
    ctx.db.remove()
    ctx.changed(args, dest, 'g', 'del')
  }
  ctx.reply.integer(0)
}
