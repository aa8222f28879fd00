import { searchCommand } from './search-command.ts'

export const ftSearch = searchCommand({
  name: 'FT.SEARCH',
  arity: -3,
  summary: 'Counts the documents that match a query, and gives some of them in order.',
  complexity:
    'O(N log L) for N documents that match its most selective clause, and L results up to the last.',
  syntax:
    'index query [NOCONTENT] [VERBATIM] [NOSTOPWORDS] [WITHSCORES] [WITHSORTKEYS] ' +
    '[INKEYS (key-count:integer inkey...)] [INFIELDS (field-count:integer infield...)] ' +
    '[RETURN (count:integer [field...])] [SLOP slop:integer] [INORDER] [TIMEOUT timeout:integer] ' +
    '[LANGUAGE language] [SCORER scorer] [SORTBY (sortby order=[ASC|DESC])] ' +
    '[LIMIT (offset:integer num:integer)] [PARAMS (nargs:integer (name value)...)] [DIALECT dialect:integer]',
  flags: ['readonly'],
  route: 'query:any',
  run: (ctx, args, search) => search.code.queryLocally(search, ctx, 'FT.SEARCH', args),
})
