import { command, oneKey } from '../../../shared/command/command.ts'
import type { NodeContext } from '../../subsystems.ts'

export const hrandfield = command<NodeContext>({
  name: 'HRANDFIELD',
  group: 'hash',
  since: '6.2.0',
  arity: -2,
  summary: 'Picks fields of a hash by chance. A negative count allows repeats.',
  complexity: 'O(N) for N fields picked, plus those that have expired.',
  syntax: 'key options=[count:integer [WITHVALUES]]',
  flags: ['readonly'],
  tips: ['nondeterministic_output'],
  keys: oneKey('RO', 'access'),
  run: (ctx, args) => ctx.node.lazyCode.rare().runHrandfield(ctx, args),
})
