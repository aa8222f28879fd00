import { command, oneKey } from '../../../shared/command/command.ts'
import type { NodeContext } from '../../subsystems.ts'

export const hsetex = command<NodeContext>({
  name: 'HSETEX',
  group: 'hash',
  since: '8.0.0',
  arity: -6,
  summary: 'Stores values in fields of a hash, with one condition and one expiry for all.',
  complexity: 'O(M*log(N)) for M fields given and N that have an expiry.',
  syntax:
    'key key-condition=[NX|XX]@9.0.0 condition=[FNX|FXX] expiration=[EX seconds:integer|' +
    'PX milliseconds:integer|EXAT unix-time-seconds:unix-time|PXAT unix-time-milliseconds:unix-time|' +
    'KEEPTTL] fields=FIELDS (numfields:integer data=(field value)...)',
  flags: ['write', 'denyoom', 'fast'],
  keys: oneKey('RW', 'update'),
  run: (ctx, args) => ctx.node.lazyCode.rare().runHsetex(ctx, args),
})
