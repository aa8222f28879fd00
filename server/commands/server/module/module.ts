/** MODULE: modules are machine code for redis-server, which this process cannot load; so there are none. */
import { command } from '../../../../shared/command/command.ts'
import { helpCommand } from '../../../../shared/command/help.ts'
import type { ServerContext } from '../../../engine/context.ts'
import { moduleList } from './module-list.ts'
import { moduleLoad } from './module-load.ts'
import { moduleLoadex } from './module-loadex.ts'
import { moduleUnload } from './module-unload.ts'

export const module = command<ServerContext>({
  name: 'MODULE',
  group: 'server',
  since: '4.0.0',
  arity: -2,
  summary: 'Exists for clients that ask about modules; Holdfast runs none.',
  complexity: 'That of the subcommand.',
  flags: [],
  route: 'node',
  subcommands: [
    helpCommand({ group: 'server', since: '5.0.0' }),
    moduleList,
    moduleLoad,
    moduleLoadex,
    moduleUnload,
  ],
})
