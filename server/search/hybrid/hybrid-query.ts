/**
 * FT.HYBRID. Each shard finds its best documents by text and by vector, and the answering node ranks all of
 * them twice, fuses the rankings and runs the steps. A single server is its own only shard.
 * As in Redis, WITHCURSOR gives a cursor for each ranking instead, and nothing is fused.
 */
import type { ReplyWriter } from '../../../shared/resp/reply-writer.ts'
import { bytesOfNames, writeProperties } from '../aggregate/reply.ts'
import { pull, rowOf } from '../aggregate/rows.ts'
import { type Flow, type Run, through } from '../aggregate/stages.ts'
import { bytesOf, type Row } from '../aggregate/value.ts'
import type { Item } from '../cluster/protocol.ts'
import type { ParseQuery } from '../cluster/shard-query.ts'
import { byText, firstOf } from '../first-of.ts'
import type { Index } from '../index/index.ts'
import { metered } from '../profile/profile.ts'
import { scorerOf } from '../query/scoring.ts'
import { refusesFormat, writeWarnings } from '../reply.ts'
import { bestMatches, scaleOf } from '../results.ts'
import { Pace, type Steps } from '../steps.ts'
import type { Visibility } from '../visibility.ts'
import { type Branch, type Hybrid, parseHybrid } from './request.ts'

/** Columns beyond the pipeline's width. An item has either a score or a distance. */
const [SERIAL, TEXT_SCORE, DISTANCE, FUSED] = [-1, 0, 1, 2]

export const hybridQuery: ParseQuery = (search, index, args, dialect) => {
  const request = parseHybrid(args, index.definition, dialect)
  request.query.options.scorer = scorerOf(request.query.options, index)
  return {
    timeoutMs: request.query.options.timeoutMs,
    hasCursor: request.cursor !== null,
    warnings: request.query.warnings,

    *find(visibility, run) {
      return { total: 0, items: yield* candidates(index, request, visibility, run) }
    },

    *answer(gather, { user }) {
      const { clock } = search.aggregations
      const owner = search.aggregations.ownerOf(user)
      const startUs = clock.monotonicUs()
      const run = search.aggregations.newRun()
      using budget = run.budget
      budget.take(request.bytes)
      const { items } = yield* gather(run)
      if (request.cursor !== null) {
        const lists = yield* unfused(request, items)
        budget.take(-budget.bytes)
        const ids = search.aggregations.keep(index, request, owner, lists)
        return reply => writeCursors(reply, request, ids)
      }
      const merged = metered(run.profile, 'Hybrid Merger', fused(request, items, run))
      const { rows } = yield* pull(through(request.stages, merged, run), run)
      budget.expectRoom(bytesOfNames(request, rows.length))
      const ms = (clock.monotonicUs() - startUs) / 1000
      return reply => writeHybrid(reply, request, rows, run, ms)
    },
  }
}

/**
 * An item for each ranking that a document is in, with a letter before the key. A key may move between the
 * two searches, and then different shards have its items.
 */
function* candidates(index: Index, request: Hybrid, visibility: Visibility, run: Run): Steps<Item[]> {
  const items: Item[] = []
  for (const isText of [true, false]) {
    const { query, count } = isText ? request.text : request.vectors
    const sortBy = isText ? null : { name: query.distances[0]!, field: null, isDescending: false }
    const scope = { offset: 0, count, profile: run.profile?.branch(isText ? 'SEARCH' : 'VSIM') }
    const ranking = { query, sortBy, withScores: false, explains: false, bytes: query.bytes }
    yield* bestMatches(index, ranking, visibility, scope, ({ match }, document) => {
      const row = rowOf(request, match, document, run)
      row[request.width + (isText ? TEXT_SCORE : DISTANCE)] = isText ? match.score : match.distances[0]
      items.push([(isText ? 't' : 'v') + match.key, row])
      run.budget.take(bytesOf(row))
      return bytesOf(row)
    })
  }
  return items
}

/** The best items of one ranking in their order, and the score that each has there. */
interface Ranking {
  readonly branch: Branch
  readonly best: readonly Item[]
  scoreOf(item: Item): number
}

