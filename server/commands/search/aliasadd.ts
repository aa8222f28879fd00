import { SearchError } from '../../search/error.ts'
import { searchCommand } from './search-command.ts'

export const ftAliasadd = searchCommand({
  name: 'FT.ALIASADD',
  arity: 3,
  summary: 'Gives an index a further name.',
  complexity: 'O(1)',
  syntax: 'alias index',
  flags: ['write', 'denyoom'],
  run({ reply }, args, { catalog }) {
    if (catalog.hasAlias(args.text(1))) throw new SearchError('Alias already exists')
    catalog.setAlias(args.text(1), args.text(2))
    reply.ok()
  },
})
