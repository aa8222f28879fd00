import { searchCommand } from './search-command.ts'

export const ftAliasdel = searchCommand({
  name: 'FT.ALIASDEL',
  arity: 2,
  summary: 'Removes an alias, and keeps its index.',
  complexity: 'O(1)',
  syntax: 'alias',
  flags: ['write'],
  run({ reply }, args, { catalog }) {
    catalog.deleteAlias(args.text(1))
    reply.ok()
  },
})
