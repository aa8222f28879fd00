/** XINFO: describes a stream, its groups and its consumers. */
import { command } from '../../../../shared/command/command.ts'
import { helpCommand } from '../../../../shared/command/help.ts'
import type { NodeContext } from '../../../subsystems.ts'
import { xinfoConsumers } from './xinfo-consumers.ts'
import { xinfoGroups } from './xinfo-groups.ts'
import { xinfoStream } from './xinfo-stream.ts'

export const xinfo = command<NodeContext>({
  name: 'XINFO',
  group: 'stream',
  since: '5.0.0',
  arity: -2,
  summary: 'Describes a stream, its groups and their consumers.',
  complexity: 'That of the subcommand.',
  flags: [],
  subcommands: [xinfoConsumers, xinfoStream, xinfoGroups, helpCommand({ group: 'stream', since: '5.0.0' })],
})
