/** The query of TS.MGET. */
import { Args } from '../../../shared/resp/args.ts'
import type { ReplyWriter } from '../../../shared/resp/reply-writer.ts'
import type { Rows } from '../../values/time-series/rows.ts'
import type { Series } from '../../values/time-series/series.ts'
import { readMatchers, readShown, shownLabels } from './label-options.ts'
import type { LabelQuery } from './label-query.ts'
import type { Matching } from './matching.ts'
import { addLast, result, writeAllLabels, writeLabels, writeRow } from './replies.ts'
import { find, wrongArity } from './series-command.ts'

export function readMget(args: Args): LabelQuery {
  const filter = find(args, 'FILTER', 1)
  if (filter < 0) throw wrongArity(args)
  const shown = readShown(args, 1)
  const isLatest = find(args, 'LATEST', 1) >= 0
  function collect(matching: Matching, index: number, rows: Rows): Series {
    const series = matching.read(index)
    addLast(series, isLatest ? matching.latest(index, series) : null, rows)
    return series
  }
  return {
    matchers: readMatchers(args, filter + 1, args.argc),
    ifDenied: 'refuse',
    needsLabels: shown.length > 0,
    collect,
    reply({ reply }, matching) {
      writeEach(reply, matching.names, index => {
        const series = collect(matching, index, result)
        if (shown === 'all') writeAllLabels(reply, series)
        else writeLabels(reply, shownLabels(shown, series))
      })
    },
    answer:
      ({ keys, collect }) =>
      reply => {
        writeEach(reply, Args.ofList(keys), index =>
          writeLabels(reply, shownLabels(shown, collect(index, result))),
        )
        return false
      },
  }
}

/** `begin` writes the labels of a series, and leaves its sample in `result`. */
function writeEach(reply: ReplyWriter, { buf, off, len, argc }: Args, begin: (index: number) => void): void {
  if (reply.resp3) reply.map(argc)
  else reply.array(argc)
  for (let i = 0; i < argc; i++) {
    if (!reply.resp3) reply.array(3)
    reply.bulk(buf, off[i]!, len[i]!)
    if (reply.resp3) reply.array(2)
    result.clear()
    begin(i)
    writeRow(reply, result)
  }
}
