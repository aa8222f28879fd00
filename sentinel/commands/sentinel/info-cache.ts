/** SENTINEL INFO-CACHE: the last INFO of each server, with its age in ms; for masters by name, or for all. */
import { command } from '../../../shared/command/command.ts'
import { infoCache } from '../../core/admin/queries.ts'
import { type SentinelContext, textsFrom } from '../../engine/context.ts'

export const sentinelInfoCache = command<SentinelContext>({
  name: 'INFO-CACHE',
  group: 'sentinel',
  since: '3.2.0',
  arity: -3,
  summary: "Gives each server's latest INFO and its age, for the named primaries or for all.",
  complexity: 'O(N) for N servers.',
  syntax: 'nodename...',
  flags: ['admin', 'only_sentinel'],
  run(ctx, args) {
    const { sentinel } = ctx
    ctx.answer(infoCache(sentinel.state, textsFrom(args, 2), sentinel.now()))
  },
})
