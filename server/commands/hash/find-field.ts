/**
 * Finds fields as commands see them: an expired field does not exist, and is deleted at once where this
 * server may do so. A command on many fields reports all fields it deleted in this way together, at its end.
 */
import type { Args } from '../../../shared/resp/args.ts'
import type { ServerContext } from '../../engine/context.ts'
import { isPast, tellReclaimed } from '../../keyspace/expiry/field-expiry.ts'
import { hasPassed } from '../../values/has-passed.ts'

/**
 * Whether the open hash has the field at argument i; if so, its value and expiry are in `ctx.values.hashes`.
 * If an expired field is deleted, that is reported at once or, with `expired`, added there for `tellExpired`.
 */
export function findField(
  ctx: ServerContext,
  args: Args,
  i: number,
  expired: Uint8Array[] | null = null,
): boolean {
  const { hashes } = ctx.values
  if (!hashes.find(args.buf, args.off[i]!, args.len[i]!)) return false
  return hashes.expiry === 0 || !hasPassed(hashes.expiry, ctx.now) || !isGone(ctx, args, i, expired)
}

/** Like `findField`, but does not delete an expired field. */
export function hasField(ctx: ServerContext, args: Args, i: number): boolean {
  const { hashes } = ctx.values
  if (!hashes.find(args.buf, args.off[i]!, args.len[i]!)) return false
  return !isPast(ctx.server.keyspace.state, hashes.expiry)
}

/** Whether the field just found, at argument i, is hidden because it has expired. */
function isGone(ctx: ServerContext, args: Args, i: number, expired: Uint8Array[] | null): boolean {
  const { hashes } = ctx.values
  const { state } = ctx.server.keyspace
  if (!isPast(state, hashes.expiry)) return false
  if (!ctx.db.mayExpire(ctx.db.records.ref)) return true
  // A reading command has looked up the key for reading only.
  ctx.db.write(args, 1)
  ctx.db.changing()
  hashes.open(ctx.db)
  hashes.find(args.buf, args.off[i]!, args.len[i]!)
  hashes.remove()
  if (expired === null) tellReclaimed(state, ctx.db, hashes, [args.bytes(i)])
  else expired.push(args.bytes(i))
  return true
}

/**
 * Reports the fields that `findField` deleted. The key still exists: the caller must call `dropEmpty` next.
 */
export function tellExpired(ctx: ServerContext, args: Args, expired: Uint8Array[]): void {
  if (expired.length === 0) return
  const { state } = ctx.server.keyspace
  state.expiredFields += expired.length
  state.events.fieldsExpired(ctx.db.index, args.bytes(1), expired, false, false)
}
