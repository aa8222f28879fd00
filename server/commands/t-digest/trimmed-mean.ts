import { oneKey } from '../../../shared/command/command.ts'
import { trimmedMean } from '../../values/t-digest/estimates.ts'
import { doubleAt, within } from '../sketch/arguments.ts'
import { Refusal } from '../sketch/sketch-command.ts'
import { readList, tDigestCommand } from './digest.ts'

const RANGE = 'ERR T-Digest: low_cut_percentile and high_cut_percentile should be in [0,1]'

export const tdigestTrimmedMean = tDigestCommand({
  name: 'TDIGEST.TRIMMED_MEAN',
  arity: 4,
  summary: 'Estimates the average of a t-digest between two quantiles.',
  complexity: 'O(C) for a compression of C.',
  syntax: 'key low-cut-quantile:double high-cut-quantile:double',
  flags: ['readonly'],
  keys: oneKey('RO', 'access'),
  run(ctx, args) {
    const list = readList(ctx, args)
    const low = doubleAt(args, 2, 'ERR T-Digest: error parsing low_cut_percentile')
    const high = doubleAt(args, 3, 'ERR T-Digest: error parsing high_cut_percentile')
    if (within(low, 0, 1, RANGE) >= within(high, 0, 1, RANGE))
      throw new Refusal('ERR T-Digest: low_cut_percentile should be lower than high_cut_percentile')
    ctx.reply.double(list.count === 0 ? NaN : trimmedMean(list, low, high))
  },
})
