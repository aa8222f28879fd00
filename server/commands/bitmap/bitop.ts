import { command } from '../../../shared/command/command.ts'
import type { NodeContext } from '../../subsystems.ts'

export const bitop = command<NodeContext>({
  name: 'BITOP',
  group: 'bitmap',
  since: '2.6.0',
  arity: -4,
  summary: 'Combines strings bit by bit, and stores the outcome under a key.',
  complexity: 'O(K*N) for K strings of up to N bytes.',
  syntax: 'operation=(AND|OR|XOR|NOT|DIFF@8.2.0|DIFF1@8.2.0|ANDOR@8.2.0|ONE@8.2.0) destkey:key#0 key#1...',
  flags: ['write', 'denyoom'],
  keys: [
    { flags: ['OW', 'update'], begin: { index: 2 }, find: { last: 0, step: 1, limit: 0 } },
    { flags: ['RO', 'access'], begin: { index: 3 }, find: { last: -1, step: 1, limit: 0 } },
  ],
  run: (ctx, args) => ctx.node.lazyCode.rare().runBitop(ctx, args),
})
