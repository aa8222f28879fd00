/** Reads a request of FT.HYBRID: SEARCH, VSIM, and then steps and options. */
import type { Args } from '../../../shared/resp/args.ts'
import { type Load, PipelineBuilder } from '../aggregate/pipeline.ts'
import { type Aggregation, type CursorOptions, readCursor } from '../aggregate/request.ts'
import { StepList } from '../aggregate/step-list.ts'
import { bytesOf } from '../aggregate/value.ts'
import { notBuilt, SearchError } from '../error.ts'
import { formatOf, readExpands } from '../fields.ts'
import { defaultQueryOptions, type QueryOptions, readQueryOption } from '../query/options.ts'
import { parseQuery } from '../query/parse-query.ts'
import { RESULTS_MAX } from '../query/parse-vectors.ts'
import type { Query } from '../query/tree.ts'
import type { Definition, VectorField } from '../schema/definition.ts'
import { textsOf, Words } from '../words.ts'
import { Clause, isPositiveInteger } from './clause.ts'
import { queryOf, readVsim, refuseVectors } from './vsim.ts'

const WINDOW = 20
const RRF_CONSTANT = 60
const LINEAR_WEIGHTS = [0.3, 0.7] as const
const ROWS = 10

/** What a document gains by its score in one ranking, and its place there, which begins at 1. */
type Share = (score: number, place: number) => number

/** One of the two rankings. */
export interface Branch {
  readonly query: Query
  /** So many of its best documents take part. */
  readonly count: number
  readonly share: Share
  /** Of its YIELD_SCORE_AS; else -1. */
  readonly column: number
}

/** Its `scoreColumns` are for the fused score. With a cursor it has no stages. */
export interface Hybrid extends Aggregation {
  readonly text: Branch
  readonly vectors: Branch
  readonly metric: VectorField['metric']
}

interface Combine {
  readonly window: number
  readonly shares: readonly [text: Share, vectors: Share]
  readonly scoreAs: string | null
}

/** @throws SearchError */
export function parseHybrid(args: Args, definition: Definition, dialect: number): Hybrid {
  const texts = textsOf(args, 2)
  const words = new Words(texts)
  const options = { ...defaultQueryOptions(Math.max(2, dialect)), scoresTags: false }
  const search = readSearch(words, options)
  const vsim = readVsim(words, definition)
  const { combine, cursor, steps, expands, isUnsorted } = readRest(words, options)
  const { window, shares, scoreAs } = combine

  const query = parseQuery(search.text, definition, options)
  refuseVectors(query, 'SEARCH')
  const count = Math.min(window, 'count' in vsim.method ? vsim.method.count : window)
  const near = { ...queryOf(vsim, definition, options, count), warnings: query.warnings }

  const usual = scoreAs === null ? ['__key', '__score'] : ['__key']
  const loads: Load[] = steps.loads.length > 0 ? steps.loads : usual.map(name => ({ name, as: name }))
  const format = formatOf(definition, dialect, expands)
  const builder = new PipelineBuilder({ query, isScored: true, countsAll: true, format }, definition, loads)
  const yielded = (name: string | null): number => (name === null ? -1 : builder.computed(name))
  const text = { query, count: window, share: shares[0], column: yielded(search.scoreAs) }
  for (const load of loads) if (load === '*' || ![vsim.scoreAs, scoreAs].includes(load.as)) builder.load(load)
  const vectors = { query: near, count, share: shares[1], column: yielded(vsim.scoreAs) }
  const fused = scoreAs === null ? [] : [yielded(scoreAs)]
  if (cursor === null) steps.build(builder)
  if (cursor === null && !isUnsorted && !builder.isArranged) builder.limit(0, ROWS)
  const pipeline = builder.finish()
  return {
    ...pipeline,
    scoreColumns: [...pipeline.scoreColumns, ...fused],
    cursor,
    text,
    vectors,
    metric: vsim.field.vector!.metric,
    bytes: bytesOf(texts) + query.bytes + near.bytes + steps.bytes,
  }
}

