/** SENTINEL REMOVE: stops monitoring a master. */
import { command } from '../../../shared/command/command.ts'
import type { SentinelContext } from '../../engine/context.ts'

export const sentinelRemove = command<SentinelContext>({
  name: 'REMOVE',
  group: 'sentinel',
  since: '2.8.4',
  arity: 3,
  summary: 'Makes this sentinel forget a primary and watch it no more.',
  complexity: 'O(N) for its N replicas and sentinels.',
  syntax: 'master-name',
  flags: ['admin', 'only_sentinel'],
  run(ctx, args) {
    ctx.ask('remove', args, 2)
  },
})
