/** COMMAND COUNT: the number of commands, without subcommands. */
import { command } from '../../command/command.ts'
import type { CommandContext } from '../../command/context.ts'

export const commandCount = command<CommandContext>({
  name: 'COUNT',
  group: 'server',
  since: '2.8.13',
  arity: 2,
  summary: 'Counts the known commands, not including subcommands.',
  complexity: 'O(1)',
  flags: ['loading', 'stale', 'sentinel'],
  route: 'any',
  categories: ['@connection'],
  run({ commands, reply }) {
    reply.integer(commands.byName.size)
  },
})
