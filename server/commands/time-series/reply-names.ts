/** The query of TS.QUERYINDEX. */
import type { Args } from '../../../shared/resp/args.ts'
import { readMatchers } from './label-options.ts'
import type { LabelQuery } from './label-query.ts'

export function readQueryindex(args: Args): LabelQuery {
  return {
    matchers: readMatchers(args, 1, args.argc),
    ifDenied: 'omit',
    needsLabels: false,
    collect: () => ({ labels: [] }),
    reply({ reply }, { names: { buf, off, len, argc } }) {
      reply.set(argc)
      for (let i = 0; i < argc; i++) reply.bulk(buf, off[i]!, len[i]!)
    },
    answer:
      ({ keys }) =>
      reply => {
        reply.set(keys.length)
        for (const key of keys) reply.bulkText(key)
        return false
      },
  }
}
