import { oneKey } from '../../../shared/command/command.ts'
import { arrayCommand } from './open-array.ts'

export const arinfo = arrayCommand({
  name: 'ARINFO',
  arity: -2,
  summary: 'Tells the size of an array and how it is stored; FULL adds figures of its slices.',
  complexity: 'O(1), and with FULL O(S) for S slices.',
  syntax: 'key [FULL]',
  flags: ['readonly'],
  keys: oneKey('RO', 'access'),
  run: (ctx, args) => ctx.node.lazyCode.rare().runArinfo(ctx, args),
})
