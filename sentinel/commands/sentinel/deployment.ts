/** SENTINEL DEPLOYMENT: this sentinel's copy of the record. Only Holdfast has it. */
import { command } from '../../../shared/command/command.ts'
import { NO_SUCH_MASTER } from '../../core/admin/queries.ts'
import type { SentinelContext } from '../../engine/context.ts'

export const sentinelDeployment = command<SentinelContext>({
  name: 'DEPLOYMENT',
  group: 'sentinel',
  since: '7.2.4',
  arity: 3,
  summary: 'Returns the record of a deployment as JSON, or nil.',
  complexity: 'O(N) for N members.',
  syntax: 'master-name',
  flags: ['admin', 'only_sentinel'],
  run(ctx, args) {
    const { sentinel } = ctx
    const master = sentinel.state.masters.get(args.text(2))
    if (master === undefined) return ctx.answer(NO_SUCH_MASTER)
    if (master.record === null) ctx.reply.null()
    else ctx.answer(JSON.stringify(master.record))
  },
})
