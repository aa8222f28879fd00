import { command } from '../../../shared/command/command.ts'
import { helpCommand } from '../../../shared/command/help.ts'
import type { ServerContext } from '../../engine/context.ts'
import { objectEncoding } from './object-encoding.ts'
import { objectFreq } from './object-freq.ts'
import { objectIdletime } from './object-idletime.ts'
import { objectRefcount } from './object-refcount.ts'

export const object = command<ServerContext>({
  name: 'OBJECT',
  group: 'generic',
  since: '2.2.3',
  arity: -2,
  summary: 'Shows how a key is stored and how much it is used.',
  complexity: 'That of the subcommand.',
  flags: [],
  subcommands: [
    objectEncoding,
    objectIdletime,
    helpCommand({ group: 'generic', since: '6.2.0', categories: ['@keyspace'] }),
    objectFreq,
    objectRefcount,
  ],
})
