import { command } from '../../../shared/command/command.ts'
import type { NodeContext } from '../../subsystems.ts'

export const msetex = command<NodeContext>({
  name: 'MSETEX',
  group: 'string',
  since: '8.4.0',
  arity: -4,
  summary: 'Stores several strings in one step, with one condition and one expiry for all.',
  complexity: 'O(N) for N keys.',
  syntax:
    'numkeys:integer data=(key value)... condition=[NX|XX] expiration=[EX seconds:integer|PX ' +
    'milliseconds:integer|EXAT unix-time-seconds:unix-time|PXAT unix-time-milliseconds:unix-time|KEEPTTL]',
  flags: ['write', 'denyoom', 'movablekeys'],
  tips: ['request_policy:multi_shard', 'response_policy:all_succeeded'],
  keys: [{ flags: ['OW', 'update'], begin: { index: 1 }, find: { countAt: 0, firstAt: 1, step: 2 } }],
  run: (ctx, args) => ctx.node.lazyCode.rare().runMsetex(ctx, args),
})
