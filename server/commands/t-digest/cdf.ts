import { oneKey } from '../../../shared/command/command.ts'
import type { Args } from '../../../shared/resp/args.ts'
import { shareBelow } from '../../values/t-digest/estimates.ts'
import { doubleAt } from '../sketch/arguments.ts'
import { replyEstimates, tDigestCommand } from './digest.ts'

export const tdigestCdf = tDigestCommand({
  name: 'TDIGEST.CDF',
  arity: -3,
  summary: 'Estimates the shares of a t-digest that lie below given numbers.',
  complexity: 'O(N*C) for N arguments and a compression of C.',
  syntax: 'key value:double...',
  flags: ['readonly', 'fast'],
  keys: oneKey('RO', 'access'),
  run: (ctx, args) => replyEstimates(ctx, args, valueAt, shareBelow),
})

function valueAt(args: Args, i: number): number {
  return doubleAt(args, i, 'ERR T-Digest: error parsing cdf')
}
