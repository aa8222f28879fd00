/** XGROUP: manages the consumer groups of a stream. */
import { command } from '../../../../shared/command/command.ts'
import { helpCommand } from '../../../../shared/command/help.ts'
import type { ServerContext } from '../../../engine/context.ts'
import { xgroupCreate } from './xgroup-create.ts'
import { xgroupCreateConsumer } from './xgroup-createconsumer.ts'
import { xgroupDelConsumer } from './xgroup-delconsumer.ts'
import { xgroupDestroy } from './xgroup-destroy.ts'
import { xgroupSetId } from './xgroup-setid.ts'

export const xgroup = command<ServerContext>({
  name: 'XGROUP',
  group: 'stream',
  since: '5.0.0',
  arity: -2,
  summary: 'Manages the groups that read a stream, and their consumers.',
  complexity: 'That of the subcommand.',
  flags: [],
  subcommands: [
    xgroupCreate,
    xgroupCreateConsumer,
    xgroupDestroy,
    xgroupSetId,
    helpCommand({ group: 'stream', since: '5.0.0' }),
    xgroupDelConsumer,
  ],
})
