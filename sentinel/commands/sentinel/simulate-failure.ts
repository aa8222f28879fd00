/** SENTINEL SIMULATE-FAILURE: for tests, makes the process crash at a chosen moment of the next failover. */
import { command } from '../../../shared/command/command.ts'
import type { SentinelContext } from '../../engine/context.ts'

export const sentinelSimulateFailure = command<SentinelContext>({
  name: 'SIMULATE-FAILURE',
  group: 'sentinel',
  since: '3.2.0',
  arity: -3,
  summary: 'Makes this sentinel crash at a chosen step of its next failover. For tests.',
  syntax: 'mode=[CRASH-AFTER-ELECTION|CRASH-AFTER-PROMOTION|HELP]...',
  flags: ['admin', 'only_sentinel'],
  run(ctx, args) {
    ctx.ask('simulate-failure', args, 2)
  },
})
