/**
 * How a tool reads the history on this server's disk (docs/internals/backups.md):
 *
 *   REPLCONF BACKUP-LIST folder   prepares its `Listed` entries, as JSON; the status is their size in bytes
 *   REPLCONF BACKUP-GET name      the same for the content of an object
 *   REPLCONF BACKUP-READ ""       the next piece of what has been prepared
 *
 * A move to shards gives them the former history with `REPLCONF BACKUP-PUT name DATA bytes`.
 * The pieces are small, so that no limit on a client's output is reached.
 */
import type { Client } from '../../../shared/client/client.ts'
import type { Args } from '../../../shared/resp/args.ts'
import { isUnsharded } from '../../backup/layout.ts'
import { verbIn } from '../../peers/peers.ts'
import { mayChangeRole, mayHandleBackups } from '../../replication/rights.ts'
import type { NodeContext } from '../../subsystems.ts'

const PIECE_BYTES = 256 * 1024
const NAME_MAX = 512
/** No part begins with a dot or is empty, so a name cannot lead out of the history. */
const NAME = /^(\w[\w.-]*(\/|$))*$/

const prepared = new WeakMap<Client, Uint8Array>()

function prepare(ctx: NodeContext, args: Args, verb: 'list' | 'get' | 'put'): void {
  const { client, engine, node, reply, server } = ctx
  const name = args.text(2, NAME_MAX + 1)
  prepared.delete(client)
  if (name.length > NAME_MAX || !NAME.test(name)) return reply.error('ERR That is no name in a history')
  if (node.backups === null) return reply.error('ERR This server keeps no history')
  if (verb === 'put' && node.backups.disk.lackBytes > 0) return reply.error('ERR The disk has no room for it')
  if (!ctx.mayWait()) return reply.error('ERR A history cannot be read in a transaction')
  const wait = ctx.waitForOutcome()
  node.backups.ownStore(verb, name, verb === 'put' ? new Uint8Array(args.view(4)) : null, result =>
    server.outsideScript(() => {
      if (result instanceof Error)
        return engine.waiting.report(wait, `ERR ${result.message.replace(/[^ -~]/g, '?')}`)
      const bytes = Array.isArray(result) ? Buffer.from(JSON.stringify(result)) : (result ?? Buffer.of())
      if (bytes.length > 0) prepared.set(client, bytes)
      engine.waiting.report(wait, null, `${bytes.length}`)
    }),
  )
}

const VERBS = {
  LIST: (ctx: NodeContext, args: Args): void => prepare(ctx, args, 'list'),
  GET: (ctx: NodeContext, args: Args): void => prepare(ctx, args, 'get'),
  READ({ client, reply }: NodeContext): void {
    const bytes = prepared.get(client) ?? new Uint8Array(0)
    if (bytes.length > PIECE_BYTES) prepared.set(client, bytes.subarray(PIECE_BYTES))
    else prepared.delete(client)
    reply.bulk(bytes, 0, Math.min(bytes.length, PIECE_BYTES))
  },
}

/** Returns false, without a reply, for another request. */
export function answerBackup(ctx: NodeContext, args: Args): boolean {
  if (args.argc === 5 && args.is(1, 'BACKUP-PUT')) {
    const isFormer = ctx.server.inCluster && isUnsharded(args.text(2, NAME_MAX).split('/')[0]!)
    if (isFormer && mayChangeRole(ctx.server, ctx.client)) prepare(ctx, args, 'put')
    else ctx.reply.error('NOPERM Only a move to shards may add to a history')
    return true
  }
  const verb = verbIn(args, 'BACKUP', VERBS)
  if (verb === undefined) return false
  if (mayHandleBackups(ctx.server, ctx.client, args)) VERBS[verb](ctx, args)
  else ctx.reply.error('NOPERM The history is only for users who may run PSYNC and read all keys')
  return true
}
