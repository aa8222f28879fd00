/** PSYNC and SYNC: the connection becomes one of our replicas. */

import { lowerCase } from '../../../shared/bytes/ascii.ts'
import { clientState } from '../../../shared/client/client.ts'
import { describeClient } from '../../../shared/client/describe.ts'
import { command } from '../../../shared/command/command.ts'
import type { Args } from '../../../shared/resp/args.ts'
import { errors } from '../../../shared/resp/errors.ts'
import { isForeign } from '../../quorum/founding.ts'
import { ReplicaPeer } from '../../replication/replica-peer.ts'
import type { Replication } from '../../replication/replication.ts'
import { maySpeakAsMember, notMember } from '../../replication/rights.ts'
import type { NodeContext } from '../../subsystems.ts'

export const psync = command<NodeContext>({
  name: 'PSYNC',
  group: 'server',
  since: '2.8.0',
  arity: -3,
  summary: 'Sent by a replica: asks for the command log from an offset, or else for a full copy.',
  syntax: 'replicationid offset:integer',
  flags: ['admin', 'noscript', 'no_async_loading', 'no_multi'],
  route: 'node',
  run(ctx, args) {
    const { replication } = ctx.node
    const { client, reply } = ctx
    if (client.has(clientState.replica)) return
    if (args.argc > 3 && !takeOver(replication, ctx, args)) return
    if (!ready(replication, ctx)) return
    const id = args.text(1)
    const wanted = args.integer(2)
    if (Number.isNaN(wanted)) {
      const { name } = ReplicaPeer.of(client)
      ctx.server.logger.warning(`Replica ${name} asks for synchronization but with a wrong offset`)
      reply.error(errors.notInteger)
      return
    }
    if (replication.primary.continueFrom(client, id, wanted)) return
    if (id !== '?') ctx.server.stats.syncPartialErr++
    replication.primary.fullResync(client, false)
  },
})

export const sync = command<NodeContext>({
  name: 'SYNC',
  group: 'server',
  since: '1.0.0',
  arity: 1,
  summary: 'Asks for a snapshot, followed by the command log. The forerunner of PSYNC.',
  flags: ['admin', 'noscript', 'no_async_loading', 'no_multi'],
  route: 'node',
  run(ctx) {
    const { replication } = ctx.node
    const { client } = ctx
    if (!client.has(clientState.replica) && ready(replication, ctx)) {
      replication.primary.fullResync(client, true)
    }
  },
})

/** PSYNC ... FAILOVER: our primary hands over to this server. False after an error reply. */
function takeOver(replication: Replication, ctx: NodeContext, args: Args): boolean {
  const { client, reply, server } = ctx
  if (!args.is(3, 'FAILOVER')) return true
  if (!maySpeakAsMember(server, client)) {
    reply.error(`NOPERM ${notMember(server, client, 'PSYNC FAILOVER')}`)
    return false
  }
  server.logger.warning(`Failover request received for replid ${args.text(1)}.`)
  if (!replication.isReplica()) {
    reply.error("ERR PSYNC FAILOVER can't be sent to a master.")
    return false
  }
  if (server.inCluster) {
    reply.error("ERR PSYNC FAILOVER can't be sent to a node of a cluster.")
    return false
  }
  if (ctx.node.quorum.governs || ctx.node.pairing.isPaired) {
    reply.error("ERR PSYNC FAILOVER can't be sent to a member of a sync set.")
    return false
  }
  if (lowerCase(args.text(1)) !== replication.history.id) {
    reply.error('ERR PSYNC FAILOVER replid must match my replid.')
    return false
  }
  // The old primary goes on from this replica's data, so replica-promote-diverged does not apply.
  if (server.divergence.command !== null) {
    reply.error("ERR PSYNC FAILOVER can't be sent to a replica that has diverged.")
    return false
  }
  replication.wiring.failovers.planned()
  replication.promote()
  const { history } = replication
  // A forced failover does not wait for this server.
  if (history.shares(args.text(1), args.integer(2))) history.inheritedId = history.secondId
  server.messageLog.inherited = server.messageLog.last
  server.logger.notice(`MASTER MODE enabled (failover request from '${describeClient(client, ctx.now, 0)}')`)
  return true
}

/** Whether this server has a stream to send; false after an error reply. */
function ready(replication: Replication, ctx: NodeContext): boolean {
  const { quorum } = ctx.node
  if (ReplicaPeer.of(ctx.client).isStandby) return readyForStandby(ctx)
  const { announcedIp, port } = ReplicaPeer.of(ctx.client)
  if (
    quorum.needsMembers &&
    (port !== 0 || announcedIp !== '') &&
    !maySpeakAsMember(ctx.server, ctx.client)
  ) {
    ctx.reply.error(`NOPERM ${notMember(ctx.server, ctx.client, 'replication in a sync set')}`)
    return false
  }
  if (quorum.needsMembers && isForeign(ReplicaPeer.of(ctx.client))) {
    ctx.reply.error(quorum.founding.refuse(ReplicaPeer.of(ctx.client).name))
    return false
  }
  // A candidate copies the data of the member that has most.
  const { durability, follower } = quorum.core
  const donates = follower.backsRecovery || (follower.backsCandidate && durability.intact)
  const unelected =
    !replication.isReplica() &&
    quorum.leader === null &&
    (quorum.governs || quorum.state === 'outsider' || (quorum.enforced && quorum.file.obstacle() !== null))
  if (unelected && !donates && ReplicaPeer.of(ctx.client).knowsQuorum) {
    ctx.reply.error("NOMASTERLINK Can't SYNC before this server is elected")
    return false
  }
  if (replication.failover.running && !donates) {
    ctx.reply.error("NOMASTERLINK Can't SYNC while failing over")
    return false
  }
  if (replication.isReplica() && !replication.linkUp() && !donates) {
    ctx.reply.error("NOMASTERLINK Can't SYNC while not connected with my master")
    return false
  }
  const peer = ReplicaPeer.of(ctx.client)
  peer.onlyCommitted = !peer.knowsQuorum && !isForeign(peer) && quorum.admission.applies(ctx.client)
  const refusal = peer.onlyCommitted && quorum.state !== 'off' ? quorum.admission.copyRefused() : null
  if (refusal !== null) {
    ctx.reply.error(refusal)
    return false
  }
  ctx.server.logger.notice(`Replica ${peer.name} asks for synchronization`)
  return true
}

function readyForStandby({ client, node, reply, server }: NodeContext): boolean {
  const peer = ReplicaPeer.of(client)
  if (node.quorum.leader === null) {
    reply.error("NOMASTERLINK Can't SYNC before this server is elected")
    return false
  }
  server.logger.notice(`Replica ${peer.name} of the standby site asks for synchronization`)
  // Without these, nothing takes it for a server that could vote or take over.
  peer.port = 0
  peer.mayBeMember = null
  peer.onlyCommitted = true
  return true
}
