/** Changes of the nodes of a cluster, their roles and their epochs. */
import { subcommandSyntax } from '../../../shared/command/help.ts'
import type { Args } from '../../../shared/resp/args.ts'
import { errors } from '../../../shared/resp/errors.ts'
import type { Cluster } from '../../cluster/cluster.ts'
import type { Request } from '../../cluster/core/requests.ts'
import { BUS_PORT_OFFSET, isIpv4, isIpv6 } from '../../cluster/names.ts'
import type { NodeContext } from '../../subsystems.ts'
import { change, readId, replyWhenSaved } from './subcommand.ts'

/** Leaves room for all the epochs to come. */
const EPOCH_GIVEN_MAX = 2n ** 62n

export function meet(ctx: NodeContext, args: Args, cluster: Cluster): void {
  const { reply } = ctx
  if (args.argc > 5) return reply.error(subcommandSyntax(args, 'CLUSTER'))
  const ip = args.text(2, 128)
  const port = args.integer(3)
  if (Number.isNaN(port)) return reply.error(`ERR Invalid base port specified: ${args.text(3, 128)}`)
  const busPort = args.argc === 5 ? args.integer(4) : port + BUS_PORT_OFFSET
  if (Number.isNaN(busPort)) return reply.error(`ERR Invalid bus port specified: ${args.text(4, 128)}`)
  if (!(isIpv4(ip) || isIpv6(ip)) || [port, busPort].some(each => each <= 0 || each > 65535)) {
    return reply.error(`ERR Invalid node address specified: ${ip}:${port}`)
  }
  change(ctx, cluster, 'meet', ip, port, busPort)
}

export function replicate(ctx: NodeContext, args: Args, cluster: Cluster): void {
  if (args.argc === 3) return change(ctx, cluster, 'replicate', readId(args, 2))
  const isNoOne = args.argc === 4 && args.is(2, 'NO') && args.is(3, 'ONE')
  if (!isNoOne) ctx.reply.error(subcommandSyntax(args, 'CLUSTER'))
  else if (cluster.topology.myself.isPrimary) ctx.reply.ok()
  else leave(ctx, cluster, 'foundShard')
}

export function reset(ctx: NodeContext, args: Args, cluster: Cluster): void {
  const { reply } = ctx
  if (args.argc > 3) return reply.error(subcommandSyntax(args, 'CLUSTER'))
  const isHard = args.argc === 3 && args.is(2, 'HARD')
  if (args.argc === 3 && !isHard && !args.is(2, 'SOFT')) return reply.error(errors.syntax)
  leave(ctx, cluster, 'reset', isHard)
}

/** Makes a change after which this node is a primary. A replica loses its data. */
function leave(ctx: NodeContext, cluster: Cluster, ...request: Request): void {
  const { reply } = ctx
  const wasReplica = cluster.topology.myself.isReplica
  const refusal = cluster.request(...request)
  if (refusal !== null) return reply.error(refusal)
  if (wasReplica) {
    ctx.node.replication.promote()
    ctx.node.replication.beginEmpty('CLUSTER RESET')
  }
  ctx.node.slotMigrations!.leaveShard()
  replyWhenSaved(ctx, cluster)
}

export function setConfigEpoch(ctx: NodeContext, args: Args, cluster: Cluster): void {
  const epoch = args.int64(2)
  if (epoch === null) return ctx.reply.error(errors.notInteger)
  if (epoch < 0n || epoch > EPOCH_GIVEN_MAX)
    return ctx.reply.error(`ERR Invalid config epoch specified: ${epoch}`)
  change(ctx, cluster, 'setConfigEpoch', epoch)
}
