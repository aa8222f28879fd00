/* `holdfast cluster` and its subcommands. Their code is loaded when one runs. */
import { Argument, type Command, InvalidArgumentError, Option } from 'commander'
import { QUORUM_MODES } from '../../server/config/settings.ts'
import { addLoginFlags, wholeNumber } from '../core/flags/flags.ts'
import { addStatusFlags, run, tool } from '../core/flags/subcommand.ts'
import { addJobFlags } from '../core/operation/flags.ts'

const DONE = '0 done, 1 otherwise; run it again to go on'
const FIXED = '0 fixed, 2 problems are left, 1 otherwise; run it again to go on'
const CLUSTER = 'a node of the cluster: host:port or a URL; several with commas'
const NODE = 'host:port, or the ID'

const commands = () => import('../jobs/cluster/commands.ts')

export function addCluster(program: Command): void {
  const cluster = program.command('cluster').description('create, check, grow, shrink or rebalance a cluster')
  const change = (name: string, summary: string, exits = DONE): Command =>
    addJobFlags(tool(cluster, name, summary, exits)).option('-q, --quiet', 'print only errors')
  const moving = (name: string, summary: string): Command =>
    change(name, summary)
      .argument('<cluster>', CLUSTER)
      .option('--ignore-memory', 'move slots even if a shard is likely to exceed its maxmemory')

  change('create', 'make a cluster of empty nodes')
    .argument('<nodes...>', 'host:port of each, as the nodes reach each other')
    .option('--replicas <number>', 'the replicas of each shard', wholeNumber, 1)
    .action((nodes, flags) => run(async () => (await commands()).createCluster(nodes, flags)))
  change('adopt', 'move a running deployment with sentinels into an empty cluster, behind the same URL')
    .argument('<deployment>', 'one of its servers or sentinels')
    .argument('[cluster]', CLUSTER)
    .option(
      '--for <seconds>',
      'how long to watch the applications first (default: 60); 0 for not at all',
      wholeNumber,
    )
    .option('--force', 'move even if shards would refuse some of their requests')
    .option(
      '--cross-shard-writes',
      'let MSET and transactions without WATCH span slots, without being atomic',
    )
    .addOption(
      new Option('--pipeline-order <order>', "the proxies' directive").choices([
        'connection',
        'release',
        'slot',
      ]),
    )
    .option('--drop', 'give up an unfinished move')
    .action((from, to, flags) =>
      run(async () => (await import('../jobs/growth/command.ts')).adopt(from, to, flags)),
    )
  const codes = '0 healthy, 2 problems, 1 no node could be asked'
  addStatusFlags(tool(cluster, 'check', 'show the shards, and what is wrong', codes))
    .argument('<cluster>', CLUSTER)
    .action((target, flags) =>
      run(async () => (await import('../jobs/status/status.ts')).clusterStatus(target, flags)),
    )
  moving('add-shard', 'add a primary with its replicas, and give it its share of the slots')
    .argument('<nodes...>', 'host:port of each empty node, the primary first')
    .action((target, nodes, flags) => run(async () => (await commands()).growByShard(target, nodes, flags)))
  change('add-replica', 'add a replica to a shard')
    .argument('<cluster>', CLUSTER)
    .argument('<node>', 'host:port of an empty node')
    .option('--of <node>', 'a node of the shard (default: the shard with the fewest replicas)')
    .action((target, node, flags) => run(async () => (await commands()).growByReplica(target, node, flags)))
  moving('remove-shard', 'move the slots of a shard to the others, and remove its nodes')
    .argument('<primary>', NODE)
    .action((target, node, flags) => run(async () => (await commands()).removeShard(target, node, flags)))
  moving('remove-node', 'remove nodes; a primary first hands over to a replica, or gives its slots away')
    .argument('<nodes...>', NODE)
    .action((target, nodes, flags) => run(async () => (await commands()).removeNamed(target, nodes, flags)))
  moving('rebalance', 'divide the slots or their memory evenly, or by weight')
    .addOption(new Option('--by <measure>', 'what to even out').choices(['slots', 'memory']).default('slots'))
    .option('--weight <node=number>', "a shard's weight, else 1, or 0 without slots; may be repeated", weight)
    .action((target, flags) => run(async () => (await commands()).rebalanceCluster(target, flags)))
  change('failover', 'make a replica the primary of its shard, without losing writes')
    .argument('<replica>', 'host:port or a URL')
    .option('--force', 'promote a replica even if its state would be critical, as with a full disk')
    .option('--ignore-clocks', "promote a replica even if its clock differs from the primary's")
    .option('--accept-loss', 'when its shard has stopped: go on with the latest data that is left')
    .action((target, flags) => run(async () => (await commands()).promote(target, flags)))
  change('quorum-writes', 'switch quorum writes on or off in every shard, while it serves')
    .addArgument(new Argument('<mode>', 'the value of quorum-writes').choices(QUORUM_MODES))
    .argument('<cluster>', CLUSTER)
    .action((mode, target, flags) => run(async () => (await commands()).quorumWrites(mode, target, flags)))
  change(
    'fix',
    'bring back nodes that have moved or come back empty, and finish the moves of open slots',
    FIXED,
  )
    .argument('<cluster>', CLUSTER)
    .option(
      '--accept-loss <shards>',
      'let these stopped shards go on with the data that is left, or empty: a node of each, or "unassigned"',
    )
    .action((target, flags) => run(async () => (await commands()).fix(target, flags)))
  for (const command of cluster.commands) addLoginFlags(command)
}

function weight(text: string, before: [string, number][] = []): [string, number][] {
  const [, node, value] = /^(.+)=(\d{1,6}(?:\.\d{1,6})?)$/.exec(text) ?? []
  if (node !== undefined) return [...before, [node, Number(value)]]
  throw new InvalidArgumentError('It must be a node and a number from 0 to 999999, as in 10.0.0.5:6379=2.')
}
