/** The commands on t-digests. */
import { tdigestAdd } from './add.ts'
import { tdigestByrank } from './byrank.ts'
import { tdigestByrevrank } from './byrevrank.ts'
import { tdigestCdf } from './cdf.ts'
import { tdigestCreate } from './create.ts'
import { tdigestInfo } from './info.ts'
import { tdigestMax } from './max.ts'
import { tdigestMerge } from './merge.ts'
import { tdigestMin } from './min.ts'
import { tdigestQuantile } from './quantile.ts'
import { tdigestRank } from './rank.ts'
import { tdigestReset } from './reset.ts'
import { tdigestRevrank } from './revrank.ts'
import { tdigestTrimmedMean } from './trimmed-mean.ts'

export const tDigestCommands = [
  tdigestAdd,
  tdigestByrank,
  tdigestByrevrank,
  tdigestCdf,
  tdigestCreate,
  tdigestInfo,
  tdigestMax,
  tdigestMerge,
  tdigestMin,
  tdigestQuantile,
  tdigestRank,
  tdigestReset,
  tdigestRevrank,
  tdigestTrimmedMean,
]
