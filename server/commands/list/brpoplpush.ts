import { command } from '../../../shared/command/command.ts'
import type { ServerContext } from '../../engine/context.ts'
import { sourceAndTarget } from './list-keys.ts'
import { moveOrWait } from './move-element.ts'

export const brpoplpush = command<ServerContext>({
  name: 'BRPOPLPUSH',
  group: 'list',
  since: '2.2.0',
  arity: 4,
  summary: 'RPOPLPUSH that waits while the source is empty.',
  complexity: 'O(1)',
  syntax: 'source:key destination:key#1 timeout:double',
  flags: ['write', 'denyoom', 'blocking'],
  history: [['6.0.0', 'The timeout may have a fraction.']],
  deprecated: { since: '6.2.0', replacedBy: '`BLMOVE ... RIGHT LEFT`' },
  keys: sourceAndTarget,
  run(ctx, args) {
    if (moveOrWait(ctx, args, false, true, 3)) ctx.logAs('RPOPLPUSH')?.args(args, 1, 3)
  },
})
