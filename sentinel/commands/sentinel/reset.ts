/** SENTINEL RESET: forgets replicas, sentinels and failovers of the masters that match a pattern. */
import { command } from '../../../shared/command/command.ts'
import type { SentinelContext } from '../../engine/context.ts'

export const sentinelReset = command<SentinelContext>({
  name: 'RESET',
  group: 'sentinel',
  since: '2.8.4',
  arity: 3,
  summary: 'Forgets the replicas, sentinels and failover of each primary whose name fits a pattern.',
  complexity: 'O(N) for N known servers and sentinels.',
  syntax: 'pattern',
  flags: ['admin', 'only_sentinel'],
  run(ctx, args) {
    ctx.ask('reset', args, 2)
  },
})
