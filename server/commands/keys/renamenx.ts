import { command } from '../../../shared/command/command.ts'
import type { ServerContext } from '../../engine/context.ts'
import { renameKey } from './rename-key.ts'

export const renamenx = command<ServerContext>({
  name: 'RENAMENX',
  group: 'generic',
  since: '1.0.0',
  arity: 3,
  summary: 'Gives a key another name, unless that name is taken.',
  complexity: 'O(1)',
  syntax: 'key newkey:key#1',
  flags: ['write', 'fast'],
  categories: ['@keyspace'],
  history: [['3.2.0', 'Renaming a key to itself gives 0 instead of an error.']],
  keys: [
    { flags: ['RW', 'access', 'delete'], begin: { index: 1 }, find: { last: 0, step: 1, limit: 0 } },
    { flags: ['OW', 'insert'], begin: { index: 2 }, find: { last: 0, step: 1, limit: 0 } },
  ],
  run(ctx, args) {
    renameKey(ctx, args, true)
  },
})
