/** Reads a request of FT.AGGREGATE. Steps take effect in their order; other options may come anywhere. */

import type { Args } from '../../../shared/resp/args.ts'
import { notBuilt, SearchError } from '../error.ts'
import { defaultQueryOptions, readQueryOption } from '../query/options.ts'
import { parseQuery } from '../query/parse-query.ts'
import type { Definition } from '../schema/definition.ts'
import { textsOf, Words } from '../words.ts'
import { type Pipeline, PipelineBuilder, type Reduction } from './pipeline.ts'
import { bytesOf } from './value.ts'

const NOT_BUILT = ['WITHSCHEMA', 'FORMAT', 'EXPANDER', 'PAYLOAD']
const STEPS_MAX = 256
/** All expressions are compiled in one step. */
const EXPRESSION_BYTES_MAX = 128 * 1024
/** For each byte of an expression. */
const COMPILED_BYTES = 128
const CURSOR_COUNT = 1000
const IDLE_MS_MAX = 300_000

interface CursorOptions {
  /** Rows for each reply. */
  readonly count: number
  readonly idleMs: number
}

export interface Aggregation extends Pipeline {
  readonly cursor: CursorOptions | null
  /** About what it takes on the heap. */
  readonly bytes: number
}

/** Steps are built after all options have been read, because they depend on the query and on PARAMS. */
type Step = (builder: PipelineBuilder) => void

/** @throws SearchError */
export function parseAggregate(args: Args, definition: Definition, dialect: number): Aggregation {
  const texts = textsOf(args, 3)
  const words = new Words(texts)
  const options = defaultQueryOptions(dialect)
  const [loads, steps]: Step[][] = [[], []]
  let [addsScores, isGrouped, expressionBytes] = [false, false, 0]
  let cursor: CursorOptions | null = null
  const expression = (): string => {
    const text = words.text()
    if ((expressionBytes += text.length) <= EXPRESSION_BYTES_MAX) return text
    throw new SearchError(`ERR The expressions may have at most ${EXPRESSION_BYTES_MAX} bytes together`)
  }
  while (!words.done) {
    isGrouped ||= words.peek() === 'GROUPBY'
    if (words.take('LOAD')) {
      if (isGrouped) throw words.bad('it cannot follow GROUPBY')
      loads.push(readLoad(words))
    } else if (words.take('APPLY')) {
      const text = expression()
      const name = words.take('AS') ? words.text() : text
      steps.push(builder => builder.apply(text, name))
    } else if (words.take('FILTER')) {
      const text = expression()
      steps.push(builder => builder.filter(text))
    } else if (words.take('GROUPBY')) steps.push(readGroup(words))
    else if (words.take('SORTBY')) steps.push(readSort(words))
    else if (words.take('LIMIT')) steps.push(readLimit(words))
    else if (words.take('ADDSCORES')) addsScores = true
    else if (words.take('WITHCURSOR')) cursor = readCursor(words)
    // SORTBY and GROUPBY count all rows in any case.
    else if (words.take('WITHCOUNT') || words.take('WITHOUTCOUNT')) continue
    else if (NOT_BUILT.includes(words.peek())) throw notBuilt(`The option ${words.peek()} of FT.AGGREGATE`)
    else if (!readQueryOption(words, options)) throw words.unknown()
    if (loads.length + steps.length > STEPS_MAX)
      throw new SearchError(`ERR An aggregation may have at most ${STEPS_MAX} steps`)
  }
  const query = parseQuery(args.text(2), definition, options)
  const builder = new PipelineBuilder(query, definition, addsScores)
  for (const step of [...loads, ...steps]) step(builder)
  return {
    ...builder.finish(),
    cursor,
    bytes: bytesOf(texts) + query.bytes + COMPILED_BYTES * expressionBytes,
  }
}

function readLoad(outer: Words): Step {
  if (outer.take('*')) return builder => builder.loadAll()
  const words = new Words(outer.list())
  return builder => {
    while (!words.done) builder.load(words.text(), words.take('AS') ? words.text() : null)
  }
}

function readGroup(words: Words): Step {
  const properties = words.list()
  const reductions: Reduction[] = []
  while (words.take('REDUCE')) {
    const [reducer, args] = [words.text(), words.list()]
    reductions.push({ reducer, args, as: words.take('AS') ? words.text() : null })
  }
  return builder => builder.group(properties, reductions)
}

function readSort(outer: Words): Step {
  const words = new Words(outer.list())
  if (words.done) throw outer.bad('it needs a property')
  const most = outer.take('MAX') ? outer.count() : 0
  return builder => {
    const keys = []
    while (!words.done) {
      const column = builder.column(words.text())
      keys.push({ column, sign: !words.take('ASC') && words.take('DESC') ? -1 : 1 })
    }
    builder.sort(keys, most === 0 ? null : most)
  }
}

function readLimit(words: Words): Step {
  const [offset, count] = [words.count(), words.count()]
  return builder => builder.limit(offset, count)
}

function readCursor(words: Words): CursorOptions {
  let [count, idleMs] = [0, 0]
  for (;;) {
    if (words.take('COUNT')) count = words.count()
    else if (words.take('MAXIDLE')) idleMs = words.count()
    else return { count: count || CURSOR_COUNT, idleMs: Math.min(idleMs || IDLE_MS_MAX, IDLE_MS_MAX) }
  }
}
