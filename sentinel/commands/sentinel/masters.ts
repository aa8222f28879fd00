/** SENTINEL MASTERS: all masters as this sentinel sees them. */
import { command } from '../../../shared/command/command.ts'
import { masters } from '../../core/admin/queries.ts'
import type { SentinelContext } from '../../engine/context.ts'

export const sentinelMasters = command<SentinelContext>({
  name: 'MASTERS',
  group: 'sentinel',
  since: '2.8.4',
  arity: 2,
  summary: 'Describes every primary that this sentinel watches.',
  complexity: 'O(N) for N primaries.',
  flags: ['admin', 'only_sentinel'],
  run(ctx) {
    ctx.answer(masters(ctx.sentinel.state, ctx.sentinel.now()))
  },
})
