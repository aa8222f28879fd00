/** SENTINEL CKQUORUM: whether enough sentinels are reachable for quorum and majority. */
import { command } from '../../../shared/command/command.ts'
import { ckquorum } from '../../core/admin/queries.ts'
import type { SentinelContext } from '../../engine/context.ts'

export const sentinelCkquorum = command<SentinelContext>({
  name: 'CKQUORUM',
  group: 'sentinel',
  since: '2.8.4',
  arity: 3,
  summary: 'Tells whether enough sentinels are in reach to replace a primary.',
  syntax: 'master-name',
  flags: ['admin', 'only_sentinel'],
  run(ctx, args) {
    ctx.answer(ckquorum(ctx.sentinel.state, args.text(2)))
  },
})
