import { command, oneKey } from '../../../shared/command/command.ts'
import type { ServerContext } from '../../engine/context.ts'
import { replyTimes } from './reply-times.ts'

export const hexpiretime = command<ServerContext>({
  name: 'HEXPIRETIME',
  group: 'hash',
  since: '7.4.0',
  arity: -5,
  summary: 'Tells when each field expires, in Unix seconds: -1 if never, -2 if it is missing.',
  complexity: 'O(N) for N fields given.',
  syntax: 'key fields=FIELDS (numfields:integer field...)',
  flags: ['readonly', 'fast'],
  keys: oneKey('RO', 'access'),
  run(ctx, args) {
    replyTimes(ctx, args, true, false)
  },
})
