import { oneKey } from '../../../shared/command/command.ts'
import { arrayCommand } from './open-array.ts'

export const arop = arrayCommand({
  name: 'AROP',
  arity: -5,
  summary: 'Sums up, compares, combines or counts the elements in a range of indexes.',
  complexity: 'O(N) for N elements in the range.',
  syntax: 'key start:integer end:integer operation=(SUM|MIN|MAX|AND|OR|XOR|match=(MATCH! value)|USED)',
  flags: ['readonly'],
  keys: oneKey('RO', 'access'),
  run: (ctx, args) => ctx.node.lazyCode.arrays().replyTotal(ctx, args),
})
