import { command, oneKey } from '../../../shared/command/command.ts'
import type { NodeContext } from '../../subsystems.ts'

export const xautoclaim = command<NodeContext>({
  name: 'XAUTOCLAIM',
  group: 'stream',
  since: '6.2.0',
  arity: -6,
  summary: "Scans a group's pending entries, and gives those idle for long enough to a consumer.",
  complexity: 'O(M*log(N)) for a COUNT of M and N entries.',
  syntax: 'key group consumer min-idle-time start [COUNT count:integer] [JUSTID]',
  flags: ['write', 'fast'],
  tips: ['nondeterministic_output'],
  history: [['7.0.0', 'A third part of the reply lists pending IDs whose entries are gone.']],
  keys: oneKey('RW', 'delete'),
  run: (ctx, args) => ctx.node.lazyCode.rare().runXautoclaim(ctx, args),
})
