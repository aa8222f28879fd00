import { searchCommand } from './search-command.ts'

export const ftHybrid = searchCommand({
  name: 'FT.HYBRID',
  arity: -7,
  summary: 'Ranks documents by a query and by a vector, and fuses the best of both into one list.',
  complexity: 'That of the two searches, and O(W log W) for a WINDOW of W.',
  syntax:
    'index SEARCH query [SCORER scorer] ["YIELD_SCORE_AS" text-score] VSIM (field vector) ' +
    '[KNN (knn-count:integer knn-option...)] [RANGE (range-count:integer range-option...)] ' +
    '[FILTER filter] ["YIELD_SCORE_AS" vector-score] ' +
    '[COMBINE (method=(RRF|LINEAR) count:integer [option...])] [NOSORT] [step...] ' +
    'PARAMS (nargs:integer (parameter value)...) [TIMEOUT timeout:integer] ' +
    '[cursor=(WITHCURSOR [COUNT read-size:integer] [MAXIDLE idle-time:integer])]',
  flags: ['readonly'],
  route: 'query:first',
  tips: ['nondeterministic_output'],
  run: (ctx, args, search) => search.code.queryLocally(search, ctx, 'FT.HYBRID', args),
})
