/** FT.SEARCH. Across shards, each sends its best hits up to the last that is asked for, or its K nearest. */
import { bytesOf, type Row } from '../aggregate/value.ts'
import { byText, firstOf } from '../first-of.ts'
import { scorerOf } from '../query/scoring.ts'
import { writeSearch } from '../reply.ts'
import { parseSearch } from '../request.ts'
import { type Hit, orderOf, searchLocally } from '../results.ts'
import type { Item } from './protocol.ts'
import type { ParseQuery } from './shard-query.ts'

const PARTS = [
  'score',
  'distance',
  'sortKey',
  'serial',
  'fields',
  'highest',
  'explanation',
  'payload',
] as const

function rowOf(hit: Hit): Row {
  return PARTS.map(name => hit[name])
}

function hitOf([key, row]: Item): Hit {
  const hit: Partial<Record<keyof Hit, unknown>> = { key }
  for (const [i, name] of PARTS.entries()) hit[name] = row[i]
  return hit as Hit
}

export const searchQuery: ParseQuery = (search, index, args, dialect) => {
  const request = parseSearch(args, index.definition, dialect, search.aggregations.resultsMax('search'))
  const { query, offset, count } = request
  const { nearest } = query
  const end = count === 0 ? 0 : offset + count
  query.options.scorer = scorerOf(query.options, index)
  return {
    timeoutMs: query.options.timeoutMs,
    warnings: query.warnings,

    *locally({ visibility }, profile) {
      const result = yield* searchLocally(index, request, visibility, { offset, count, profile })
      return reply => writeSearch(reply, request, result)
    },

    *find(visibility, { budget, profile }, tally) {
      const scope = {
        offset: 0,
        count: nearest?.count ?? end,
        tally: nearest === null ? tally : null,
        profile,
      }
      const { total, hits } = yield* searchLocally(index, request, visibility, scope)
      const items = hits.map((hit): Item => [hit.key, rowOf(hit)])
      for (const [, row] of items) budget.take(bytesOf(row))
      return { total, items }
    },

    *answer(gather) {
      const run = search.aggregations.newRun()
      using _ = run.budget
      const found = yield* gather(run)
      let hits = found.items.map(hitOf)
      if (nearest !== null)
        hits = yield* firstOf(hits, nearest.count, (a, b) => a.distance - b.distance || byText(a.key, b.key))
      const total = nearest === null ? found.total : hits.length
      const highest = hits.reduce(
        (most, hit) => Math.max(most, nearest === null ? hit.highest : hit.score),
        0,
      )
      const order = orderOf(request)
      const first = yield* firstOf(hits, end, (a, b) => order(a, b) || byText(a.key, b.key))
      const shown = first.slice(offset)
      for (const hit of shown) hit.highest = highest
      return reply => writeSearch(reply, request, { total, hits: shown })
    },
  }
}
