/** HGETALL, HKEYS and HVALS: replies while walking over the hash. */
import type { Args } from '../../../shared/resp/args.ts'
import type { ReplyWriter } from '../../../shared/resp/reply-writer.ts'
import type { ServerContext } from '../../engine/context.ts'
import { isPast } from '../../keyspace/expiry/field-expiry.ts'
import type { Hashes } from '../../values/hash/hash.ts'
import { LargeFields } from './large-fields.ts'
import { openToRead } from './open-hash.ts'

export function replyFields(ctx: ServerContext, args: Args, keys: boolean, values: boolean): void {
  if (!openToRead(ctx, args)) return
  const { reply } = ctx
  ctx.brief = true
  const { hashes } = ctx.values
  const { state } = ctx.server.keyspace
  const { element, value } = hashes
  const count = liveLength(ctx)
  if (keys && values) reply.map(count)
  else reply.array(count)
  if (ctx.mayReplyInPieces(count)) return streamFields(ctx, keys, values)
  for (let next = hashes.walk(0); next >= 0; next = hashes.walk(next)) {
    if (hashes.expiry !== 0 && isPast(state, hashes.expiry)) continue
    if (keys) reply.bulk(element.bytes, element.off, element.len)
    if (values) reply.bulk(value.bytes, value.off, value.len)
  }
}

/**
 * Replies with the fields of the open hash, their values, or both: in turn or, `nested`, as pairs. Made in
 * pieces.
 */
export function streamFields(ctx: ServerContext, keys: boolean, values: boolean, nested = false): void {
  ctx.replyInPieces(new LargeFields(keys, values, nested, seenAt(ctx)))
}

/** Replies with the current field, or with its value too: as a pair in RESP3. */
export function replyField(reply: ReplyWriter, { element, value }: Hashes, withValue: boolean): void {
  if (withValue && reply.resp3) reply.array(2)
  reply.bulk(element.bytes, element.off, element.len)
  if (withValue) reply.bulk(value.bytes, value.off, value.len)
}

/** The time at which the current client sees fields expire; 0: it sees all of them. */
export function seenAt(ctx: ServerContext): number {
  const { state } = ctx.server.keyspace
  return state.seesExpired ? 0 : state.now
}

/** Number of fields of the open hash that have not expired. */
export function liveLength(ctx: ServerContext): number {
  const { hashes } = ctx.values
  const length = hashes.length()
  return isPast(ctx.server.keyspace.state, hashes.nextExpiry()) ? length - hashes.countDue(ctx.now) : length
}
