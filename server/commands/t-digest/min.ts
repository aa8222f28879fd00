import { oneKey } from '../../../shared/command/command.ts'
import { MIN } from '../../values/t-digest/t-digest.ts'
import { replyExtreme, tDigestCommand } from './digest.ts'

export const tdigestMin = tDigestCommand({
  name: 'TDIGEST.MIN',
  arity: 2,
  summary: 'Gives the least number that a t-digest has seen.',
  complexity: 'O(1)',
  syntax: 'key',
  flags: ['readonly', 'fast'],
  keys: oneKey('RO', 'access'),
  run: (ctx, args) => replyExtreme(ctx, args, MIN),
})
