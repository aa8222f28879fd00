import { command, oneKey } from '../../../shared/command/command.ts'
import type { ServerContext } from '../../engine/context.ts'
import { expireByCommand } from './expire-by-command.ts'

export const pexpire = command<ServerContext>({
  name: 'PEXPIRE',
  group: 'generic',
  since: '2.6.0',
  arity: -3,
  summary: 'Makes a key expire after some milliseconds.',
  complexity: 'O(1)',
  syntax: 'key milliseconds:integer condition=[NX|XX|GT|LT]@7.0.0',
  flags: ['write', 'fast'],
  categories: ['@keyspace'],
  history: [['7.0.0', 'New conditions: `NX`, `XX`, `GT`, `LT`.']],
  keys: oneKey('RW', 'update'),
  run(ctx, args) {
    expireByCommand(ctx, args, false, true)
  },
})
