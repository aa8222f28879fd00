/** The fields that FT.SEARCH shows of a result. */
import { formatDoubleG } from '../../shared/bytes/double.ts'
import { normalised } from './aggregate/value.ts'
import { isNormalised, textReader } from './fields.ts'
import { checkContent, type Source } from './index/source.ts'
import type { Match } from './query/matches.ts'
import type { SearchRequest } from './request.ts'
import type { Definition } from './schema/definition.ts'

const DISTANCE_DIGITS = 12

type Reader<Result> = (match: Match, document: Source) => Result

/** As in Redis, distances and the field that is sorted by come first, unless RETURN lists others. */
export function returnedFields(request: SearchRequest, definition: Definition): Reader<[string, string][]> {
  const { query, returned, sortBy, format } = request
  const { distances, nearest } = query
  if (!request.hasContent) return () => []
  const readers = new Map<string, Reader<string | null>>()
  for (const name of [nearest && distances[nearest.slot]!, ...distances, sortBy?.name ?? null]) {
    const isShown = returned?.some(each => each.name === name && each.as === name) ?? true
    if (name !== null && isShown) readers.set(name, readerOf(request, definition, name))
  }
  for (const { name, as } of returned ?? []) readers.set(as, readerOf(request, definition, name))
  if (readers.size === 0) return (_, document) => document.all(format !== 'first')
  return (match, document) => {
    const fields = new Map<string, string>()
    let bytes = 0
    for (const [as, read] of readers) {
      const value = read(match, document)
      checkContent((bytes += value?.length ?? 0))
      if (value !== null) fields.set(as, value)
    }
    for (const [name, value] of returned === null ? document.all(format !== 'first') : [])
      if (name === sortBy?.field?.path || !fields.has(name)) fields.set(name, value)
    return [...fields]
  }
}

/** What is to be expanded is JSON. */
function readerOf(request: SearchRequest, definition: Definition, name: string): Reader<string | null> {
  const { query, format, returned, sortBy } = request
  const slot = query.distances.indexOf(name)
  if (slot >= 0) {
    const print = format === 'expanded' ? JSON.stringify : (n: number) => formatDoubleG(n, DISTANCE_DIGITS)
    return ({ distances }) => (Number.isNaN(distances[slot]) ? null : print(distances[slot]!))
  }
  const read = textReader(definition, name, format)
  if (name === '__key')
    return ({ key }, document) => read(document) ?? (format === 'expanded' ? JSON.stringify(key) : key)
  const isSortKey = returned === null && isNormalised(sortBy!.field!)
  return (_, document) => (isSortKey ? normalised(read(document)) : read(document))
}
