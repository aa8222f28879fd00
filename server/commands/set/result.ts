/** A set under construction in a detached record: sent and discarded, or stored. */

import { type KeySpec, manyKeys, oneKey } from '../../../shared/command/command.ts'
import type { Args } from '../../../shared/resp/args.ts'
import type { ServerContext } from '../../engine/context.ts'
import { LP_EMPTY } from '../../values/packed/listpack.ts'
import type { Sets } from '../../values/set/set.ts'
import { type } from '../../values/type-numbers.ts'
import { storeResult } from '../keys/store-result.ts'
import { replyMembers } from './reply-members.ts'

/**
 * Creates an empty set of this encoding; `dest` is the argument of the key it will be stored under, if any.
 */
export function beginResult(ctx: ServerContext, args: Args, dest: number, encoding: number, hint = 0): Sets {
  const { detached, others } = ctx.server.keyspace
  detached.begin(type.set, args.buf, args.off[dest]!, args.len[dest]!, -1, LP_EMPTY)
  others.sets.begin(detached, encoding, hint)
  return others.sets
}

/** Replies with the members of the result, and of a set that has none of them; discards the result. */
export function replyResult(ctx: ServerContext, result: Sets, more?: Sets): void {
  ctx.reply.set(result.length() + (more?.length() ?? 0))
  if (more !== undefined) replyMembers(ctx.reply, more)
  replyMembers(ctx.reply, result)
  ctx.server.keyspace.detached.discard()
}

/** Stores the result under the key at argument 1. */
export function storeSet(ctx: ServerContext, args: Args, result: Sets, event: string): void {
  storeResult(ctx, args, 1, result.length(), 's', event)
}

/** Key specs of the commands that store a result. */
export function storeKeys(access: 'OW' | 'RW'): KeySpec[] {
  return [...oneKey(access, 'update'), ...manyKeys(2, 1, 'RO', 'access')]
}
