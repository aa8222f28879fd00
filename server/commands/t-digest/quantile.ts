import { oneKey } from '../../../shared/command/command.ts'
import type { Args } from '../../../shared/resp/args.ts'
import { quantile } from '../../values/t-digest/estimates.ts'
import { doubleAt, within } from '../sketch/arguments.ts'
import { replyEstimates, tDigestCommand } from './digest.ts'

export const tdigestQuantile = tDigestCommand({
  name: 'TDIGEST.QUANTILE',
  arity: -3,
  summary: 'Estimates the numbers below which given shares of a t-digest lie.',
  complexity: 'O(N*C) for N arguments and a compression of C.',
  syntax: 'key quantile:double...',
  flags: ['readonly', 'fast'],
  keys: oneKey('RO', 'access'),
  run: (ctx, args) => replyEstimates(ctx, args, shareAt, quantile),
})

function shareAt(args: Args, i: number): number {
  const share = doubleAt(args, i, 'ERR T-Digest: error parsing quantile')
  return within(share, 0, 1, 'ERR T-Digest: quantile should be in [0,1]')
}
