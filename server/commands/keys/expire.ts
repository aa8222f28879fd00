import { command, oneKey } from '../../../shared/command/command.ts'
import type { ServerContext } from '../../engine/context.ts'
import { expireByCommand } from './expire-by-command.ts'

export const expire = command<ServerContext>({
  name: 'EXPIRE',
  group: 'generic',
  since: '1.0.0',
  arity: -3,
  summary: 'Makes a key expire after some seconds.',
  complexity: 'O(1)',
  syntax: 'key seconds:integer condition=[NX|XX|GT|LT]@7.0.0',
  flags: ['write', 'fast'],
  categories: ['@keyspace'],
  history: [['7.0.0', 'New conditions: `NX`, `XX`, `GT`, `LT`.']],
  keys: oneKey('RW', 'update'),
  run(ctx, args) {
    expireByCommand(ctx, args, true, true)
  },
})
