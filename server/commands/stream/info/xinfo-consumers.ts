/** XINFO CONSUMERS. */
import { command } from '../../../../shared/command/command.ts'
import type { NodeContext } from '../../../subsystems.ts'

export const xinfoConsumers = command<NodeContext>({
  name: 'CONSUMERS',
  group: 'stream',
  since: '5.0.0',
  arity: 4,
  summary: 'Describes each consumer of a group: how much it has pending, and its idle times.',
  complexity: 'O(N) for N consumers.',
  syntax: 'key groupname',
  flags: ['readonly'],
  tips: ['nondeterministic_output'],
  history: [
    ['7.2.0', '`idle` counts from the last attempt to read, the new `inactive` from the last success.'],
  ],
  keys: [{ flags: ['RO', 'access'], begin: { index: 2 }, find: { last: 0, step: 1, limit: 0 } }],
  run: (ctx, args) => ctx.node.lazyCode.rare().runXinfoConsumers(ctx, args),
})
