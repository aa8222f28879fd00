/** Writes the reply of FT.SEARCH, whose frame FT.AGGREGATE has too. */
import { formatDouble17g } from '../../shared/bytes/double.ts'
import type { ReplyWriter } from '../../shared/resp/reply-writer.ts'
import type { SearchRequest } from './request.ts'
import type { Hit, SearchResult } from './results.ts'

/** A flat array in RESP2, a map in RESP3. `write` makes `parts` values of a result, with labels in RESP3. */
export function writeResults<Result>(
  reply: ReplyWriter,
  total: number,
  results: readonly Result[],
  parts: number,
  write: (result: Result) => void,
): void {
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
  reply.status('STRING')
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
  reply.array(0)
}

export function writeSearch(reply: ReplyWriter, request: SearchRequest, { total, hits }: SearchResult): void {
  const parts = 1 + Number(request.withScores) + Number(request.withSortKeys) + Number(request.hasContent)
  writeResults(reply, total, hits, parts, hit => writeHit(reply, request, hit))
}

function writeHit(reply: ReplyWriter, request: SearchRequest, { key, score, sortKey, fields }: Hit): void {
  const label = (name: string): void => {
    if (reply.resp3) reply.status(name)
  }
  label('id')
  reply.bulkText(key)
  if (request.withScores) {
    label('score')
    reply.double(score)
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
    reply.bulkText(value)
  }
}
