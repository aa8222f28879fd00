import { oneKey } from '../../../shared/command/command.ts'
import type { Centroids } from '../../values/t-digest/centroids.ts'
import { quantile } from '../../values/t-digest/estimates.ts'
import { replyEstimates, tDigestCommand } from './digest.ts'
import { rankAt } from './ranks.ts'

export const tdigestByrank = tDigestCommand({
  name: 'TDIGEST.BYRANK',
  arity: -3,
  summary: 'Estimates the observations of a t-digest at places counted from the least.',
  complexity: 'O(N*C) for N arguments and a compression of C.',
  syntax: 'key rank:integer...',
  flags: ['readonly', 'fast'],
  keys: oneKey('RO', 'access'),
  run: (ctx, args) => replyEstimates(ctx, args, rankAt, fromLeast),
})

function fromLeast(list: Centroids, rank: number): number {
  if (rank === 0) return list.min
  return rank >= list.total ? Number.POSITIVE_INFINITY : quantile(list, rank / list.total)
}
