import { oneKey } from '../../../shared/command/command.ts'
import { searchCommand } from './search-command.ts'

export const ftSugget = searchCommand({
  name: 'FT.SUGGET',
  arity: -3,
  summary: 'Gives the best suggestions that begin with a prefix, or nearly so.',
  complexity: 'O(log N + M) for N suggestions, of which M match.',
  syntax: 'key prefix [FUZZY] [WITHSCORES] [WITHPAYLOADS] [TRIM] [MAX max:integer]',
  flags: ['readonly'],
  keys: oneKey('RO', 'access'),
  run: (ctx, args, { code }) => code.suggest(ctx, args),
})
