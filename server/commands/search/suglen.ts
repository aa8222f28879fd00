import { oneKey } from '../../../shared/command/command.ts'
import { searchCommand } from './search-command.ts'

export const ftSuglen = searchCommand({
  name: 'FT.SUGLEN',
  arity: 2,
  summary: 'Counts the suggestions under a key.',
  complexity: 'O(log N) for N suggestions.',
  syntax: 'key',
  flags: ['readonly'],
  keys: oneKey('RO'),
  run: (ctx, args, { code }) => code.countSuggestions(ctx, args),
})
