/** The subcommands of CLUSTER that change its nodes, their roles and their epochs. */
import type { Command } from '../../../shared/command/command.ts'
import { subcommandSyntax } from '../../../shared/command/help.ts'
import type { Args } from '../../../shared/resp/args.ts'
import { errors } from '../../../shared/resp/errors.ts'
import type { Cluster } from '../../cluster/cluster.ts'
import type { Request } from '../../cluster/core/requests.ts'
import { BUS_PORT_OFFSET, isIpv4, isIpv6 } from '../../cluster/names.ts'
import type { NodeContext } from '../../subsystems.ts'
import { CHANGES, change, readId, replyWhenSaved, subcommand } from './subcommand.ts'

export const memberSubcommands: Command<NodeContext>[] = [
  subcommand({
    name: 'BUMPEPOCH',
    since: '3.0.0',
    arity: 2,
    summary: 'Gives this node the highest epoch, without a vote, unless it has that already.',
    complexity: 'O(N) for N nodes.',
    flags: CHANGES,
    tips: ['nondeterministic_output'],
    run(ctx, _, cluster) {
      const { myself } = cluster.topology
      const before = myself.configEpoch
      cluster.request('bumpEpoch')
      replyWhenSaved(
        ctx,
        cluster,
        `${myself.configEpoch === before ? 'STILL' : 'BUMPED'} ${myself.configEpoch}`,
      )
    },
  }),
  subcommand({
    name: 'FAILOVER',
    since: '3.0.0',
    arity: -2,
    summary: 'Makes this replica the primary of its shard.',
    complexity: 'O(1)',
    syntax: 'options=[FORCE|TAKEOVER]',
    details: [
      'Without an option, it first catches up with its primary. FORCE does not wait for that.',
      'TAKEOVER also skips the vote of the other primaries, except under quorum writes.',
    ],
    flags: CHANGES,
    run(ctx, args, cluster) {
      if (args.argc > 3) return ctx.reply.error(subcommandSyntax(args, 'CLUSTER'))
      const mode =
        args.argc === 2 ? 'plain' : args.is(2, 'FORCE') ? 'force' : args.is(2, 'TAKEOVER') ? 'takeover' : null
      if (mode === null) ctx.reply.error(errors.syntax)
      else change(ctx, cluster, 'failOver', mode)
    },
  }),
  subcommand({
    name: 'FORGET',
    since: '3.0.0',
    arity: 3,
    summary: "Drops a node from this node's view, and ignores gossip about it for a while.",
    complexity: 'O(N+S) for N nodes and S slots.',
    syntax: 'node-id',
    flags: CHANGES,
    run: (ctx, args, cluster) => change(ctx, cluster, 'forget', readId(args, 2)),
  }),
  subcommand({
    name: 'MEET',
    since: '3.0.0',
    arity: -4,
    summary: 'Introduces this node to the one at an address, joining their clusters.',
    complexity: 'O(N) for N nodes.',
    syntax: 'ip port:integer [cluster_bus_port:integer@4.0.0]',
    flags: CHANGES,
    history: [['4.0.0', 'The bus port can be given.']],
    run: meet,
  }),
  subcommand({
    name: 'REPLICATE',
    since: '3.0.0',
    arity: -3,
    summary: 'Makes this node follow a primary; NO ONE makes a replica an empty primary.',
    complexity: 'O(1)',
    syntax: 'primary=(node-id|no-one=(NO ONE))',
    flags: CHANGES,
    run: replicate,
  }),
  subcommand({
    name: 'RESET',
    since: '3.0.0',
    arity: -2,
    summary: 'Makes this node forget all other nodes and all slots. A replica loses its data.',
    complexity: 'O(N+S) for N nodes and S slots.',
    syntax: 'hard_soft=[HARD|SOFT]',
    details: ['A primary must hold no keys. HARD also gives the node a new ID and epochs of 0.'],
    flags: ['admin', 'noscript', 'stale'],
    run: reset,
  }),
  subcommand({
    name: 'SAVECONFIG',
    since: '3.0.0',
    arity: 2,
    summary: 'Writes `cluster-config-file` again, and answers when it is on disk.',
    complexity: 'O(N+R) for N nodes and R ranges of slots.',
    flags: CHANGES,
    run: (ctx, _, cluster) => change(ctx, cluster, 'save'),
  }),
  subcommand({
    name: 'SET-CONFIG-EPOCH',
    since: '3.0.0',
    arity: 3,
    summary: 'Gives a first epoch to a node that has not met any other.',
    complexity: 'O(1)',
    syntax: 'config-epoch:integer',
    flags: CHANGES,
    run(ctx, args, cluster) {
      const epoch = args.int64(2)
      if (epoch === null) return ctx.reply.error(errors.notInteger)
      if (epoch < 0n || epoch > EPOCH_GIVEN_MAX)
        return ctx.reply.error(`ERR Invalid config epoch specified: ${epoch}`)
      change(ctx, cluster, 'setConfigEpoch', epoch)
    },
  }),
]

/** Leaves room for all the epochs to come. */
const EPOCH_GIVEN_MAX = 2n ** 62n

function meet(ctx: NodeContext, args: Args, cluster: Cluster): void {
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

function replicate(ctx: NodeContext, args: Args, cluster: Cluster): void {
  if (args.argc === 3) return change(ctx, cluster, 'replicate', readId(args, 2))
  const isNoOne = args.argc === 4 && args.is(2, 'NO') && args.is(3, 'ONE')
  if (!isNoOne) ctx.reply.error(subcommandSyntax(args, 'CLUSTER'))
  else if (cluster.topology.myself.isPrimary) ctx.reply.ok()
  else leave(ctx, cluster, 'foundShard')
}

function reset(ctx: NodeContext, args: Args, cluster: Cluster): void {
  const { reply } = ctx
  if (args.argc > 3) return reply.error(subcommandSyntax(args, 'CLUSTER'))
  const isHard = args.argc === 3 && args.is(2, 'HARD')
  if (args.argc === 3 && !isHard && !args.is(2, 'SOFT')) return reply.error(errors.syntax)
  leave(ctx, cluster, 'reset', isHard)
}

/** Makes a change after which this node is a primary. A replica loses its data. */
function leave(ctx: NodeContext, cluster: Cluster, ...request: Request): void {
  const { reply, server } = ctx
  const wasReplica = cluster.topology.myself.isReplica
  const refusal = cluster.request(...request)
  if (refusal !== null) return reply.error(refusal)
  if (wasReplica) {
    const { keyspace } = server
    const { replication } = ctx.node
    replication.promote()
    server.dirty += keyspace.keys() + 1
    keyspace.state.events.asOneFlush(() => keyspace.flushAll())
    // FLUSHALL may have been renamed, so it is not logged: a new history begins, with a new append only file.
    replication.primary.dropAll()
    replication.history.renew()
    server.replicationLog.reset(0)
    ctx.node.persistence.replaced('CLUSTER RESET')
  }
  ctx.node.slotMigrations!.leaveShard()
  replyWhenSaved(ctx, cluster)
}
