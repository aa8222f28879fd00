import { searchCommand } from './search-command.ts'

export const ftAliaslist = searchCommand({
  name: 'FT.ALIASLIST',
  arity: 2,
  summary: 'Gives the further names of an index.',
  complexity: 'O(N) for N aliases of all indexes.',
  syntax: 'index',
  flags: ['readonly'],
  run({ reply }, args, { catalog }) {
    const aliases = catalog.aliasesOf(catalog.resolve(args.text(1)))
    reply.set(aliases.length)
    for (const alias of aliases) reply.bulkText(alias)
  },
})
