import { command } from '../../../shared/command/command.ts'
import type { NodeContext } from '../../subsystems.ts'

export const slotStats = command<NodeContext>({
  name: 'SLOT-STATS',
  group: 'cluster',
  since: '8.0.0',
  arity: -4,
  summary: 'Reports keys, processor time and traffic for each slot of this shard.',
  complexity: 'O(N) for N slots; O(N*log(N)) with ORDERBY.',
  syntax:
    'filter=(SLOTSRANGE (start-slot:integer end-slot:integer)|' +
    'ORDERBY (metric [LIMIT limit:integer] order=[ASC|DESC]))',
  flags: ['loading', 'stale'],
  tips: ['nondeterministic_output', 'request_policy:all_shards'],
  run: (ctx, args) => ctx.node.lazyCode.rare().runSlotStats(ctx, args),
})
