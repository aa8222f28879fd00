/** SENTINEL PROXIES: the listed proxies, and those that report. Only Holdfast has it. */
import { command } from '../../../shared/command/command.ts'
import { NO_SUCH_MASTER } from '../../core/admin/queries.ts'
import { proxiesOf, proxyFields } from '../../core/deployment/proxies.ts'
import type { SentinelContext } from '../../engine/context.ts'

export const sentinelProxies = command<SentinelContext>({
  name: 'PROXIES',
  group: 'sentinel',
  since: '7.2.4',
  arity: 3,
  summary: 'Describes the proxies of a deployment.',
  complexity: 'O(N log N) for N proxies.',
  syntax: 'master-name',
  flags: ['admin', 'only_sentinel'],
  run(ctx, args) {
    const { sentinel } = ctx
    const master = sentinel.state.masters.get(args.text(2))
    if (master === undefined) return ctx.answer(NO_SUCH_MASTER)
    ctx.answer(
      proxiesOf(sentinel.state, master, sentinel.now()).map(row => ({
        fields: proxyFields(row),
      })),
    )
  },
})
