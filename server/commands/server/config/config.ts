/** CONFIG: reads and changes the configuration while the server runs. */
import { command } from '../../../../shared/command/command.ts'
import { helpCommand } from '../../../../shared/command/help.ts'
import type { NodeContext } from '../../../subsystems.ts'
import { configGet } from './config-get.ts'
import { configResetstat } from './config-resetstat.ts'
import { configRewrite } from './config-rewrite.ts'
import { configSet } from './config-set.ts'

export const config = command<NodeContext>({
  name: 'CONFIG',
  group: 'server',
  since: '2.0.0',
  arity: -2,
  summary: 'Shows and changes directives while the server runs.',
  complexity: 'That of the subcommand.',
  flags: [],
  subcommands: [
    configRewrite,
    configResetstat,
    configGet,
    helpCommand({ group: 'server', since: '5.0.0' }),
    configSet,
  ],
})
