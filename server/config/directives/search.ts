/** The query engine. Redis 8 has these under the same names. */
import { directive } from '../../../shared/config/directive.ts'
import { integer, oneOf, text } from '../../../shared/config/kinds.ts'

export const search = [
  directive({
    name: 'search-timeout',
    kind: integer(0, 2 ** 31 - 1),
    default: '500',
    about: 'the milliseconds of work after which [a query](search.md#time) fails; 0 for no limit',
  }),
  directive({
    name: 'search-default-dialect',
    kind: integer(1, 4),
    default: '1',
    about: 'the [dialect](search.md#dialects) of a query that names none',
  }),
  directive({
    name: 'search-on-timeout',
    kind: oneOf(['return', 'fail', 'return-strict']),
    default: 'fail',
    ignored: 'a query that runs out of time always fails',
  }),
  directive({
    name: 'search-default-scorer',
    kind: text(),
    default: 'BM25STD',
    ignored: 'a query without SCORER uses BM25STD',
  }),
  directive({
    name: 'search-bm25std-tanh-factor',
    kind: integer(1, 10_000),
    default: '4',
    ignored: 'a query names its own factor',
  }),
  directive({
    name: 'search-min-prefix',
    kind: integer(1),
    default: '1',
    ignored: 'a prefix may have any length',
  }),
  directive({
    name: 'search-max-prefix-expansions',
    kind: integer(1, 2n ** 63n - 1n),
    default: '200000',
    ignored: 'a pattern finds all its words, or the query fails',
  }),
  directive({
    name: 'search-max-search-results',
    kind: integer(-1, 2 ** 31),
    default: '1000000',
    about: 'the last place that the `LIMIT` of `FT.SEARCH` may reach; -1 for any',
  }),
  directive({
    name: 'search-max-aggregate-results',
    kind: integer(-1, 2 ** 31),
    default: '2147483648',
    about: 'the greatest `LIMIT` of `FT.AGGREGATE`; -1 or the default for any',
  }),
]
