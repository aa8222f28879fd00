import { searchCommand } from './search-command.ts'

export const ftAggregate = searchCommand({
  name: 'FT.AGGREGATE',
  arity: -3,
  summary: 'Passes the documents that match a query through steps that compute, filter, group and sort rows.',
  complexity: 'O(N) for N matching documents and each step; O(N log L) for a SORTBY that keeps L rows.',
  syntax:
    'index query [VERBATIM] [ADDSCORES] [WITHCOUNT] [SCORER scorer] [TIMEOUT timeout:integer] ' +
    '[LOAD (count:integer field...)] [APPLY (expression AS name)] [FILTER filter] ' +
    '[GROUPBY (group-count:integer [property...] ' +
    '[REDUCE (function arg-count:integer [arg...] [AS alias])])] ' +
    '[SORTBY (sort-count:integer sortby... [MAX most:integer])] [LIMIT (offset:integer num:integer)] ' +
    '[cursor=(WITHCURSOR [COUNT read-size:integer] [MAXIDLE idle-time:integer])] ' +
    '[PARAMS (nargs:integer (parameter value)...)] [DIALECT dialect:integer]',
  flags: ['readonly'],
  route: 'query:first',
  run: (ctx, args, search) => search.code.queryLocally(search, ctx, 'FT.AGGREGATE', args),
})
