/**
 * What tools ask about the comparison of the members' data (docs/internals/verify.md):
 *
 *   REPLCONF VERIFY-BEGIN ""                the number of a check; only on a primary
 *   REPLCONF VERIFY-RESULT number           its `Progress`, as JSON in Latin-1
 *   REPLCONF VERIFY-REPAIR "check run-id"   has that replica make a full sync; the offset of the order
 *   REPLCONF VERIFY-REPAIRING ""            1 until that sync is complete, if it is in the standby site
 *   REPLCONF VERIFY-KEYS ""                 the keys behind this server's condition `data-differs`
 *   REPLCONF VERIFY-SENTINELS ""            the `KnownSentinel`s, as JSON in Latin-1
 */
import type { Args } from '../../../shared/resp/args.ts'
import { errors } from '../../../shared/resp/errors.ts'
import { verbIn } from '../../peers/peers.ts'
import { mayChangeRole, mayReadLog } from '../../replication/rights.ts'
import type { NodeContext } from '../../subsystems.ts'

const VERBS = {
  BEGIN({ node, reply, server }: NodeContext): void {
    if (server.loading) reply.error(errors.loading)
    else if (node.replication.isReplica()) reply.error('TRYAGAIN This server is a replica')
    else reply.integer(node.verifier.checks.ask())
  },
  RESULT({ node, reply }: NodeContext, args: Args): void {
    const progress = node.verifier.checks.progressOf(args.integer(2))
    if (progress === null) reply.error('TRYAGAIN This server has begun no check of that number')
    else reply.bulkText(JSON.stringify(progress))
  },
  REPAIR({ client, node, reply, server }: NodeContext, args: Args): void {
    const [check = '', runId = ''] = args.text(2, 128).split(' ')
    const error = mayChangeRole(server, client)
      ? node.verifier.checks.repair(check, runId)
      : 'NOPERM A repair is only for users who may run REPLICAOF'
    if (error === null) reply.integer(server.replicationLog.end)
    else reply.error(error)
  },
  REPAIRING({ node, reply }: NodeContext): void {
    reply.integer(Number(node.verifier.checks.isRepairing))
  },
  KEYS({ node, reply }: NodeContext): void {
    reply.bulkText(node.verifier.loaded?.participant.difference?.keys.join(', ') ?? '')
  },
  SENTINELS({ node, reply }: NodeContext): void {
    reply.bulkText(JSON.stringify(node.sentinels()))
  },
}

/** Returns false, without a reply, for another request. */
export function answerVerify(ctx: NodeContext, args: Args): boolean {
  const verb = verbIn(args, 'VERIFY', VERBS)
  if (verb === undefined) return false
  // The answers name any key.
  if (mayReadLog(ctx.server, ctx.client)) VERBS[verb](ctx, args)
  else ctx.reply.error(`NOPERM REPLCONF VERIFY-${verb} is only for users who may run PSYNC`)
  return true
}
