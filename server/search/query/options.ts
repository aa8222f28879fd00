/** The options of a request that decide what its query matches, and how matches are scored. */

import { SCORERS, type Scorer } from '../../config/scorers.ts'
import { quoted, SearchError } from '../error.ts'
import { readLanguage } from '../text/language.ts'
import { numberOf, type Words } from '../words.ts'

/** FILTER or GEOFILTER. */
export interface OptionFilter {
  readonly type: 'NUMERIC' | 'GEO'
  readonly field: string
  readonly values: readonly string[]
}

export interface QueryOptions {
  dialect: number
  readonly parameters: Map<string, string>
  /** Null: `search-timeout`. */
  timeoutMs: number | null
  isVerbatim: boolean
  /** Which other forms of a word match: DEFAULT (all), SBSTEM, PHONETIC or SYNONYM; else none. */
  expander: string
  keepsStopWords: boolean
  /** Null: that of the index. */
  language: string | null
  /** Null: `search-default-scorer`, and `search-bm25std-tanh-factor`. */
  scorer: Scorer | null
  tanhFactor: number | null
  /** What HAMMING compares the payloads of documents with. */
  payload: string
  /** False if tags only filter. */
  scoresTags: boolean
  slop: number
  isInOrder: boolean
  /** Null: all. */
  inFields: string[] | null
  inKeys: string[] | null
  readonly filters: OptionFilter[]
}

export function defaultQueryOptions(dialect: number): QueryOptions {
  return {
    dialect,
    parameters: new Map(),
    timeoutMs: null,
    isVerbatim: false,
    expander: 'DEFAULT',
    keepsStopWords: false,
    language: null,
    scorer: null,
    tanhFactor: null,
    payload: '',
    scoresTags: true,
    slop: Number.POSITIVE_INFINITY,
    isInOrder: false,
    inFields: null,
    inKeys: null,
    filters: [],
  }
}

/** Takes the next option if it is one of these. */
export function readQueryOption(words: Words, options: QueryOptions): boolean {
  if (words.take('PARAMS')) readParameters(words, options.parameters)
  else if (words.take('DIALECT')) options.dialect = readDialect(words)
  else if (words.take('TIMEOUT')) options.timeoutMs = words.count()
  else if (words.take('VERBATIM')) options.isVerbatim = true
  else if (words.take('NOSTOPWORDS')) options.keepsStopWords = true
  else if (words.take('LANGUAGE')) options.language = readLanguage(words)
  else if (words.take('SCORER')) options.scorer = readScorer(words)
  else if (words.take('BM25STD_TANH_FACTOR')) options.tanhFactor = words.count(1, 10_000)
  else if (words.take('PAYLOAD')) options.payload = words.text()
  else if (words.take('EXPANDER')) options.expander = words.keyword()
  else if (words.take('SLOP')) options.slop = slopOf(words.count(-1))
  else if (words.take('INORDER')) options.isInOrder = true
  else if (words.take('INFIELDS')) options.inFields = words.list()
  else if (words.take('INKEYS')) options.inKeys = words.list()
  else if (words.take('FILTER')) options.filters.push(readFilter(words, 'NUMERIC'))
  else if (words.take('GEOFILTER')) options.filters.push(readFilter(words, 'GEO'))
  else return false
  return true
}

export function slopOf(given: number): number {
  return given < 0 ? Number.POSITIVE_INFINITY : given
}

function readParameters(words: Words, parameters: Map<string, string>): void {
  const list = words.list()
  if (list.length % 2 !== 0) throw new SearchError('Parameters must be specified in PARAM VALUE pairs')
  for (let n = 0; n < list.length; n += 2) {
    if (parameters.has(list[n]!)) throw new SearchError(`Duplicate parameter ${quoted(list[n]!)}`)
    parameters.set(list[n]!, list[n + 1]!)
  }
}

function readScorer(words: Words): Scorer {
  if (!SCORERS.includes(words.peek() as Scorer))
    throw new SearchError(`No such scorer ${words.text().slice(0, 128)}`)
  return words.oneOf(SCORERS)
}

function readDialect(words: Words): number {
  if (words.done) throw new SearchError('Need an argument for DIALECT')
  const dialect = numberOf(words.text())
  if ([1, 2, 3, 4].includes(dialect)) return dialect
  throw new SearchError('DIALECT requires a non negative integer >=1 and <= 4')
}

function readFilter(words: Words, type: OptionFilter['type']): OptionFilter {
  const [option, length] = type === 'GEO' ? ['GEOFILTER', 5] : ['FILTER', 3]
  const [field, ...values] = Array.from({ length }, () => {
    if (words.done) throw new SearchError(`${option} requires ${length} arguments`)
    return words.text()
  })
  return { type, field: field!, values }
}
