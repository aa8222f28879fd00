import { oneKey } from '../../../shared/command/command.ts'
import { MAX } from '../../values/t-digest/t-digest.ts'
import { replyExtreme, tDigestCommand } from './digest.ts'

export const tdigestMax = tDigestCommand({
  name: 'TDIGEST.MAX',
  arity: 2,
  summary: 'Gives the greatest number that a t-digest has seen.',
  complexity: 'O(1)',
  syntax: 'key',
  flags: ['readonly', 'fast'],
  keys: oneKey('RO', 'access'),
  run: (ctx, args) => replyExtreme(ctx, args, MAX),
})
