import { command, oneKey } from '../../../shared/command/command.ts'
import type { ServerContext } from '../../engine/context.ts'
import { replyTime } from './reply-time.ts'

export const ttl = command<ServerContext>({
  name: 'TTL',
  group: 'generic',
  since: '1.0.0',
  arity: 2,
  summary: 'Tells how many seconds a key has left: -1 without expiry, -2 if it is missing.',
  complexity: 'O(1)',
  syntax: 'key',
  flags: ['readonly', 'fast'],
  categories: ['@keyspace'],
  tips: ['nondeterministic_output'],
  history: [['2.8.0', 'A missing key gives -2 instead of -1.']],
  keys: oneKey('RO', 'access'),
  run(ctx, args) {
    replyTime(ctx, args, true, true)
  },
})
