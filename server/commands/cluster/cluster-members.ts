/** The subcommands of CLUSTER that change its nodes, their roles and their epochs. */
import type { Command } from '../../../shared/command/command.ts'
import { subcommandSyntax } from '../../../shared/command/help.ts'
import { errors } from '../../../shared/resp/errors.ts'
import type { NodeContext } from '../../subsystems.ts'
import { CHANGES, change, lazily, readId, replyWhenSaved, subcommand } from './subcommand.ts'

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
    run: lazily('meet'),
  }),
  subcommand({
    name: 'REPLICATE',
    since: '3.0.0',
    arity: -3,
    summary: 'Makes this node follow a primary; NO ONE makes a replica an empty primary.',
    complexity: 'O(1)',
    syntax: 'primary=(node-id|no-one=(NO ONE))',
    flags: CHANGES,
    run: lazily('replicate'),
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
    run: lazily('reset'),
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
    run: lazily('setConfigEpoch'),
  }),
]
