/** SENTINEL SENTINELS: the other sentinels of a master. */
import { command } from '../../../shared/command/command.ts'
import { sentinels } from '../../core/admin/queries.ts'
import type { SentinelContext } from '../../engine/context.ts'

export const sentinelSentinels = command<SentinelContext>({
  name: 'SENTINELS',
  group: 'sentinel',
  since: '2.8.4',
  arity: 3,
  summary: 'Describes the other sentinels that watch a primary.',
  complexity: 'O(N) for N sentinels.',
  syntax: 'master-name',
  flags: ['admin', 'only_sentinel'],
  run(ctx, args) {
    ctx.answer(sentinels(ctx.sentinel.state, args.text(2), ctx.sentinel.now()))
  },
})
