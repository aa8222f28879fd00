/**
 * FT.AGGREGATE across shards. A shard runs the first APPLY and FILTER steps, and as much of the next step as
 * it can: it sends only its best rows for SORTBY or LIMIT, and the states of its groups for GROUPBY. The
 * answering node completes that step and runs the rest. For KNN and for relative scores, all steps wait
 * until the rows of all shards are known.
 */
import { parseAggregate } from '../aggregate/request.ts'
import { documentRows, needsAllRows, pull, ranked } from '../aggregate/rows.ts'
import { type Flow, type Run, type Stage, through } from '../aggregate/stages.ts'
import { bytesOf } from '../aggregate/value.ts'
import { scorerOf } from '../query/scoring.ts'
import type { Item } from './protocol.ts'
import type { Found, ParseQuery } from './shard-query.ts'

/** Takes them out of the list and out of the budget. */
function* rowsOf(items: Item[], run: Run): Flow {
  items.reverse()
  for (let item = items.pop(); item !== undefined; item = items.pop()) {
    run.budget.take(-bytesOf(item[1]))
    yield item[1]
  }
}

function* chained(first: Flow, second: Flow): Flow {
  yield* first
  yield* second
}

export const aggregateQuery: ParseQuery = (search, index, args, dialect) => {
  const request = parseAggregate(args, index.definition, dialect, search.aggregations.resultsMax('aggregate'))
  const { stages, query, width } = request
  const boundary = stages.findIndex(({ does }) => does === 'group' || does === 'arrange')
  const early = needsAllRows(request) ? [] : boundary < 0 ? stages : stages.slice(0, boundary)
  const split = needsAllRows(request) ? undefined : stages[early.length]

  const merged = ({ total, items }: Found, run: Run): Flow => {
    const rest = stages.slice(early.length + Number(split !== undefined))
    if (split?.does === 'group') {
      const { states = [], rows = [] } = Object.groupBy(items, ([key]) => (key === null ? 'states' : 'rows'))
      const all = chained(
        rowsOf(states, run),
        through([{ ...split, part: 'states' }], rowsOf(rows, run), run),
      )
      return through([{ ...split, part: 'merges' }, ...rest], all, run)
    }
    const rows = ranked(request, rowsOf(items, run), run)
    if (split?.does !== 'arrange') return through(rest, rows, run)
    if (split.keys.length === 0 && !split.countsAll) return through([split, ...rest], rows, run)
    // The shards have counted the rows that they have not sent.
    run.total = total
    return through(rest, through([split], rows, { ...run }), run)
  }

  query.options.scorer = scorerOf(query.options, index)
  return {
    timeoutMs: query.options.timeoutMs,
    warnings: query.warnings,
    hasCursor: request.cursor !== null,

    locally: ({ user, visibility }, profile) =>
      // biome-ignore lint/correctness/useYield: nothing is read before the first row is asked for.
      search.aggregations.answer(index, request, user, function* (run) {
        run.profile = profile
        return through(stages, ranked(request, documentRows(index, request, visibility, run), run), run)
      }),

    *find(visibility, run, count) {
      let total = 0
      function* counted(rows: Flow): Flow {
        for (const row of rows) {
          if (row !== undefined && split?.does === 'arrange') {
            total++
            count?.(row[width] as string)
          }
          yield row
        }
      }
      const isGrouped = split?.does === 'group' && count === null
      const own: Stage[] = []
      if (isGrouped) own.push({ ...split, part: 'states' })
      if (split?.does === 'arrange')
        own.push({ ...split, offset: 0, count: split.count && split.offset + split.count })
      const inputs = [...request.inputs, { column: width, read: ({ key }: { key: string }) => key }]
      const all = through(early, documentRows(index, { ...request, inputs }, visibility, run), run)
      const { rows } = yield* pull(through(own, counted(all), run), run)
      return { total, items: rows.map((row): Item => [isGrouped ? null : (row.pop() as string), row]) }
    },

    answer: (gather, { user }) =>
      search.aggregations.answer(index, request, user, function* (run) {
        return merged(yield* gather(run), run)
      }),
  }
}
