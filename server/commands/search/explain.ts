import { searchCommand } from './search-command.ts'

export const ftExplain = searchCommand({
  name: 'FT.EXPLAIN',
  arity: -3,
  summary: 'Shows how a query is understood, as a tree of clauses.',
  complexity: 'O(N) for N clauses.',
  syntax: 'index query [DIALECT dialect:integer]',
  flags: ['readonly'],
  run: ({ reply }, args, search) => reply.bulkText(search.code.explain(search, args).join('\n')),
})
