/**
 * What `holdfast restore` tells a primary (docs/internals/backups.md):
 *
 *   REPLCONF RESTORE-BEGIN "id source-time plan"   the time that undoes it; 0 without backups
 *   REPLCONF RESTORE-END "id source-time"
 *   REPLCONF RESTORE-LOCK ""                       only connections of this name may write until the end
 *   REPLCONF RESTORE-LOCK SOURCE                   the same, and no key expires or is evicted by itself
 *   REPLCONF RESTORE-PENDING ""                    "time id source-time plan" of an unfinished one, or ""
 *   REPLCONF RESTORE-WATCH ""                      1 or 0; see `watch` in server/backup/misses.ts
 *   REPLCONF RESTORE-WATCH COUNT                   how many of this client's keys the watch has deleted
 *   REPLCONF RESTORE-TERMS ""                      those of server/backup/terms.ts, as a JSON array
 *
 * Only the tool reads a plan. It is metadata, so it lasts as long as the keys that have arrived.
 */

import { clientState } from '../../../shared/client/client.ts'
import type { Args } from '../../../shared/resp/args.ts'
import { errors } from '../../../shared/resp/errors.ts'
import { unlock } from '../../engine/admission/sole-writer.ts'
import type { NodeContext } from '../../subsystems.ts'

const TEXT_MAX = 1024
const FORM = /^(\w{8}) (\d{1,15})(?: [ -~]*)?$/

/** Returns false, without a reply, for another request. */
export function answerRestore(ctx: NodeContext, args: Args): boolean {
  if (args.is(1, 'RESTORE-TERMS')) {
    ctx.reply.bulkText(`[${ctx.server.metadata.entries('backup-term').map(([, term]) => term)}]`)
    return true
  }
  if (args.is(1, 'RESTORE-LOCK')) return lock(ctx, args.is(2, 'SOURCE'))
  const isEnd = args.is(1, 'RESTORE-END')
  const isQuestion = args.is(1, 'RESTORE-PENDING')
  const isWatch = args.is(1, 'RESTORE-WATCH')
  if (!isEnd && !isQuestion && !isWatch && !args.is(1, 'RESTORE-BEGIN')) return false
  const { client, reply, server } = ctx
  if (!server.host.users.get(client.user)?.mayRun('restore'))
    reply.error('NOPERM Only a user who may run RESTORE announces a restore')
  else if (isQuestion) reply.bulkText(server.metadata.get('restore', 'pending') ?? '')
  else if (isWatch && args.is(2, 'COUNT')) reply.integer(ctx.node.backups?.misses.takenBack(client) ?? 0)
  else if (isWatch) reply.integer(Number(ctx.node.backups?.misses.watch(client) ?? true))
  else announce(ctx, args.len[2]! > TEXT_MAX ? '' : args.text(2), isEnd)
  return true
}

/** See engine/admission/sole-writer.ts. */
function lock(ctx: NodeContext, isSource: boolean): true {
  const { client, reply, server } = ctx
  const mayLock =
    client.name !== '' && server.host.users.get(client.user)?.mayRun(isSource ? 'replicaof' : 'restore')
  const error = mayLock
    ? refusal(ctx)
    : 'NOPERM Only a named connection that may run RESTORE locks out others'
  if (error !== null) reply.error(error)
  else {
    server.metadata.set('restore', 'writer', client.name)
    if (isSource) {
      server.metadata.set('restore', 'source', '')
      client.set(clientState.importSource)
    } else server.metadata.delete('restore', 'source')
    reply.ok()
  }
  return true
}

function announce(ctx: NodeContext, text: string, isEnd: boolean): void {
  const { metadata } = ctx.server
  const [, id, source] = FORM.exec(text) ?? []
  if (id === undefined) return ctx.reply.error(errors.syntax)
  const error = refusal(ctx)
  if (error !== null) return ctx.reply.error(error)
  const timeMs = ctx.node.backups?.noteRestore({ id, sourceMs: Number(source), isEnd }) ?? 0
  const [firstMs, pendingId] = metadata.get('restore', 'pending')?.split(' ') ?? []
  const undoMs = pendingId === id ? Number(firstMs) : timeMs
  if (!isEnd) metadata.set('restore', 'pending', `${undoMs} ${text}`)
  else if (pendingId === id) metadata.delete('restore', 'pending')
  // Another restore takes over from an import.
  if (isEnd ? pendingId === id : metadata.get('restore', 'writer') !== ctx.client.name) unlock(ctx.server)
  if (!isEnd) ctx.server.restorer = ctx.client
  ctx.server.journal?.restores({ sourceMs: Number(source), isEnd }, undoMs)
  ctx.reply.integer(undoMs)
}

function refusal({ node: { replication }, server }: NodeContext): string | null {
  if (replication.wiring.engine.propagation.inTransaction)
    return 'ERR A restore cannot be announced in a transaction'
  if (server.loading) return errors.loading
  if (replication.isReplica()) return errors.readOnly
  if (!server.authority.may('write')) return 'TRYAGAIN This server takes no writes now'
  return server.busy
}
