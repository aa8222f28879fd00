/** FT.SEARCH, FT.INFO and FT.TAGVALS across shards, and the table of all such commands. */
import type { Args } from '../../../shared/resp/args.ts'
import { bytesOf, type Row } from '../aggregate/value.ts'
import { describeIndex, writeDescription } from '../describe.ts'
import { SearchError } from '../error.ts'
import type { Index } from '../index/index.ts'
import { writeSearch } from '../reply.ts'
import { parseSearch } from '../request.ts'
import { type Hit, orderOf, searchLocally } from '../results.ts'
import { fieldNamed } from '../schema/definition.ts'
import { Pace, type Steps, type Task } from '../steps.ts'
import { tagValues } from '../tag-values.ts'
import { TopCollector } from '../top-collector.ts'
import { aggregateQuery } from './aggregate-query.ts'
import type { LocalSearch } from './local-search.ts'
import type { Item } from './protocol.ts'
import type { Found, Gather, ParseQuery, ShardQuery } from './shard-query.ts'

/** Of a step of a heap, in units of `Pace`. */
const HEAP_WORK = 4

function* gathered(search: LocalSearch, gather: Gather): Task<Found> {
  const run = search.aggregations.newRun()
  using _ = run.budget
  return yield* gather(run)
}

/** The first `count` in the order. */
function* firstOf<Each>(
  all: Iterable<Each>,
  count: number,
  order: (a: Each, b: Each) => number,
): Steps<Each[]> {
  const pace = new Pace()
  const top = new TopCollector(count, order)
  for (const each of all) {
    if (top.wants(each)) top.add(each)
    if (pace.isDue(HEAP_WORK)) yield
  }
  const lastFirst: Each[] = []
  while (top.size > 0) {
    lastFirst.push(top.pop())
    if (pace.isDue(HEAP_WORK)) yield
  }
  return lastFirst.reverse()
}

function byText(a: string, b: string): number {
  return a < b ? -1 : Number(a > b)
}

function rowOf({ score, distance, sortKey, serial, fields }: Hit): Row {
  return [score, distance, sortKey, serial, fields]
}

function hitOf([key, [score, distance, sortKey, serial, fields]]: Item): Hit {
  return { key, score, distance, sortKey, serial, fields } as Hit
}

const searchQuery: ParseQuery = (search, index, args, dialect) => {
  const request = parseSearch(args, index.definition, dialect)
  const { query, offset } = request
  const end = request.count === 0 ? 0 : offset + request.count
  const order = orderOf(request)
  return {
    timeoutMs: query.options.timeoutMs,

    *find(visibility, { budget }, count) {
      const window = { offset: 0, count: query.nearest?.count ?? end }
      const { total, hits } = yield* searchLocally(
        index,
        request,
        visibility,
        window,
        query.nearest === null ? count : null,
      )
      const items = hits.map((hit): Item => [hit.key, rowOf(hit)])
      for (const [, row] of items) budget.take(bytesOf(row))
      return { total, items }
    },

    *answer(gather) {
      const found = yield* gathered(search, gather)
      let hits = found.items.map(hitOf)
      if (query.nearest !== null)
        hits = yield* firstOf(
          hits,
          query.nearest.count,
          (a, b) => a.distance - b.distance || byText(a.key, b.key),
        )
      const total = query.nearest === null ? found.total : hits.length
      const first = yield* firstOf(hits, end, (a, b) => order(a, b) || byText(a.key, b.key))
      return reply => writeSearch(reply, request, { total, hits: first.slice(offset) })
    },
  }
}

/** The number of documents and the progress are those of the cluster; all else is the answering node's. */
const infoQuery: ParseQuery = (search, index) => ({
  timeoutMs: null,

  *find(visibility, _, count) {
    yield* index.awaitRebuild()
    const { documents } = index.store
    const items: Item[] = [[null, [index.progress]]]
    if (visibility.includesAll) return { total: documents.size, items }
    const pace = new Pace()
    let total = 0
    for (let id = 0; id < documents.blocks.count; id++) {
      const key = documents.has(id) ? documents.nameOf(id) : null
      if (key !== null && visibility.includes(key)) {
        total++
        count?.(key)
      }
      if (pace.isDue()) yield* index.pause()
    }
    return { total, items }
  },

  *answer(gather, { visibility }) {
    const { total, items } = yield* gathered(search, gather)
    const progress = Math.min(...items.map(([, [each]]) => each as number))
    index.checkAlive()
    const description = (yield* describeIndex(index, visibility))
      .set('num_docs', total)
      .set('indexing', Number(progress < 1))
      .set('percent_indexed', { double: progress })
      .set('cursor_stats', search.aggregations.statistics(index))
    return reply => writeDescription(reply, description)
  },
})

const tagsQuery: ParseQuery = (search, index, args) => {
  const field = fieldNamed(index.definition, args.text(2))
  if (field?.type !== 'TAG') throw new SearchError(field === undefined ? 'No such field' : 'Not a tag field')
  return {
    timeoutMs: null,

    *find(visibility, { budget }) {
      const tags = yield* tagValues(index, field, visibility)
      budget.take(2 * bytesOf(tags))
      return { total: 0, items: tags.map((tag): Item => [null, [tag]]) }
    },

    *answer(gather) {
      const { items } = yield* gathered(search, gather)
      const all = items.values().map(([, [tag]]) => tag as string)
      const tags = (yield* firstOf(all, Infinity, byText)).filter((tag, i, sorted) => tag !== sorted[i - 1])
      return reply => {
        reply.set(tags.length)
        for (const tag of tags) reply.bulkText(tag)
      }
    },
  }
}

/** With the arguments that it needs at least, and its error for a missing index, if not the usual one. */
const QUERIES = new Map<string, { read: ParseQuery; argc: number; missing?: string }>([
  ['FT.SEARCH', { read: searchQuery, argc: 3 }],
  ['FT.AGGREGATE', { read: aggregateQuery, argc: 3 }],
  ['FT.INFO', { read: infoQuery, argc: 2, missing: 'Unknown index name' }],
  ['FT.TAGVALS', { read: tagsQuery, argc: 3, missing: 'Unknown Index name' }],
])

/** `args` begin with the command's standard name. @throws SearchError */
export function parseShardQuery(
  search: LocalSearch,
  args: Args,
  dialect: number,
): { index: Index; shardQuery: ShardQuery } {
  const row = QUERIES.get(args.text(0))
  if (row === undefined || args.argc < row.argc)
    throw new SearchError('ERR This is no query that shards answer')
  const index = search.indexes.get(args.text(1), row.missing)
  return { index, shardQuery: row.read(search, index, args, dialect) }
}
