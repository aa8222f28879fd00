/** The query engine. Redis 8 has these under the same names. */
import { lowerCase } from '../../../shared/bytes/ascii.ts'
import { directive } from '../../../shared/config/directive.ts'
import { integer, oneOf } from '../../../shared/config/kinds.ts'
import { SCORERS } from '../scorers.ts'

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
    about: 'with either `return`, [a query](search.md#time) that runs out of time gives what it has found',
  }),
  directive({
    name: 'search-default-scorer',
    kind: oneOf(SCORERS.map(lowerCase), Object.fromEntries(SCORERS.map(name => [lowerCase(name), name]))),
    default: 'BM25STD',
    about: 'the [scorer](search.md#scores) of a query that names none',
  }),
  directive({
    name: 'search-bm25std-tanh-factor',
    kind: integer(1, 10_000),
    default: '4',
    about: 'what `BM25STD.TANH` divides scores by',
  }),
  directive({
    name: 'search-min-prefix',
    kind: integer(1),
    default: '1',
    about: 'a prefix, suffix or infix of fewer bytes matches nothing',
  }),
  directive({
    name: 'search-max-prefix-expansions',
    kind: integer(1, 2n ** 63n - 1n),
    default: '200000',
    about:
      'the most words or tags of a pattern; below the default, further ones are left out without an error',
  }),
  directive({
    name: 'search-multi-text-slop',
    kind: integer(0, 2 ** 32 - 1),
    default: '100',
    about: 'how many positions apart the texts of a JSON array are, for phrases and slops',
  }),
  directive({
    name: 'search-max-search-results',
    kind: integer(-1, 2 ** 31),
    default: '1000000',
    about: 'the highest offset plus count in the `LIMIT` of `FT.SEARCH`; -1 for any',
  }),
  directive({
    name: 'search-max-aggregate-results',
    kind: integer(-1, 2 ** 31),
    default: '2147483648',
    about:
      'the greatest `LIMIT` of `FT.AGGREGATE`, and its most rows without a cursor; -1 or the default for any',
  }),
]
