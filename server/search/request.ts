/** Reads a request of FT.SEARCH. Options come in any order. */

import type { Args } from '../../shared/resp/args.ts'
import { readLimit, readNames } from './aggregate/step-list.ts'
import { bytesOf } from './aggregate/value.ts'
import { quoted, SearchError } from './error.ts'
import { type Format, formatOf, readExpands } from './fields.ts'
import { Highlighting } from './highlight/options.ts'
import { defaultQueryOptions, readQueryOption } from './query/options.ts'
import { parseQuery } from './query/parse-query.ts'
import type { Query } from './query/tree.ts'
import { type Definition, type Field, fieldNamed } from './schema/definition.ts'
import { textsOf, Words } from './words.ts'

const SWITCHES = ['NOCONTENT', 'WITHSCORES', 'EXPLAINSCORE', 'WITHPAYLOADS', 'WITHSORTKEYS']
const RETURNED_MAX = 4096

export interface Window {
  readonly offset: number
  readonly count: number
}

interface SortBy {
  readonly name: string
  /** Null for a distance. */
  readonly field: Field | null
  readonly isDescending: boolean
}

export interface SearchRequest extends Window {
  readonly query: Query
  readonly sortBy: SortBy | null
  /** Null: all fields. */
  readonly returned: readonly { readonly name: string; readonly as: string }[] | null
  readonly highlighting: Highlighting
  readonly hasContent: boolean
  readonly format: Format
  readonly withScores: boolean
  readonly explains: boolean
  readonly withPayloads: boolean
  readonly withSortKeys: boolean
  /** About what it takes on the heap. */
  readonly bytes: number
}

/** @throws SearchError */
export function parseSearch(
  args: Args,
  definition: Definition,
  dialect: number,
  resultsMax = Infinity,
): SearchRequest {
  const texts = textsOf(args, 3)
  const words = new Words(texts)
  const options = defaultQueryOptions(dialect)
  const switches = new Set<string>()
  let window: Window = { offset: 0, count: 10 }
  let returned: SearchRequest['returned'] = null
  let sort: Omit<SortBy, 'field'> | null = null
  const highlighting = new Highlighting()
  let expands = false
  while (!words.done) {
    if (words.take('LIMIT')) window = readLimit(words, resultsMax)
    else if (words.take('RETURN')) returned = readReturned(words)
    else if (words.take('SORTBY'))
      sort = { name: words.text(), isDescending: !words.take('ASC') && words.take('DESC') }
    else if (SWITCHES.includes(words.peek())) switches.add(words.keyword())
    else if (words.take('FORMAT')) expands = readExpands(words)
    // The count is exact in any case.
    else if (words.take('WITHCOUNT') || words.take('WITHOUTCOUNT')) continue
    else if (!highlighting.read(words, definition) && !readQueryOption(words, options)) throw refusal(words)
  }
  if (switches.has('EXPLAINSCORE') && !switches.has('WITHSCORES'))
    throw new SearchError('EXPLAINSCORE must be accompanied with WITHSCORES')
  const parsed = parseQuery(args.text(2), definition, options)
  const sortBy = sort === null ? null : resolved(sort, parsed, definition)
  const fieldsUsed = Math.max(parsed.fieldsUsed, (sortBy?.field?.number ?? -1) + 1)
  return {
    offset: window.offset,
    count: Math.min(window.count, resultsMax - window.offset),
    hasContent: !switches.has('NOCONTENT') && returned?.length !== 0,
    withScores: switches.has('WITHSCORES'),
    explains: switches.has('EXPLAINSCORE'),
    withPayloads: switches.has('WITHPAYLOADS'),
    withSortKeys: switches.has('WITHSORTKEYS'),
    query: { ...parsed, fieldsUsed },
    sortBy,
    returned,
    highlighting,
    format: formatOf(definition, options.dialect, expands),
    bytes: bytesOf(texts) + parsed.bytes,
  }
}

function refusal(words: Words): SearchError {
  if (words.peek() === 'ADDSCORES') return new SearchError('ADDSCORES is not supported on FT.SEARCH')
  return words.unknown()
}

function readReturned(outer: Words): SearchRequest['returned'] {
  const list = outer.list()
  if (list.length > RETURNED_MAX) throw outer.bad(`it takes at most ${RETURNED_MAX} words`)
  const returned = new Map<string, { name: string; as: string }>()
  for (const [name, as] of readNames(list, 'RETURN'))
    returned.getOrInsert(as ?? name, { name, as: as ?? name })
  return [...returned.values()]
}

function resolved(
  { name: given, isDescending }: Omit<SortBy, 'field'>,
  query: Query,
  definition: Definition,
): SortBy {
  for (const name of [given, given.replace(/^@/, '')]) {
    const field = fieldNamed(definition, name) ?? null
    if (field !== null || query.distances.includes(name)) return { name, field, isDescending }
  }
  throw new SearchError(`Property ${quoted(given)} not loaded nor in schema`)
}
