/** The subcommands of atomic slot migration, under Valkey's names; see `server/cluster/migration`. */
import type { Command } from '../../../shared/command/command.ts'
import type { NodeContext } from '../../subsystems.ts'
import { CHANGES, lazily, subcommand } from './subcommand.ts'

const migrateslots = subcommand({
  name: 'MIGRATESLOTS',
  since: '9.0.0',
  arity: -4,
  summary: 'Moves ranges of slots, with their keys, from this node to others.',
  complexity: 'O(N) for N slots; the keys move in the background.',
  syntax: 'migration=(SLOTSRANGE range=(start-slot:integer end-slot:integer)... NODE node-id)...',
  flags: CHANGES,
  run: lazily('migrateSlots'),
})

const getslotmigrations = subcommand({
  name: 'GETSLOTMIGRATIONS',
  since: '9.0.0',
  arity: 2,
  summary: 'Lists the running and the recent slot migrations of this node.',
  complexity: 'O(N) for N migrations.',
  flags: CHANGES,
  run: lazily('replyMigrations'),
})

const cancelslotmigrations = subcommand({
  name: 'CANCELSLOTMIGRATIONS',
  since: '9.0.0',
  arity: 2,
  summary: 'Calls off the migrations of slots away from this node.',
  complexity: 'O(N) for N migrations.',
  flags: CHANGES,
  run({ node, reply }) {
    if (node.slotMigrations!.cancel('CLUSTER CANCELSLOTMIGRATIONS')) reply.ok()
    else reply.error('ERR No migrations ongoing')
  },
})

const syncslots = subcommand({
  name: 'SYNCSLOTS',
  since: '9.0.0',
  arity: -3,
  summary: 'Carries a slot migration from one node to another. Not for clients.',
  complexity: 'That of the commands it carries.',
  flags: [...CHANGES, 'may_replicate'],
  run: lazily('syncSlots'),
})

export const migrationSubcommands: Command<NodeContext>[] = [
  migrateslots,
  getslotmigrations,
  cancelslotmigrations,
  syncslots,
]
