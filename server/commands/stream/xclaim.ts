import { command, oneKey } from '../../../shared/command/command.ts'
import type { NodeContext } from '../../subsystems.ts'

export const xclaim = command<NodeContext>({
  name: 'XCLAIM',
  group: 'stream',
  since: '5.0.0',
  arity: -6,
  summary: 'Gives the named pending entries to a consumer, if they have been idle for long enough.',
  complexity: 'O(M*log(N)) for M IDs and N entries.',
  syntax:
    'key group consumer min-idle-time id... [IDLE ms:integer] [TIME unix-time-milliseconds:unix-time] ' +
    '[RETRYCOUNT count:integer] [FORCE] [JUSTID] [LASTID id]',
  flags: ['write', 'fast'],
  tips: ['nondeterministic_output'],
  keys: oneKey('RW', 'update'),
  run: (ctx, args) => ctx.node.lazyCode.rare().runXclaim(ctx, args),
})
