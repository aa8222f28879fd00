/** XGROUP: manages the consumer groups of a stream. */
import { command } from '../../../../shared/command/command.ts'
import type { ServerContext } from '../../../engine/context.ts'
import { xgroupCreate } from './xgroup-create.ts'
import { xgroupCreateConsumer } from './xgroup-createconsumer.ts'
import { xgroupDelConsumer } from './xgroup-delconsumer.ts'
import { xgroupDestroy } from './xgroup-destroy.ts'
import { xgroupHelp } from './xgroup-help.ts'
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
    xgroupHelp,
    xgroupDelConsumer,
  ],
})
