/**
 * CLUSTER and its subcommands, complete in name, arity and documentation, so that clients, proxies and
 * COMMAND DOCS find what they expect of a server that is not part of a cluster. A subcommand moves to a file
 * of its own when it is implemented.
 */
import { type Command, command } from '../../../shared/command/command.ts'
import type { NodeContext } from '../../subsystems.ts'
import { countkeysinslot } from './countkeysinslot.ts'
import { clusterDisabled } from './disabled.ts'
import { flushslot } from './flushslot.ts'
import { getkeysinslot } from './getkeysinslot.ts'
import { keyslot } from './keyslot.ts'
import { slotStats } from './slot-stats.ts'

/** Adds what all subcommands have in common to `own`. */
function sub(own: Omit<Command<NodeContext>, 'group' | 'run'>): Command<NodeContext> {
  return command<NodeContext>({ group: 'cluster', run: clusterDisabled, ...own })
}

const CHANGES: Command<NodeContext>['flags'] = ['admin', 'stale', 'no_async_loading']

const SUBCOMMANDS: Command<NodeContext>[] = [
  sub({
    name: 'ADDSLOTS',
    since: '3.0.0',
    arity: -3,
    summary: 'Assign new hash slots to receiving node',
    complexity: 'O(N) where N is the total number of hash slot arguments',
    syntax: 'slot:integer...',
    flags: CHANGES,
  }),
  sub({
    name: 'ADDSLOTSRANGE',
    since: '7.0.0',
    arity: -4,
    summary: 'Assign new hash slots to receiving node',
    complexity:
      'O(N) where N is the total number of the slots between the start slot and end slot arguments.',
    syntax: 'start-slot_end-slot=(start-slot:integer end-slot:integer)...',
    flags: CHANGES,
  }),
  sub({
    name: 'BUMPEPOCH',
    since: '3.0.0',
    arity: 2,
    summary: 'Advance the cluster config epoch',
    complexity: 'O(1)',
    flags: CHANGES,
    tips: ['nondeterministic_output'],
  }),
  sub({
    name: 'COUNT-FAILURE-REPORTS',
    since: '3.0.0',
    arity: 3,
    summary: 'Return the number of failure reports active for a given node',
    complexity: 'O(N) where N is the number of failure reports',
    syntax: 'node-id',
    flags: ['admin', 'stale'],
    tips: ['nondeterministic_output'],
  }),
  countkeysinslot,
  sub({
    name: 'DELSLOTS',
    since: '3.0.0',
    arity: -3,
    summary: 'Set hash slots as unbound in receiving node',
    complexity: 'O(N) where N is the total number of hash slot arguments',
    syntax: 'slot:integer...',
    flags: CHANGES,
  }),
  sub({
    name: 'DELSLOTSRANGE',
    since: '7.0.0',
    arity: -4,
    summary: 'Set hash slots as unbound in receiving node',
    complexity:
      'O(N) where N is the total number of the slots between the start slot and end slot arguments.',
    syntax: 'start-slot_end-slot=(start-slot:integer end-slot:integer)...',
    flags: CHANGES,
  }),
  sub({
    name: 'FAILOVER',
    since: '3.0.0',
    arity: -2,
    summary: 'Forces a replica to perform a manual failover of its master.',
    complexity: 'O(1)',
    syntax: 'options=[FORCE|TAKEOVER]',
    flags: CHANGES,
  }),
  sub({
    name: 'FLUSHSLOTS',
    since: '3.0.0',
    arity: 2,
    summary: "Delete a node's own slots information",
    complexity: 'O(1)',
    flags: CHANGES,
  }),
  sub({
    name: 'FORGET',
    since: '3.0.0',
    arity: 3,
    summary: 'Remove a node from the nodes table',
    complexity: 'O(1)',
    syntax: 'node-id',
    flags: CHANGES,
  }),
  getkeysinslot,
  sub({
    name: 'HELP',
    since: '5.0.0',
    arity: 2,
    summary: 'Show helpful text about the different subcommands',
    complexity: 'O(1)',
    flags: ['loading', 'stale'],
  }),
  sub({
    name: 'INFO',
    since: '3.0.0',
    arity: 2,
    summary: 'Provides info about Redis Cluster node state',
    complexity: 'O(1)',
    flags: ['stale'],
    tips: ['nondeterministic_output'],
  }),
  keyslot,
  flushslot,
  slotStats,
  sub({
    name: 'LINKS',
    since: '7.0.0',
    arity: 2,
    summary: 'Returns a list of all TCP links to and from peer nodes in cluster',
    complexity: 'O(N) where N is the total number of Cluster nodes',
    flags: ['stale'],
    tips: ['nondeterministic_output'],
  }),
  sub({
    name: 'MEET',
    since: '3.0.0',
    arity: -4,
    summary: 'Force a node cluster to handshake with another node',
    complexity: 'O(1)',
    syntax: 'ip port:integer [cluster_bus_port:integer@4.0.0]',
    flags: CHANGES,
    history: [['4.0.0', 'Added the optional `cluster_bus_port` argument.']],
  }),
  sub({
    name: 'MYID',
    since: '3.0.0',
    arity: 2,
    summary: 'Return the node id',
    complexity: 'O(1)',
    flags: ['stale'],
  }),
  sub({
    name: 'MYSHARDID',
    since: '7.2.0',
    arity: 2,
    summary: 'Returns the shard ID of a node.',
    complexity: 'O(1)',
    flags: ['stale'],
    tips: ['nondeterministic_output'],
  }),
  sub({
    name: 'NODES',
    since: '3.0.0',
    arity: 2,
    summary: 'Get Cluster config for the node',
    complexity: 'O(N) where N is the total number of Cluster nodes',
    flags: ['stale'],
    tips: ['nondeterministic_output'],
  }),
  sub({
    name: 'REPLICAS',
    since: '5.0.0',
    arity: 3,
    summary: 'List replica nodes of the specified master node',
    complexity: 'O(1)',
    syntax: 'node-id',
    flags: ['admin', 'stale'],
    tips: ['nondeterministic_output'],
  }),
  sub({
    name: 'REPLICATE',
    since: '3.0.0',
    arity: 3,
    summary: 'Reconfigure a node as a replica of the specified master node',
    complexity: 'O(1)',
    syntax: 'node-id',
    flags: CHANGES,
  }),
  sub({
    name: 'RESET',
    since: '3.0.0',
    arity: -2,
    summary: 'Reset a Redis Cluster node',
    complexity:
      'O(N) where N is the number of known nodes. The command may execute a FLUSHALL as a side effect.',
    syntax: 'hard_soft=[HARD|SOFT]',
    flags: ['admin', 'noscript', 'stale'],
  }),
  sub({
    name: 'SAVECONFIG',
    since: '3.0.0',
    arity: 2,
    summary: 'Forces the node to save cluster state on disk',
    complexity: 'O(1)',
    flags: CHANGES,
  }),
  sub({
    name: 'SET-CONFIG-EPOCH',
    since: '3.0.0',
    arity: 3,
    summary: 'Set the configuration epoch in a new node',
    complexity: 'O(1)',
    syntax: 'config-epoch:integer',
    flags: CHANGES,
  }),
  sub({
    name: 'SETSLOT',
    since: '3.0.0',
    arity: -4,
    summary: 'Bind a hash slot to a specific node',
    complexity: 'O(1)',
    syntax: 'slot:integer subcommand=(IMPORTING node-id|MIGRATING node-id|NODE node-id|STABLE)',
    flags: CHANGES,
  }),
  sub({
    name: 'SHARDS',
    since: '7.0.0',
    arity: 2,
    summary: 'Get array of cluster slots to node mappings',
    complexity: 'O(N) where N is the total number of cluster nodes',
    flags: ['loading', 'stale'],
    tips: ['nondeterministic_output'],
  }),
  sub({
    name: 'SLAVES',
    since: '3.0.0',
    arity: 3,
    summary: 'List replica nodes of the specified master node',
    complexity: 'O(1)',
    syntax: 'node-id',
    flags: ['admin', 'stale'],
    tips: ['nondeterministic_output'],
    deprecated: { since: '5.0.0', replacedBy: '`CLUSTER REPLICAS`' },
  }),
  sub({
    name: 'SLOTS',
    since: '3.0.0',
    arity: 2,
    summary: 'Get array of Cluster slot to node mappings',
    complexity: 'O(N) where N is the total number of Cluster nodes',
    flags: ['loading', 'stale'],
    tips: ['nondeterministic_output'],
    history: [
      ['4.0.0', 'Added node IDs.'],
      ['7.0.0', 'Added additional networking metadata field.'],
    ],
    deprecated: { since: '7.0.0', replacedBy: '`CLUSTER SHARDS`' },
  }),
]

export const cluster = command<NodeContext>({
  name: 'CLUSTER',
  group: 'cluster',
  since: '3.0.0',
  arity: -2,
  summary: 'A container for cluster commands',
  complexity: 'Depends on subcommand.',
  flags: [],
  subcommands: SUBCOMMANDS,
})
