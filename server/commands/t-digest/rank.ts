import { oneKey } from '../../../shared/command/command.ts'
import { tDigestCommand } from './digest.ts'
import { replyRanks } from './ranks.ts'

export const tdigestRank = tDigestCommand({
  name: 'TDIGEST.RANK',
  arity: -3,
  summary: 'Estimates how many observations of a t-digest lie below given numbers.',
  complexity: 'O(N*C) for N arguments and a compression of C.',
  syntax: 'key value:double...',
  flags: ['readonly', 'fast'],
  keys: oneKey('RO', 'access'),
  run: (ctx, args) => replyRanks(ctx, args, false),
})
