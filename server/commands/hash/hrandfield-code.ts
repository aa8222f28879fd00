/**
 * HRANDFIELD. A positive count chooses different fields, in one walk where that is cheaper than sampling; a
 * negative one allows repetitions (`field-draws.ts`). As in Redis, expired fields are deleted first; where
 * this server may not delete them, they are skipped.
 */
import type { Args } from '../../../shared/resp/args.ts'
import { errors } from '../../../shared/resp/errors.ts'
import type { ServerContext } from '../../engine/context.ts'
import { isPast, reclaimFields } from '../../keyspace/expiry/field-expiry.ts'
import { canDouble, readDrawCount } from '../long-argument.ts'
import { chosen, WALK_FROM } from '../set/selection.ts'
import { FieldDraws } from './field-draws.ts'
import { openToRead } from './open-hash.ts'
import { liveLength, replyField, seenAt, streamFields } from './reply-fields.ts'

export function runHrandfield(ctx: ServerContext, args: Args): void {
  if (args.argc > 2) return drawMany(ctx, args)
  ctx.brief = true
  if (!openToRead(ctx, args)) return
  dropDue(ctx, args)
  if (liveLength(ctx) === 0) return ctx.reply.null()
  draws(ctx, 1n, false).finish(ctx.values, ctx.db, ctx.reply)
}

function drawMany(ctx: ServerContext, args: Args): void {
  const { reply } = ctx
  const asked = readDrawCount(ctx, args)
  if (asked === null) return
  const withValues = args.argc === 4 && args.is(3, 'WITHVALUES')
  if (args.argc > 3 && !withValues) return reply.error(errors.syntax)
  if (withValues && !canDouble(asked)) return reply.error(errors.outOfRange)
  if (!openToRead(ctx, args)) return
  dropDue(ctx, args)
  const size = liveLength(ctx)
  if (size === 0 || asked === 0n) return reply.array(0)
  if (asked < 0n) return ctx.replyDraws(draws(ctx, -asked, withValues), size)
  const count = Math.min(Number(asked), size)
  const nested = withValues && reply.resp3
  reply.array(withValues && !nested ? count * 2 : count)
  if (count === size && ctx.mayReplyInPieces(count)) streamFields(ctx, true, withValues, nested)
  else if (!ctx.values.hashes.isLarge || count * WALK_FROM > size) replySome(ctx, count, size, withValues)
  else drawDistinct(ctx, count, withValues)
}

/** Deletes the expired fields, where this server may. */
function dropDue(ctx: ServerContext, args: Args): void {
  const { hashes } = ctx.values
  const { state } = ctx.server.keyspace
  if (!isPast(state, hashes.nextExpiry()) || !ctx.db.mayExpire(ctx.db.records.ref)) return
  ctx.db.write(args, 1)
  reclaimFields(state, ctx.db, hashes, Infinity)
}

function draws(ctx: ServerContext, count: bigint, withValues: boolean): FieldDraws {
  return new FieldDraws(count, withValues, seenAt(ctx), ctx.reply.resp3, ctx.random)
}

function replySome(ctx: ServerContext, count: number, size: number, withValues: boolean): void {
  const { hashes } = ctx.values
  const { state } = ctx.server.keyspace
  let need = count
  let left = size
  for (let next = hashes.walk(0); need > 0; next = hashes.walk(next)) {
    if (isPast(state, hashes.expiry) || !chosen(ctx.random, need, left--)) continue
    replyField(ctx.reply, hashes, withValues)
    need--
  }
}

function drawDistinct(ctx: ServerContext, count: number, withValues: boolean): void {
  const { hashes } = ctx.values
  const { state } = ctx.server.keyspace
  const drawn = new Set<number>()
  while (drawn.size < count) {
    const ref = hashes.sample(ctx.random)
    if (drawn.has(ref) || isPast(state, hashes.expiry)) continue
    drawn.add(ref)
    replyField(ctx.reply, hashes, withValues)
  }
}
