import { oneKey } from '../../../shared/command/command.ts'
import { vectorSetCommand } from './lookup.ts'

export const vrandmember = vectorSetCommand({
  name: 'VRANDMEMBER',
  since: '8.0.0',
  arity: -2,
  summary: 'Picks names from a vector set by chance. A negative count allows repeats.',
  complexity: 'O(K) for K names picked.',
  syntax: 'key [count:integer]',
  flags: ['readonly'],
  tips: ['nondeterministic_output'],
  keys: oneKey('RO', 'access'),
  run: (ctx, args) => ctx.node.lazyCode.rare().runVrandmember(ctx, args),
})