/** Up to and with VSIM. */
function readSearch(words: Words, options: QueryOptions): { text: string; scoreAs: string | null } {
  // The number of rankings, which may be left out.
  words.take('2')
  if (!words.take('SEARCH'))
    throw new SearchError('FT.HYBRID takes one SEARCH clause, and then one VSIM clause')
  const text = words.text()
  let scoreAs: string | null = null
  while (!words.take('VSIM')) {
    if (words.done) throw words.bad('VSIM must follow')
    if (words.take('YIELD_SCORE_AS')) scoreAs = words.text()
    else if (words.peek() === 'SCORER') readQueryOption(words, options)
    else throw refusal(words, ' in SEARCH')
  }
  return { text, scoreAs }
}

/** Reciprocal rank fusion: Cormack, Clarke and Buettcher, SIGIR 2009. */
function byPlace(constant: number): Combine['shares'] {
  const share: Share = (_, place) => 1 / (constant + place)
  return [share, share]
}

function byScore(alpha: number | undefined, beta: number | undefined): Combine['shares'] {
  if ((alpha === undefined) !== (beta === undefined))
    throw new SearchError(`Missing value for ${alpha === undefined ? 'ALPHA' : 'BETA'}`)
  return [score => (alpha ?? LINEAR_WEIGHTS[0]) * score, score => (beta ?? LINEAR_WEIGHTS[1]) * score]
}

function readCombine(words: Words): Combine {
  const method = words.oneOf(['RRF', 'LINEAR'])
  const own = method === 'RRF' ? ['CONSTANT'] : ['ALPHA', 'BETA']
  const clause = new Clause(words, method, [...own, 'WINDOW', 'YIELD_SCORE_AS'])
  return {
    window: Math.min(clause.number('WINDOW', isPositiveInteger) ?? WINDOW, RESULTS_MAX),
    shares:
      method === 'RRF'
        ? byPlace(clause.number('CONSTANT', n => n >= 0) ?? RRF_CONSTANT)
        : byScore(clause.number('ALPHA', Number.isFinite), clause.number('BETA', Number.isFinite)),
    scoreAs: clause.values.get('YIELD_SCORE_AS') ?? (words.take('YIELD_SCORE_AS') ? words.text() : null),
  }
}

function readRest(
  words: Words,
  options: QueryOptions,
): {
  combine: Combine
  cursor: CursorOptions | null
  steps: StepList
  expands: boolean
  isUnsorted: boolean
} {
  const steps = new StepList(words, RESULTS_MAX, true)
  let combine: Combine = { window: WINDOW, shares: byPlace(RRF_CONSTANT), scoreAs: null }
  let [expands, isUnsorted] = [false, false]
  let cursor: CursorOptions | null = null
  while (!words.done) {
    if (words.take('COMBINE')) combine = readCombine(words)
    else if (words.take('WITHCURSOR')) cursor = readCursor(words)
    else if (words.take('NOSORT')) isUnsorted = true
    else if (words.take('FORMAT')) expands = readExpands(words)
    else if (['PARAMS', 'TIMEOUT'].includes(words.peek())) readQueryOption(words, options)
    else if (!steps.read()) throw refusal(words)
  }
  if (isUnsorted && steps.isSorted) throw new SearchError('NOSORT is not allowed with SORTBY')
  return { combine, cursor, steps, expands, isUnsorted }
}

function refusal(words: Words, place = ''): SearchError {
  if (words.peek() === 'EXPLAINSCORE') return notBuilt('The option EXPLAINSCORE of FT.HYBRID')
  return new SearchError(
    words.peek() === 'DIALECT'
      ? 'DIALECT is not supported in FT.HYBRID or any of its subqueries: set search-default-dialect'
      : words.unknown().message + place,
  )
}
