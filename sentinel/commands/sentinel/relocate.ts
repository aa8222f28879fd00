/** SENTINEL RELOCATE: names the primary's address by hand. Only Holdfast has it. */
import { command } from '../../../shared/command/command.ts'
import { type SentinelContext, textsFrom } from '../../engine/context.ts'

export const sentinelRelocate = command<SentinelContext>({
  name: 'RELOCATE',
  group: 'sentinel',
  since: '7.2.4',
  arity: -5,
  summary: 'Gives a primary another address, and keeps its settings. FORGET drops unreachable replicas.',
  complexity: 'O(N) for its N replicas.',
  syntax: 'master-name ip port:integer [FORGET]',
  flags: ['admin', 'only_sentinel'],
  run(ctx, args) {
    ctx.sentinel.askAboutHost(ctx.client, args.text(3), 'relocate', textsFrom(args, 2))
  },
})
