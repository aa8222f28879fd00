/** SENTINEL DEBUG: shows or changes the sentinel's time periods. */
import { command } from '../../../shared/command/command.ts'
import { debugParameters } from '../../core/admin/queries.ts'
import type { SentinelContext } from '../../engine/context.ts'

export const sentinelDebug = command<SentinelContext>({
  name: 'DEBUG',
  group: 'sentinel',
  since: '7.0.0',
  arity: -2,
  summary: "Shows this sentinel's periods and timeouts in milliseconds, or changes them. For tests.",
  complexity: 'O(N) for N settings.',
  syntax: 'parameter-value=(parameter value)...',
  flags: ['admin', 'only_sentinel'],
  run(ctx, args) {
    if (args.argc === 2) ctx.answer(debugParameters(ctx.sentinel.state))
    else ctx.ask('debug', args, 2)
  },
})
