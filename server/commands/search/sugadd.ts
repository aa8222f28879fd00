import { oneKey } from '../../../shared/command/command.ts'
import { searchCommand } from './search-command.ts'

export const ftSugadd = searchCommand({
  name: 'FT.SUGADD',
  arity: -4,
  summary: 'Stores a weighted text that FT.SUGGET may suggest, and counts all of them.',
  complexity: 'O(log N) for N suggestions.',
  syntax: 'key string score:double [INCR] [PAYLOAD payload]',
  flags: ['write', 'denyoom'],
  keys: oneKey('RW', 'update'),
  run: (ctx, args, { code }) => code.addSuggestion(ctx, args),
})
