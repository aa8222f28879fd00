import { command } from '../../../shared/command/command.ts'
import type { ServerContext } from '../../engine/context.ts'
import { popWaiting } from './pop.ts'

export const bzpopmin = command<ServerContext>({
  name: 'BZPOPMIN',
  group: 'sorted-set',
  since: '5.0.0',
  arity: -3,
  summary: 'ZPOPMIN on the first of the sorted sets that exists, waiting while none does.',
  complexity: 'O(K+log(N)) for K keys and a set of N members.',
  syntax: 'key... timeout:double',
  flags: ['write', 'blocking', 'fast'],
  history: [['6.0.0', 'The timeout may have a fraction.']],
  keys: [{ flags: ['RW', 'access', 'delete'], begin: { index: 1 }, find: { last: -2, step: 1, limit: 0 } }],
  run(ctx, args) {
    popWaiting(ctx, args, false)
  },
})
