/** COMMAND: all commands with flags, keys and categories; or a subcommand. */
import { command as define } from '../../command/command.ts'
import type { CommandContext } from '../../command/context.ts'
import { helpCommand } from '../../command/help.ts'
import { replyAll } from '../../command/info-reply.ts'
import { commandCount } from './command-count.ts'
import { commandDocs } from './command-docs.ts'
import { commandGetkeys } from './command-getkeys.ts'
import { commandGetkeysandflags } from './command-getkeysandflags.ts'
import { commandInfo } from './command-info.ts'
import { commandList } from './command-list.ts'

export const command = define<CommandContext>({
  name: 'COMMAND',
  group: 'server',
  since: '2.8.13',
  arity: -1,
  summary: 'Describes every command for client libraries: arity, flags, keys and categories.',
  complexity: 'O(N) for N known commands.',
  flags: ['loading', 'stale', 'sentinel'],
  route: 'any',
  categories: ['@connection'],
  tips: ['nondeterministic_output_order'],
  subcommands: [
    commandCount,
    commandDocs,
    commandGetkeys,
    commandGetkeysandflags,
    helpCommand({ group: 'server', since: '5.0.0', flags: ['sentinel'], categories: ['@connection'] }),
    commandInfo,
    commandList,
  ],
  run({ commands, reply }) {
    replyAll(reply, commands.entries())
  },
})
