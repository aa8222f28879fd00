import { command, oneKey } from '../../../shared/command/command.ts'
import type { ServerContext } from '../../engine/context.ts'
import { replyTime } from './reply-time.ts'

export const pexpiretime = command<ServerContext>({
  name: 'PEXPIRETIME',
  group: 'generic',
  since: '7.0.0',
  arity: 2,
  summary: 'Tells when a key expires, in Unix milliseconds: -1 if never, -2 if it is missing.',
  complexity: 'O(1)',
  syntax: 'key',
  flags: ['readonly', 'fast'],
  categories: ['@keyspace'],
  keys: oneKey('RO', 'access'),
  run(ctx, args) {
    replyTime(ctx, args, false, false)
  },
})
