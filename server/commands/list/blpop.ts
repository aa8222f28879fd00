import { command } from '../../../shared/command/command.ts'
import type { ServerContext } from '../../engine/context.ts'
import { keysAndTimeout } from './list-keys.ts'
import { popOrWait } from './pop-from-any.ts'

export const blpop = command<ServerContext>({
  name: 'BLPOP',
  group: 'list',
  since: '2.0.0',
  arity: -3,
  summary: 'LPOP on the first of the lists that exists, waiting while none does.',
  complexity: 'O(K) for K keys.',
  syntax: 'key... timeout:double',
  flags: ['write', 'blocking'],
  history: [['6.0.0', 'The timeout may have a fraction.']],
  keys: keysAndTimeout,
  run: (ctx, args) => popOrWait(ctx, args, true),
})
