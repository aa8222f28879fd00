/** FT.INFO and FT.TAGVALS across shards, and the table of all such commands. */

import type { Args } from '../../../shared/resp/args.ts'
import type { ServerContext } from '../../engine/context.ts'
import { bytesOf } from '../aggregate/value.ts'
import { describeIndex, writeDescription } from '../describe.ts'
import { SearchError } from '../error.ts'
import { byText, firstOf } from '../first-of.ts'
import { hybridQuery } from '../hybrid/hybrid-query.ts'
import type { Index } from '../index/index.ts'
import { profileQuery } from '../profile/profile-query.ts'
import { fieldNamed } from '../schema/definition.ts'
import { spellcheckQuery } from '../spellcheck.ts'
import { Pace, type Task } from '../steps.ts'
import { tagValues } from '../tag-values.ts'
import { aggregateQuery } from './aggregate-query.ts'
import type { LocalSearch } from './local-search.ts'
import type { Item } from './protocol.ts'
import { searchQuery } from './search-query.ts'
import { alone, type Found, type Gather, type ParseQuery, type ShardQuery } from './shard-query.ts'

function* gathered(search: LocalSearch, gather: Gather): Task<Found> {
  const run = search.aggregations.newRun()
  using _ = run.budget
  return yield* gather(run)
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
  ['FT.HYBRID', { read: hybridQuery, argc: 3 }],
  [
    'FT.PROFILE',
    { read: profileQuery({ SEARCH: searchQuery, AGGREGATE: aggregateQuery, HYBRID: hybridQuery }), argc: 5 },
  ],
  ['FT.SPELLCHECK', { read: spellcheckQuery, argc: 3 }],
  ['FT.INFO', { read: infoQuery, argc: 2, missing: 'Unknown index name' }],
  ['FT.TAGVALS', { read: tagsQuery, argc: 3, missing: 'Unknown Index name' }],
])

/** Runs a client's request on the documents of this server. `name` is the command's standard name. */
export function queryLocally(search: LocalSearch, ctx: ServerContext, name: string, args: Args): void {
  const { read, missing } = QUERIES.get(name)!
  const query = read(search, search.indexes.get(args.text(1), missing), args, search.defaultDialect)
  const caller = { user: ctx.client.user, visibility: search.visibility(ctx, args) }
  search.run(ctx, query.locally?.(caller) ?? alone(query, caller), query)
}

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
