/** SLOWLOG: the latest commands that took long. */
import { command } from '../../../../shared/command/command.ts'
import { helpCommand } from '../../../../shared/command/help.ts'
import type { ServerContext } from '../../../engine/context.ts'
import { slowlogGet } from './slowlog-get.ts'
import { slowlogLen } from './slowlog-len.ts'
import { slowlogReset } from './slowlog-reset.ts'

export const slowlog = command<ServerContext>({
  name: 'SLOWLOG',
  group: 'server',
  since: '2.2.12',
  arity: -2,
  summary: 'Shows recent requests that took longer than `slowlog-log-slower-than`.',
  complexity: 'That of the subcommand.',
  flags: [],
  subcommands: [slowlogReset, slowlogLen, slowlogGet, helpCommand({ group: 'server', since: '6.2.0' })],
})
