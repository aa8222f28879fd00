/** The greatest length of a string: proto-max-bulk-len, and never more than 31 bits can express. */
import { clientState } from '../../../shared/client/client.ts'
import { errors } from '../../../shared/resp/errors.ts'
import type { ServerContext } from '../../engine/context.ts'

const MEASURABLE = 2 ** 31 - 2 ** 20

/**
 * The most bytes a string may have; for our primary's stream the absolute maximum, since the primary accepted
 * it.
 */
export function lengthLimit(ctx: ServerContext): number {
  if (ctx.client.has(clientState.master)) return MEASURABLE
  return Math.min(ctx.server.settings.protoMaxBulkLen, MEASURABLE)
}

/** @throws NoRoom if a string cannot grow to this length */
export function demandLength(ctx: ServerContext, length: number): void {
  const { arena } = ctx.server.keyspace
  if (arena.crowded) arena.demand(arena.roomFor(length))
}

/** Whether `at + length` bytes exceed the limit; if so, sends the error reply. */
export function tooLong(ctx: ServerContext, at: number, length: number): boolean {
  if (at + length <= lengthLimit(ctx)) return false
  ctx.reply.error(errors.stringTooLong)
  return true
}