/** The first `count` of the items that have this column; with `sign` -1 the greatest. */
function ranked(
  { width }: Hybrid,
  all: IteratorObject<Item>,
  column: number,
  sign: number,
  count: number,
): Generator<undefined, Item[]> {
  const at = ([, row]: Item, each: number): number => row[width + each] as number
  return firstOf(
    all.filter(item => at(item, column) !== undefined),
    count,
    (a, b) => sign * (at(a, column) - at(b, column)) || at(a, SERIAL) - at(b, SERIAL) || byText(a[0]!, b[0]!),
  )
}

/** That by text, and that by vector. */
function* rankingsOf(request: Hybrid, items: readonly Item[]): Generator<undefined, Ranking[]> {
  const { text, vectors, metric, width } = request
  const at = ([, row]: Item, column: number): number => row[width + column] as number
  const byWords = yield* ranked(request, items.values(), TEXT_SCORE, -1, text.count)
  const byVector = yield* ranked(request, items.values(), DISTANCE, 1, vectors.count)
  const scale = scaleOf(text.query, byWords.length === 0 ? 0 : at(byWords[0]!, TEXT_SCORE))
  return [
    { branch: text, best: byWords, scoreOf: item => at(item, TEXT_SCORE) / scale },
    { branch: vectors, best: byVector, scoreOf: item => similarity(metric, at(item, DISTANCE)) },
  ]
}

/** A row for each document, the best first. They leave the budget. */
function* fused(request: Hybrid, items: readonly Item[], run: Run): Flow {
  const { width } = request
  const documents = new Map<string, Row>()
  for (const { branch, best, scoreOf } of yield* rankingsOf(request, items)) {
    for (const [i, item] of best.entries()) {
      const row = documents.getOrInsert(item[0]!.slice(1), item[1])
      const score = scoreOf(item)
      if (branch.column >= 0) row[branch.column] = score
      row[width + FUSED] = ((row[width + FUSED] as number | undefined) ?? 0) + branch.share(score, i + 1)
      yield
    }
  }
  for (const [, row] of yield* ranked(request, documents.entries(), FUSED, -1, Infinity)) {
    for (const column of request.scoreColumns) row[column] = row[width + FUSED]
    row.length = width
    run.budget.take(-bytesOf(row))
    yield row
  }
}

/** For WITHCURSOR: the rows of each ranking by itself, with their scores there. */
function* unfused(request: Hybrid, items: readonly Item[]): Generator<undefined, Row[][]> {
  const lists: Row[][] = []
  for (const { branch, best, scoreOf } of yield* rankingsOf(request, items)) {
    const columns = [branch.column, ...request.scoreColumns].filter(column => column >= 0)
    const pace = new Pace()
    for (const item of best) {
      const [score, row] = [scoreOf(item), item[1]]
      for (const column of columns) row[column] = score
      row.length = request.width
      if (pace.isDue()) yield
    }
    lists.push(best.map(([, row]) => row))
  }
  return lists
}

/** 1 for an equal vector. Departs from Redis 8.8, whose score for IP rises with the distance. */
function similarity(metric: Hybrid['metric'], distance: number): number {
  return metric === 'L2' ? 1 / (1 + distance) : 1 - distance / 2
}

/** Leaves room for a profile, which has a name only in RESP3. */
function writeHybrid(reply: ReplyWriter, request: Hybrid, rows: readonly Row[], run: Run, ms: number): void {
  const more = Number(run.profile !== undefined)
  if (more === 0 && refusesFormat(reply, request.format)) return
  if (reply.resp3) reply.map(4 + more)
  else reply.array(8 + more)
  reply.status('total_results')
  reply.integer(run.total ?? rows.length)
  reply.status('results')
  reply.array(rows.length)
  for (const row of rows) writeProperties(reply, request, row)
  reply.status('warnings')
  writeWarnings(reply, request.query)
  reply.status('execution_time')
  reply.double(ms)
}

function writeCursors(reply: ReplyWriter, request: Hybrid, [text, vectors]: readonly number[]): void {
  reply.map(3)
  reply.status('SEARCH')
  reply.integer(text!)
  reply.status('VSIM')
  reply.integer(vectors!)
  reply.status('warnings')
  writeWarnings(reply, request.query)
}
