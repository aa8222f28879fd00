/** CONFIG SET: changes any number of directives, all of them or none. */

import { lowerCase } from '../../../../shared/bytes/ascii.ts'
import { isLocal } from '../../../../shared/client/local.ts'
import { command } from '../../../../shared/command/command.ts'
import { setFailed } from '../../../../shared/config/change.ts'
import type { Args } from '../../../../shared/resp/args.ts'
import { errors } from '../../../../shared/resp/errors.ts'
import { replyAfter } from '../../../catalog/forwarding.ts'
import { STORE_DIRECTIVES } from '../../../config/directives/backup.ts'
import { harmsOf, LOSSES, NEEDS_FORCE } from '../../../config/losses.ts'
import { refuseMisfit } from '../../../config/memory-fit.ts'
import { Setup } from '../../../config/setup.ts'
import { isShared } from '../../../config/shared-directives.ts'
import type { Server } from '../../../engine/server.ts'
import { awaitMode, isModeUnconfirmed } from '../../../quorum/directives.ts'
import { mayChangeRole, mayHandleBackups } from '../../../replication/rights.ts'
import type { NodeContext } from '../../../subsystems.ts'

/** The error for a change that would destroy data, or null. */
function refuseLosses(server: Server, pairs: readonly string[][]): string | null {
  const { keyspace, loading, store } = server
  const before = new Setup(new Map(store.get(['*'])))
  // The store refuses these for their own reason, which no consent overcomes.
  if (pairs.some(([name]) => before.isFixed(name!))) return null
  const bytes = loading ? Number.POSITIVE_INFINITY : server.countedMemory()
  const databases = 1 + keyspace.databases.findLastIndex(({ table }) => table.count > 0)
  const data = { state: 'running', contents: () => ({ bytes, databases }) } as const
  const harms = harmsOf(LOSSES, before, before.with(pairs), data)
  return harms.length === 0 ? null : `ERR CONFIG SET failed - ${harms.join('; ')}. ${NEEDS_FORCE}`
}

/**
 * The server writes files where `backup-to` says, and sends all data there. So a bare server protects these
 * directives as Redis protects `dir`, and in a deployment they are for its administrators.
 */
function refuseStore({ client, server }: NodeContext, args: Args, pairs: readonly string[][]): string | null {
  const [name] = pairs.find(([typed]) => STORE_DIRECTIVES.includes(lowerCase(typed!))) ?? []
  const { store } = server
  if (name === undefined) return null
  if (store.text('deployment-id') === '' && !store.allows('enable-protected-configs', isLocal(client)))
    return setFailed(name, "can't set protected config")
  if (mayHandleBackups(server, client, args) && mayChangeRole(server, client)) return null
  return `NOPERM ${name} is only for users who may run PSYNC and REPLICAOF, and read all keys`
}

export const configSet = command<NodeContext>({
  name: 'SET',
  group: 'server',
  since: '2.0.0',
  arity: -4,
  summary: 'Changes directives, all of them or none.',
  complexity: 'O(N) for N directives, plus whatever a change sets off.',
  syntax: 'parameter-value=(parameter value)...',
  flags: ['admin', 'noscript', 'loading', 'stale'],
  route: 'shards:same',
  tips: ['request_policy:all_nodes', 'response_policy:all_succeeded'],
  history: [['7.0.0', 'Takes several directives.']],
  run(ctx, args) {
    const { client, engine, node, reply, server } = ctx
    if (args.argc % 2 !== 0) {
      reply.error(errors.syntax)
      return
    }
    const pairs: [string, string][] = []
    let isForced = false
    for (let i = 2; i < args.argc; i += 2) {
      if (args.is(i, 'FORCE') && args.is(i + 1, 'YES')) isForced = true
      else pairs.push([args.text(i), args.text(i + 1)])
    }
    const refusal =
      refuseMisfit(server.store, pairs, server.parts.world.process().memoryLimit) ??
      refuseStore(ctx, args, pairs) ??
      (isForced || node.deployment.id === '' ? null : refuseLosses(server, pairs))
    if (refusal !== null) return reply.error(refusal)
    const { quorum, replication, sharing } = node
    const mode = lowerCase(pairs.find(([name]) => lowerCase(name) === 'quorum-writes')?.[1] ?? '')
    const awaitsMode = mode !== '' && ctx.mayWait() && quorum.governs && !replication.isReplica()
    if (sharing !== null && pairs.some(([name]) => isShared(name))) {
      return replyAfter(ctx, done =>
        sharing.setDirectives(pairs, error =>
          error === null && awaitsMode ? awaitMode(quorum, mode, done) : done(error),
        ),
      )
    }
    const error = server.store.set(pairs, { local: isLocal(client), loading: server.loading })
    if (error !== null) return reply.error(error)
    if (!awaitsMode || !isModeUnconfirmed(quorum)) return reply.ok()
    // Nothing was logged, so this reply does not wait for the commit offset.
    const outcome = ctx.waitForOutcome()
    awaitMode(quorum, mode, failure => engine.waiting.report(outcome, failure))
  },
})
