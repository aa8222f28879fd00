/** Writes the reply of FT.SEARCH, whose frame FT.AGGREGATE has too. */
import { formatDouble17g } from '../../shared/bytes/double.ts'
import { latin1Bytes } from '../../shared/bytes/text.ts'
import type { ReplyWriter } from '../../shared/resp/reply-writer.ts'
import { JsonText } from '../values/json/text.ts'
import { isList, type Value } from './aggregate/value.ts'
import type { Format } from './fields.ts'
import type { SearchRequest } from './request.ts'
import { type Hit, isRelative, type SearchResult, scaleOf } from './results.ts'

/** Writes the error, if the client's protocol lacks the types for a format. */
export function refusesFormat(reply: ReplyWriter, format: Format): boolean {
  if (format !== 'expanded' || reply.resp3) return false
  reply.error('EXPAND format is only supported with RESP3')
  return true
}

export function writeNumber(reply: ReplyWriter, number: number): void {
  if (Number.isInteger(number) && Math.abs(number) < 2 ** 63) reply.bigInteger(BigInt(number))
  else reply.double(number)
}

/** A text as it is; or, expanded, the JSON in it. */
export function writeJson(reply: ReplyWriter, text: string, format: Format): void {
  if (format === 'expanded') writeExpanded(reply, JsonText.of(latin1Bytes(text)), 0)
  else reply.bulkText(text)
}

function writeExpanded(reply: ReplyWriter, json: JsonText, at: number): void {
  const kind = json.kind(at)
  if (kind === 'null') reply.null()
  else if (kind === 'string') reply.bulkText(json.string(at))
  else if (kind === 'boolean') reply.integer(Number(json.source(at) === 'true'))
  else if (kind === 'number') writeNumber(reply, Number(json.source(at)))
  else {
    const children = json.children(at)
    reply[kind === 'array' ? 'array' : 'map'](children.length)
    for (const child of children) {
      writeExpanded(reply, json, child)
      if (kind === 'object') writeExpanded(reply, json, json.valueOf(child))
    }
  }
}

/** A flat array in RESP2, a map in RESP3. `write` makes `parts` values of a result, with labels in RESP3. */
export function writeResults<Result>(
  reply: ReplyWriter,
  { format, query }: Pick<SearchRequest, 'format' | 'query'>,
  total: number,
  results: readonly Result[],
  parts: number,
  write: (result: Result) => void,
): void {
  if (refusesFormat(reply, format)) return
  if (!reply.resp3) {
    reply.array(1 + parts * results.length)
    reply.integer(total)
    for (const result of results) write(result)
    return
  }
  reply.map(5)
  reply.status('attributes')
  reply.array(0)
  reply.status('format')
  reply.status(format === 'expanded' ? 'EXPAND' : 'STRING')
  reply.status('results')
  reply.array(results.length)
  for (const result of results) {
    reply.map(parts + 1)
    write(result)
    reply.status('values')
    reply.array(0)
  }
  reply.status('total_results')
  reply.integer(total)
  reply.status('warning')
  writeWarnings(reply, query)
}

export function writeWarnings(reply: ReplyWriter, { warnings }: SearchRequest['query']): void {
  reply.array(warnings.size)
  for (const warning of warnings) reply.bulkText(warning)
}

export function writeSearch(reply: ReplyWriter, request: SearchRequest, { total, hits }: SearchResult): void {
  const { withScores, withPayloads, withSortKeys, hasContent } = request
  const parts = 1 + Number(withScores) + Number(withPayloads) + Number(withSortKeys) + Number(hasContent)
  writeResults(reply, request, total, hits, parts, hit => writeHit(reply, request, hit))
}

function writeScore(reply: ReplyWriter, { query, explains }: SearchRequest, hit: Hit): void {
  const score = hit.score / scaleOf(query, hit.highest)
  if (!explains) return reply.double(score)
  reply.array(2)
  reply.double(score)
  if (!isRelative(query)) return writeExplanation(reply, hit.explanation!)
  const [share, own, best] = [score, hit.score, hit.highest].map(each => each.toFixed(2))
  const summary = `Final BM25STD.NORM: ${share} = Original Score: ${own} / Max Score: ${best}`
  writeExplanation(reply, [summary, hit.explanation![1]!])
}

function writeExplanation(reply: ReplyWriter, explanation: Value): void {
  if (!isList(explanation)) return reply.bulkText(explanation as string)
  reply.array(explanation.length)
  for (const part of explanation) writeExplanation(reply, part)
}

function writeHit(reply: ReplyWriter, request: SearchRequest, hit: Hit): void {
  const { key, payload, sortKey, fields } = hit
  const label = (name: string): void => {
    if (reply.resp3) reply.status(name)
  }
  label('id')
  reply.bulkText(key)
  if (request.withScores) {
    label('score')
    writeScore(reply, request, hit)
  }
  if (request.withPayloads) {
    label('payload')
    if (payload === null) reply.null()
    else reply.bulkText(payload)
  }
  if (request.withSortKeys) {
    label('sortkey')
    if (sortKey === null) reply.null()
    else reply.bulkText(typeof sortKey === 'number' ? `#${formatDouble17g(sortKey)}` : `$${sortKey}`)
  }
  if (!request.hasContent) return
  label('extra_attributes')
  reply.map(fields.length)
  for (const [name, value] of fields) {
    reply.bulkText(name)
    writeJson(reply, value, request.format)
  }
}
