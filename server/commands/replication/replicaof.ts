/** REPLICAOF and its old name SLAVEOF: makes this server follow a primary, or become one. */

import { lowerCase } from '../../../shared/bytes/ascii.ts'
import { clientState } from '../../../shared/client/client.ts'
import { describeClient } from '../../../shared/client/describe.ts'
import { isSentinel } from '../../../shared/client/peers.ts'
import { command } from '../../../shared/command/command.ts'
import { SENTINEL_LIBRARY } from '../../../shared/replication/hello.ts'
import type { Args } from '../../../shared/resp/args.ts'
import type { Replication } from '../../replication/replication.ts'
import type { NodeContext } from '../../subsystems.ts'

export const replicaof = command<NodeContext>({
  name: 'REPLICAOF',
  group: 'server',
  since: '5.0.0',
  arity: 3,
  summary: 'Makes this server follow a primary; NO ONE makes it a primary itself.',
  complexity: 'O(1)',
  syntax: 'args=(host-port=(host port:integer)|no-one=(NO ONE))',
  flags: ['admin', 'noscript', 'stale', 'no_async_loading'],
  route: 'node',
  run: (ctx, args) => run(ctx.node.replication, ctx, args),
})

export const slaveof = command<NodeContext>({
  name: 'SLAVEOF',
  group: 'server',
  since: '1.0.0',
  arity: 3,
  summary: 'The old name of REPLICAOF.',
  complexity: 'O(1)',
  syntax: 'args=(host-port=(host port:integer)|no-one=(NO ONE))',
  flags: ['admin', 'noscript', 'stale', 'no_async_loading'],
  route: 'node',
  deprecated: { since: '5.0.0', replacedBy: '`REPLICAOF`' },
  run: (ctx, args) => run(ctx.node.replication, ctx, args),
})

function run(replication: Replication, ctx: NodeContext, args: Args): void {
  const { client, reply, server } = ctx
  const { logger } = server
  if (server.inCluster) return reply.error('ERR REPLICAOF not allowed in cluster mode.')
  const { roleRefusal } = ctx.node.pairing
  if (roleRefusal !== null) return reply.error(roleRefusal)
  if (replication.failover.running) {
    reply.error('ERR REPLICAOF not allowed while failing over.')
    return
  }
  if (args.is(1, 'NO') && args.is(2, 'ONE')) {
    const refusal = server.divergence.promotionRefused()
    if (refusal !== null) return reply.error(refusal)
    if (replication.wiring.consensus.governs) {
      if (replication.isReplica()) replication.wiring.consensus.stand()
    } else if (replication.isReplica()) {
      replication.promote(client.libName === SENTINEL_LIBRARY || isSentinel(client))
      logger.notice(`MASTER MODE enabled (user request from '${describeClient(client, ctx.now, 0)}')`)
    } else if (server.damage.withholdsData) {
      server.divergence.end()
      replication.history.renew()
    }
    reply.ok()
    return
  }
  if (client.has(clientState.replica)) {
    reply.error('ERR Command is not valid when client is a replica.')
    return
  }
  const port = args.integer(2)
  if (Number.isNaN(port) || port < 0 || port > 65535) {
    reply.error('ERR Invalid master port')
    return
  }
  const host = args.text(1)
  const { link } = replication
  if (replication.isReplica() && link.port === port && lowerCase(link.host) === lowerCase(host)) {
    logger.notice(
      'REPLICAOF would result into synchronization with the master we are already connected with. ' +
        'No operation performed.',
    )
    link.insist()
    reply.status('OK Already connected to specified master')
    return
  }
  replication.follow(host, port)
  logger.notice(
    `REPLICAOF ${host}:${port} enabled (user request from '${describeClient(client, ctx.now, 0)}')`,
  )
  reply.ok()
}
