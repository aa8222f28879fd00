/**
 * SENTINEL MONITOR: begins to monitor a master. A host name is resolved first, without blocking anything
 * else.
 */
import { command } from '../../../shared/command/command.ts'
import { type SentinelContext, textsFrom } from '../../engine/context.ts'

export const sentinelMonitor = command<SentinelContext>({
  name: 'MONITOR',
  group: 'sentinel',
  since: '2.8.4',
  arity: 6,
  summary: 'Begins to watch a primary under a name. `quorum` sentinels must agree that it is down.',
  complexity: 'O(1)',
  syntax: 'name ip port:integer quorum:integer',
  flags: ['admin', 'only_sentinel'],
  run(ctx, args) {
    ctx.sentinel.askAboutHost(ctx.client, args.text(3), 'monitor', textsFrom(args, 2))
  },
})
