/** The query engine. Redis 8 has these under the same names. */
import { directive } from '../../../shared/config/directive.ts'
import { integer } from '../../../shared/config/kinds.ts'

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
]
