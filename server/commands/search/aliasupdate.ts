import { searchCommand } from './search-command.ts'

export const ftAliasupdate = searchCommand({
  name: 'FT.ALIASUPDATE',
  arity: 3,
  summary: 'Makes an alias stand for this index, whatever it stood for.',
  complexity: 'O(1)',
  syntax: 'alias index',
  flags: ['write', 'denyoom'],
  run({ reply }, args, { catalog }) {
    catalog.setAlias(args.text(1), args.text(2))
    reply.ok()
  },
})
