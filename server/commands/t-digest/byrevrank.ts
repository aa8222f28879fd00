import { oneKey } from '../../../shared/command/command.ts'
import type { Centroids } from '../../values/t-digest/centroids.ts'
import { quantile } from '../../values/t-digest/estimates.ts'
import { replyEstimates, tDigestCommand } from './digest.ts'
import { rankAt } from './ranks.ts'

export const tdigestByrevrank = tDigestCommand({
  name: 'TDIGEST.BYREVRANK',
  arity: -3,
  summary: 'Estimates the observations of a t-digest at places counted from the greatest.',
  complexity: 'O(N*C) for N arguments and a compression of C.',
  syntax: 'key reverse-rank:integer...',
  flags: ['readonly', 'fast'],
  keys: oneKey('RO', 'access'),
  run: (ctx, args) => replyEstimates(ctx, args, rankAt, fromGreatest),
})

function fromGreatest(list: Centroids, rank: number): number {
  if (rank === 0) return list.max
  return rank >= list.total ? Number.NEGATIVE_INFINITY : quantile(list, (list.total - rank - 1) / list.total)
}
