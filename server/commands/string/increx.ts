import { command, oneKey } from '../../../shared/command/command.ts'
import type { NodeContext } from '../../subsystems.ts'

export const increx = command<NodeContext>({
  name: 'INCREX',
  group: 'string',
  since: '8.8.0',
  arity: -2,
  summary: 'Adds to the number in a key, within optional bounds, and can set its expiry.',
  complexity: 'O(1)',
  syntax:
    'key condition=[NX|XX]@9.2.0 increment=[BYFLOAT float:double|BYINT integer:integer] ' +
    '[LBOUND lowerbound] [UBOUND upperbound] [SATURATE] expiration=[EX seconds:integer|PX ' +
    'milliseconds:integer|EXAT unix-time-seconds:unix-time|PXAT unix-time-milliseconds:unix-time|' +
    'PERSIST] [ENX]',
  flags: ['write', 'denyoom', 'fast'],
  keys: oneKey('RW', 'access', 'update'),
  run: (ctx, args) => ctx.node.lazyCode.increx().runIncrex(ctx, args),
})
