/** What the commands that query series have in common in the command table. */

export const QUERY_SYNTAX =
  '[LATEST] [FILTER_BY_TS timestamp:integer...] [values=FILTER_BY_VALUE (min:double max:double)] ' +
  '[COUNT count:integer] [aggregation=([ALIGN alignment] AGGREGATION aggregators duration:integer ' +
  '[BUCKETTIMESTAMP position] [EMPTY])]'

export const SHOWN_SYNTAX = '[shown=(WITHLABELS|SELECTED_LABELS label...)]'

export const MATCHING_COMPLEXITY = 'O(N*log(N)) for N series that pass the narrowest matcher'

export const RANGE_COMPLEXITY = 'O(log(C)+S) for C chunks, and S samples in those that the range touches.'

const SELECTION_SYNTAX = '[EXCLUDEEMPTY] FILTER matcher... [grouping=(GROUPBY group REDUCE reducer)]'

export const RANGES_SYNTAX = `from to ${QUERY_SYNTAX} ${SHOWN_SYNTAX} ${SELECTION_SYNTAX}`

export const RANGES_COMPLEXITY = `${MATCHING_COMPLEXITY}, and that of TS.RANGE for each that passes all.`

const COLUMNS_SYNTAX = QUERY_SYNTAX.replace('aggregators', 'aggregators...')

export const JOINED_SYNTAX = `numkeys:integer key... from to ${COLUMNS_SYNTAX}`

export const JOINED_COMPLEXITY = 'That of TS.RANGE for each of K keys, and O(K*N) for N rows.'

/** The bundle would take a literal out of its definition, and the family's release would then hold. */
export const LATER_RELEASE = '8.10.0'
