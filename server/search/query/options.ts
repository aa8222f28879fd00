/** The options of a request that decide what its query matches, and how matches are scored. */
import { notBuilt, quoted, SearchError } from '../error.ts'
import { readLanguage } from '../text/language.ts'
import type { Words } from '../words.ts'

const SCORERS = [
  'BM25STD',
  'BM25STD.NORM',
  'BM25STD.TANH',
  'BM25',
  'TFIDF',
  'TFIDF.DOCNORM',
  'DISMAX',
  'DOCSCORE',
] as const
export type Scorer = (typeof SCORERS)[number]

export interface QueryOptions {
  dialect: number
  readonly parameters: Map<string, string>
  /** Null: `search-timeout`. */
  timeoutMs: number | null
  isVerbatim: boolean
  keepsStopWords: boolean
  /** Null: that of the index. */
  language: string | null
  scorer: Scorer
  tanhFactor: number
  /** False if tags only filter. */
  scoresTags: boolean
  slop: number
  isInOrder: boolean
  /** Null: all. */
  inFields: string[] | null
  inKeys: string[] | null
  /** FILTER and GEOFILTER: a field, and what a query would have between brackets. */
  readonly filters: { readonly field: string; readonly bounds: string }[]
}

export function defaultQueryOptions(dialect: number): QueryOptions {
  return {
    dialect,
    parameters: new Map(),
    timeoutMs: null,
    isVerbatim: false,
    keepsStopWords: false,
    language: null,
    scorer: 'BM25STD',
    tanhFactor: 4,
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
  else if (words.take('DIALECT')) options.dialect = words.count(1, 4)
  else if (words.take('TIMEOUT')) options.timeoutMs = words.count()
  else if (words.take('VERBATIM')) options.isVerbatim = true
  else if (words.take('NOSTOPWORDS')) options.keepsStopWords = true
  else if (words.take('LANGUAGE')) options.language = readLanguage(words)
  else if (words.take('SCORER')) options.scorer = readScorer(words)
  else if (words.take('BM25STD_TANH_FACTOR')) options.tanhFactor = words.count(1, 10_000)
  else if (words.take('SLOP')) options.slop = slopOf(words.count(-1))
  else if (words.take('INORDER')) options.isInOrder = true
  else if (words.take('INFIELDS')) options.inFields = words.list()
  else if (words.take('INKEYS')) options.inKeys = words.list()
  else if (words.take('FILTER')) options.filters.push(readFilter(words, 2))
  else if (words.take('GEOFILTER')) options.filters.push(readFilter(words, 4))
  else return false
  return true
}

export function slopOf(given: number): number {
  return given < 0 ? Number.POSITIVE_INFINITY : given
}

function readParameters(words: Words, parameters: Map<string, string>): void {
  const list = words.list()
  if (list.length % 2 !== 0) throw words.bad('each parameter needs a name and a value')
  for (let n = 0; n < list.length; n += 2) {
    if (parameters.has(list[n]!)) throw new SearchError(`Duplicate parameter ${quoted(list[n]!)}`)
    parameters.set(list[n]!, list[n + 1]!)
  }
}

function readScorer(words: Words): Scorer {
  if (!SCORERS.includes(words.peek() as Scorer)) throw notBuilt(`The scorer ${quoted(words.text())}`)
  return words.oneOf(SCORERS)
}

function readFilter(words: Words, count: number): QueryOptions['filters'][number] {
  return { field: words.text(), bounds: Array.from({ length: count }, () => words.text()).join(' ') }
}
