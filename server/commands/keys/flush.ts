/**
 * FLUSHDB and FLUSHALL. The database is empty at once; the memory of its keys is freed in slices, with SYNC
 * as with ASYNC, so neither stalls other clients. As in Redis, both are logged even when there was nothing to
 * remove.
 */

import type { Args } from '../../../shared/resp/args.ts'
import { errors } from '../../../shared/resp/errors.ts'
import type { ServerContext } from '../../engine/context.ts'
import type { NodeContext } from '../../subsystems.ts'

/** Checks the mode argument; false after an error reply. */
export function readFlushMode(ctx: ServerContext, args: Args): boolean {
  if (args.argc === 1 || (args.argc === 2 && (args.is(1, 'ASYNC') || args.is(1, 'SYNC')))) return true
  ctx.reply.error(errors.syntax)
  return false
}

/** Before FLUSHDB, or with -1 FLUSHALL, deletes that many keys. */
export function noteFlush({ node, server }: NodeContext, db: number, keys: number): void {
  const undoMs = node.backups?.noteFlush(db, keys) ?? 0
  server.journal?.flushes(db, keys, undoMs)
}

/** Runs a flush of database 0 and replies. The indexes go too, unless other shards still need them. */
export function flushWithIndexes(ctx: NodeContext, args: Args, empty: () => void): void {
  const { clusterSearch, search } = ctx.node
  const isPartial = clusterSearch?.isPartialFlush(ctx) === true
  if (!isPartial) search.dropAll()
  empty()
  if (isPartial) clusterSearch.finishFlush(ctx, args)
  else ctx.reply.ok()
}
