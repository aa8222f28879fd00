/** Reads a request of FT.SEARCH. Options come in any order. */

import type { Args } from '../../shared/resp/args.ts'
import { readNames } from './aggregate/step-list.ts'
import { bytesOf } from './aggregate/value.ts'
import { notBuilt, quoted, SearchError } from './error.ts'
import { type Format, formatOf, readExpands } from './fields.ts'
import { Highlighting } from './highlight/options.ts'
import { defaultQueryOptions, readQueryOption } from './query/options.ts'
import { parseQuery } from './query/parse-query.ts'
import { RESULTS_MAX } from './query/parse-vectors.ts'
import type { Query } from './query/tree.ts'
import { type Definition, type Field, fieldNamed } from './schema/definition.ts'
import { textsOf, Words } from './words.ts'

const NOT_BUILT = ['EXPLAINSCORE', 'EXPANDER', 'PAYLOAD', 'WITHPAYLOADS']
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
  readonly withSortKeys: boolean
  /** About what it takes on the heap. */
  readonly bytes: number
}

/** @throws SearchError */
export function parseSearch(args: Args, definition: Definition, dialect: number): SearchRequest {
  const texts = textsOf(args, 3)
  const words = new Words(texts)
  const options = defaultQueryOptions(dialect)
  const shown = { hasContent: true, withScores: false, withSortKeys: false }
  let window: Window = { offset: 0, count: 10 }
  let returned: SearchRequest['returned'] = null
  let sort: Omit<SortBy, 'field'> | null = null
  const highlighting = new Highlighting()
  let expands = false
  while (!words.done) {
    if (words.take('LIMIT')) window = readWindow(words)
    else if (words.take('RETURN')) returned = readReturned(words)
    else if (words.take('SORTBY'))
      sort = { name: words.text(), isDescending: !words.take('ASC') && words.take('DESC') }
    else if (words.take('NOCONTENT')) shown.hasContent = false
    else if (words.take('WITHSCORES')) shown.withScores = true
    else if (words.take('WITHSORTKEYS')) shown.withSortKeys = true
    else if (words.take('FORMAT')) expands = readExpands(words)
    // The count is exact in any case.
    else if (words.take('WITHCOUNT') || words.take('WITHOUTCOUNT')) continue
    else if (NOT_BUILT.includes(words.peek())) throw notBuilt(`The option ${words.peek()} of FT.SEARCH`)
    else if (!highlighting.read(words, definition) && !readQueryOption(words, options)) throw words.unknown()
  }
  if (returned?.length === 0) shown.hasContent = false
  const parsed = parseQuery(args.text(2), definition, { ...options, dialect: Math.min(options.dialect, 2) })
  const sortBy = sort === null ? null : resolved(sort, parsed, definition)
  const fieldsUsed = Math.max(parsed.fieldsUsed, (sortBy?.field?.number ?? -1) + 1)
  return {
    ...window,
    ...shown,
    query: { ...parsed, fieldsUsed },
    sortBy,
    returned,
    highlighting,
    format: formatOf(definition, options.dialect, expands),
    bytes: bytesOf(texts) + parsed.bytes,
  }
}

function readWindow(words: Words): Window {
  const [offset, count] = [words.count(), words.count()]
  if (count > RESULTS_MAX) throw new SearchError(`LIMIT exceeds maximum of ${RESULTS_MAX}`)
  if (offset > RESULTS_MAX) throw new SearchError(`OFFSET exceeds maximum of ${RESULTS_MAX}`)
  return { offset, count }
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
