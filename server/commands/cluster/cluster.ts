/** CLUSTER. Without cluster mode every subcommand checks its arity, and replies that it is disabled. */
import { type Command, command } from '../../../shared/command/command.ts'
import { replyHelp } from '../../../shared/command/help.ts'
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

const help = subcommand({
  name: 'HELP',
  since: '5.0.0',
  arity: 2,
  summary: 'Lists the subcommands with their arguments.',
  complexity: 'O(1)',
  flags: ['loading', 'stale'],
  run: ({ reply }) => replyHelp(reply, 'CLUSTER', SUBCOMMANDS.filter(each => each !== help).flatMap(helpOf)),
})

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

function helpOf({ name, syntax = '', summary }: Command<NodeContext>): string[] {
  // The syntax also has the names of groups, the types of arguments and their versions.
  const words = syntax.replace(/[\w-]+=|:[a-z-]+|@[\d.]+/g, '').replace(/[a-z][a-z_-]*/g, '<$&>')
  return [words === '' ? name : `${name} ${words}`, `    ${summary.replace(/\.?$/, '.')}`]
}

export const cluster = command<NodeContext>({
  name: 'CLUSTER',
  group: 'cluster',
  since: '3.0.0',
  arity: -2,
  summary: 'Shows and changes the nodes of a cluster and the owners of its slots.',
  complexity: 'That of the subcommand.',
  flags: [],
  subcommands: SUBCOMMANDS,
})
