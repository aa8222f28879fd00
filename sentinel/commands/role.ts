/** ROLE of a sentinel: the word `sentinel`, and the names of the masters it monitors. */
import { command } from '../../shared/command/command.ts'
import { role as roleOf } from '../core/admin/queries.ts'
import type { SentinelContext } from '../engine/context.ts'

export const role = command<SentinelContext>({
  name: 'ROLE',
  group: 'server',
  since: '2.8.12',
  arity: 1,
  summary: 'Answers `sentinel`, with the names of the primaries that it watches.',
  complexity: 'O(N) for N primaries.',
  flags: ['noscript', 'loading', 'stale', 'fast', 'sentinel'],
  categories: ['@admin', '@dangerous'],
  run(ctx) {
    ctx.answer(roleOf(ctx.sentinel.state))
  },
})
