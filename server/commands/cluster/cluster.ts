/** CLUSTER. Without cluster mode every subcommand checks its arity, and replies that it is disabled. */
import { type Command, command } from '../../../shared/command/command.ts'
import { helpCommand } from '../../../shared/command/help.ts'
import type { NodeContext } from '../../subsystems.ts'
import { memberSubcommands } from './cluster-members.ts'
import { migrationSubcommands } from './cluster-migrations.ts'
import { slotOwnerSubcommands } from './cluster-slot-owners.ts'
import { viewSubcommands } from './cluster-views.ts'
import { countkeysinslot } from './countkeysinslot.ts'
import { flushslot } from './flushslot.ts'
import { getkeysinslot } from './getkeysinslot.ts'
import { keyslot } from './keyslot.ts'
import { slotStats } from './slot-stats.ts'
import { subcommand } from './subcommand.ts'

const { run, ...form } = helpCommand({ group: 'cluster', since: '5.0.0' })
const help = subcommand({ ...form, run: run! })

const SUBCOMMANDS: Command<NodeContext>[] = [
  countkeysinslot,
  flushslot,
  getkeysinslot,
  keyslot,
  slotStats,
  ...memberSubcommands,
  ...migrationSubcommands,
  ...slotOwnerSubcommands,
  ...viewSubcommands,
  help,
].sort((a, b) => (a.name < b.name ? -1 : 1))

export const cluster = command<NodeContext>({
  name: 'CLUSTER',
  group: 'cluster',
  since: '3.0.0',
  arity: -2,
  summary: 'Shows and changes the nodes of a cluster and the owners of its slots.',
  complexity: 'That of the subcommand.',
  flags: [],
  route: 'node',
  subcommands: SUBCOMMANDS,
})
