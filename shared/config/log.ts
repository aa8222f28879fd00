/** The directives for the form of log lines, in both processes. */
import { LOG_FORMATS, TIMESTAMP_FORMATS } from '../ports/log.ts'
import { type Directive, directive } from './directive.ts'
import { oneOf } from './kinds.ts'

export const logDirectives: readonly Directive[] = [
  directive({
    name: 'log-format',
    kind: oneOf(LOG_FORMATS),
    default: 'legacy',
    about: '`legacy` or `redis`: lines as Redis writes them; `logfmt`; `json`: one object per line',
  }),
  directive({
    name: 'log-timestamp-format',
    kind: oneOf(TIMESTAMP_FORMATS),
    default: 'legacy',
    about: '`legacy`, `iso8601` or `milliseconds` since 1970',
  }),
]
