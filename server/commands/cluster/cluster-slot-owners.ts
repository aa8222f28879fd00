/** The subcommands of CLUSTER that assign slots. */
import type { Command } from '../../../shared/command/command.ts'
import type { NodeContext } from '../../subsystems.ts'
import { CHANGES, lazily, subcommand } from './subcommand.ts'

export const slotOwnerSubcommands: Command<NodeContext>[] = [
  subcommand({
    name: 'ADDSLOTS',
    since: '3.0.0',
    arity: -3,
    summary: 'Makes this node the owner of slots that have none.',
    complexity: 'O(N) for N slots.',
    syntax: 'slot:integer...',
    flags: CHANGES,
    run: (ctx, args, cluster) => ctx.node.lazyCode.cluster().assign(ctx, args, cluster, 'add', 1),
  }),
  subcommand({
    name: 'ADDSLOTSRANGE',
    since: '7.0.0',
    arity: -4,
    summary: 'Makes this node the owner of ranges of slots that have none.',
    complexity: 'O(N) for N slots in the ranges.',
    syntax: 'start-slot_end-slot=(start-slot:integer end-slot:integer)...',
    flags: CHANGES,
    run: (ctx, args, cluster) => ctx.node.lazyCode.cluster().assign(ctx, args, cluster, 'add', 2),
  }),
  subcommand({
    name: 'DELSLOTS',
    since: '3.0.0',
    arity: -3,
    summary: 'Makes this node forget who owns some slots.',
    complexity: 'O(N) for N slots.',
    syntax: 'slot:integer...',
    flags: CHANGES,
    run: (ctx, args, cluster) => ctx.node.lazyCode.cluster().assign(ctx, args, cluster, 'del', 1),
  }),
  subcommand({
    name: 'DELSLOTSRANGE',
    since: '7.0.0',
    arity: -4,
    summary: 'Makes this node forget who owns ranges of slots.',
    complexity: 'O(N) for N slots in the ranges.',
    syntax: 'start-slot_end-slot=(start-slot:integer end-slot:integer)...',
    flags: CHANGES,
    run: (ctx, args, cluster) => ctx.node.lazyCode.cluster().assign(ctx, args, cluster, 'del', 2),
  }),
  subcommand({
    name: 'FLUSHSLOTS',
    since: '3.0.0',
    arity: 2,
    summary: 'Makes this node give up all its slots. It must hold no keys.',
    complexity: 'O(N) for N slots.',
    flags: CHANGES,
    run: lazily('flushSlots'),
  }),
  subcommand({
    name: 'SETSLOT',
    since: '3.0.0',
    arity: -4,
    summary: 'Opens a slot for moving its keys, closes it again, or names its new owner.',
    complexity: 'O(1)',
    syntax: 'slot:integer subcommand=(IMPORTING node-id|MIGRATING node-id|NODE node-id|STABLE)',
    flags: CHANGES,
    run: lazily('setSlot'),
  }),
]
