/** QUORUM: what only an operator may decide about a sync set. CLIENT QUORUM: one connection's choice. */

import { onOffArg } from '../../../shared/client/filter.ts'
import { command } from '../../../shared/command/command.ts'
import { helpCommand } from '../../../shared/command/help.ts'
import { failureOf } from '../../../shared/disk/attempt.ts'
import { nameOf } from '../../peers/address.ts'
import type { NodeContext } from '../../subsystems.ts'

const OFF = 'ERR quorum writes are off on this server (quorum-writes)'

const acceptLoss = command<NodeContext>({
  name: 'ACCEPT-LOSS',
  group: 'server',
  since: '7.2.4',
  arity: 2,
  summary: 'Makes this server the primary without a quorum. Writes that it lacks are lost.',
  complexity: 'O(1)',
  flags: ['admin', 'noscript', 'stale', 'no_multi'],
  run({ node: { deployment, pairing, quorum }, reply, server }) {
    const ofSite = pairing.roleRefusal ?? (pairing.isPaired ? pairing.site!.refuseLoss() : null)
    if (ofSite !== null) return reply.error(ofSite)
    if (quorum.state === 'off') return reply.error(OFF)
    const { leader, memberAhead } = quorum.status()
    if (quorum.state === 'leader')
      return reply.error('ERR this server has a quorum: there is no loss to accept')
    const isLast = deployment.record !== null && quorum.state === 'forming' && !quorum.isCalled
    // Its members would take the new set for that of another deployment.
    if (!quorum.governs && quorum.state !== 'outsider' && !isLast)
      return reply.error('ERR this server knows no sync set: run this on a member, or see "holdfast members"')
    if (leader !== null) {
      return reply.error(
        `ERR the sync set has a leader, ${nameOf(leader)}: if that has no quorum, run this there`,
      )
    }
    if (quorum.core.follower.backsRecovery)
      return reply.error('ERR all members are back, and another is about to go on with the latest data')
    const ahead = server.keyspace.keys() === 0 ? memberAhead : null
    if (ahead !== null)
      return reply.error(`ERR this server is empty, and ${nameOf(ahead)} has later data: run this there`)
    const refusal = server.damage.withholdsData ? null : server.divergence.promotionRefused()
    if (refusal !== null) return reply.error(refusal)
    quorum.acceptLoss()
    reply.ok()
  },
})

const acknowledgeLoss = command<NodeContext>({
  name: 'ACKNOWLEDGE-LOSS',
  group: 'server',
  since: '7.2.4',
  arity: 2,
  summary: 'Ends the warning that writes may be missing after a loss of power.',
  complexity: 'O(1)',
  flags: ['admin', 'noscript', 'stale', 'no_multi'],
  run({ node: { quorum }, reply, server }) {
    if (!quorum.governs) return reply.error('ERR this server has no sync set')
    if (!server.authority.leads) return reply.error('ERR this server does not lead: run this on the primary')
    quorum.handle({ type: 'acknowledgeLoss' })
    reply.ok()
  },
})

const leave = command<NodeContext>({
  name: 'LEAVE',
  group: 'server',
  since: '7.2.4',
  arity: 2,
  summary: 'Makes this replica forget its sync set, so that it can serve elsewhere.',
  complexity: 'O(1)',
  flags: ['admin', 'noscript', 'stale', 'no_multi'],
  run({ node: { deployment, quorum, replication }, reply }) {
    if (quorum.set === null && deployment.record === null)
      return reply.error('ERR this server has no sync set')
    if (!replication.isReplica()) {
      return reply.error("ERR a primary can't leave its sync set: hand over first, or set quorum-writes no")
    }
    const failure = failureOf(() => quorum.leave(false))
    if (failure !== null) return reply.error(`ERR can't remove the quorum state file: ${failure}`)
    deployment.leave()
    reply.ok()
  },
})

const help = helpCommand({ group: 'server', since: '7.2.4' })

export const quorum = command<NodeContext>({
  name: 'QUORUM',
  group: 'server',
  since: '7.2.4',
  arity: -2,
  summary: 'Holds the decisions about a sync set that only an operator may take.',
  complexity: 'That of the subcommand.',
  flags: [],
  route: 'node',
  subcommands: [acceptLoss, acknowledgeLoss, help, leave],
})

export const clientQuorum = command<NodeContext>({
  name: 'QUORUM',
  group: 'connection',
  since: '7.2.4',
  arity: 3,
  summary: "Chooses whether this connection's replies wait for a quorum.",
  complexity: 'O(1)',
  syntax: 'enabled=(ON|OFF|DEFAULT)',
  flags: ['noscript', 'loading', 'stale', 'no_multi'],
  route: 'setting',
  run({ client, node, reply }, args) {
    const follows = args.is(2, 'DEFAULT')
    const on = follows ? null : onOffArg(args, 2, reply)
    if (on === null && !follows) return
    if (on && !node.quorum.enforced)
      return reply.error(`${OFF}; with the value 'optional' connections can choose`)
    client.quorumWrites = on
    reply.ok()
  },
})
