import { searchCommand } from './search-command.ts'

export const ftProfile = searchCommand({
  name: 'FT.PROFILE',
  arity: -5,
  summary: 'Runs a query, and adds the time and the number of rows of each of its stages.',
  complexity: 'That of the query.',
  syntax: 'index kind=(SEARCH|AGGREGATE|HYBRID) [LIMITED] QUERY query [option...]',
  flags: ['readonly'],
  route: 'query:first',
  tips: ['nondeterministic_output'],
  run: (ctx, args, search) => search.code.queryLocally(search, ctx, 'FT.PROFILE', args),
})
