import { command, oneKey } from '../../../shared/command/command.ts'
import type { NodeContext } from '../../subsystems.ts'

export const xpending = command<NodeContext>({
  name: 'XPENDING',
  group: 'stream',
  since: '5.0.0',
  arity: -3,
  summary: 'Sums up or lists the entries that a group has read and not acknowledged.',
  complexity: 'O(C) to sum up C consumers; O(log(N)+M) to look through M of N pending entries.',
  syntax: 'key group filters=[[IDLE min-idle-time:integer@6.2.0] start end count:integer [consumer]]',
  flags: ['readonly'],
  tips: ['nondeterministic_output'],
  history: [['6.2.0', 'New filter: `IDLE`. A `(` before an ID leaves that ID out.']],
  keys: oneKey('RO', 'access'),
  run: (ctx, args) => ctx.node.lazyCode.rare().runXpending(ctx, args),
})
