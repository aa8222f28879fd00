/**
 * COMMANDLOG, as in Valkey 9: the latest commands that took long, had a large request, or had a large reply.
 * Redis has only SLOWLOG, which shows the first of the three logs. (Valkey 9.2 also keeps the largest, by
 * MAGNITUDE.)
 */
import { command } from '../../../../shared/command/command.ts'
import { helpCommand } from '../../../../shared/command/help.ts'
import type { ServerContext } from '../../../engine/context.ts'
import { commandlogGet } from './commandlog-get.ts'
import { commandlogLen } from './commandlog-len.ts'
import { commandlogReset } from './commandlog-reset.ts'

export const commandlog = command<ServerContext>({
  name: 'COMMANDLOG',
  group: 'server',
  since: '8.1.0',
  arity: -2,
  summary: 'Shows recent requests that were slow, were large, or had a large reply.',
  complexity: 'That of the subcommand.',
  flags: [],
  subcommands: [
    commandlogGet,
    helpCommand({ group: 'server', since: '8.1.0' }),
    commandlogLen,
    commandlogReset,
  ],
})
