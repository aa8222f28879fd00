import { command } from '../../../shared/command/command.ts'
import type { NodeContext } from '../../subsystems.ts'

export const hgetex = command<NodeContext>({
  name: 'HGETEX',
  group: 'hash',
  since: '8.0.0',
  arity: -5,
  summary: 'Reads fields of a hash, and can set or clear their expiry in the same step.',
  complexity: 'O(M*log(N)) for M fields given and N that have an expiry.',
  syntax:
    'key expiration=[EX seconds:integer|PX milliseconds:integer|EXAT unix-time-seconds:unix-time|PXAT ' +
    'unix-time-milliseconds:unix-time|PERSIST] fields=FIELDS (numfields:integer field...)',
  flags: ['write', 'fast'],
  keys: [
    {
      flags: ['RW', 'access', 'update'],
      begin: { index: 1 },
      find: { last: 0, step: 1, limit: 0 },
      notes: 'A write, since the expiry of fields may change.',
    },
  ],
  run: (ctx, args) => ctx.node.lazyCode.rare().runHgetex(ctx, args),
})
