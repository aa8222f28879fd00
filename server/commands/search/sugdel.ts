import { oneKey } from '../../../shared/command/command.ts'
import { searchCommand } from './search-command.ts'

export const ftSugdel = searchCommand({
  name: 'FT.SUGDEL',
  arity: 3,
  summary: 'Removes one suggestion, and with the last its key.',
  complexity: 'O(log N) for N suggestions.',
  syntax: 'key string',
  flags: ['write'],
  keys: oneKey('RW', 'delete'),
  run: (ctx, args, { code }) => code.deleteSuggestion(ctx, args),
})
