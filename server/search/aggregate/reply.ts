/** Writes the rows of FT.AGGREGATE and FT.CURSOR READ: a flat array in RESP2, a map in RESP3. */
import type { ReplyWriter } from '../../../shared/resp/reply-writer.ts'
import type { Pipeline } from './pipeline.ts'
import { formatNumber, isList, type Row, type Value } from './value.ts'

/** What a reply has beyond the values, since each row repeats the names of its properties. */
export function bytesOfNames({ outputs }: Pipeline, rows: number): number {
  return rows * outputs.keys().reduce((sum, { length }) => sum + length, 0)
}

export function writeRows(reply: ReplyWriter, pipeline: Pipeline, rows: readonly Row[], total: number): void {
  if (!reply.resp3) {
    reply.array(1 + rows.length)
    reply.integer(total)
    for (const row of rows) writeRow(reply, pipeline, row)
    return
  }
  reply.map(5)
  reply.status('attributes')
  reply.array(0)
  reply.status('format')
  reply.status('STRING')
  reply.status('results')
  reply.array(rows.length)
  for (const row of rows) {
    reply.map(2)
    reply.status('extra_attributes')
    writeRow(reply, pipeline, row)
    reply.status('values')
    reply.array(0)
  }
  reply.status('total_results')
  reply.integer(total)
  reply.status('warning')
  reply.array(0)
}

function writeRow(reply: ReplyWriter, { outputs, allColumn }: Pipeline, row: Row): void {
  const pairs: (readonly [string, Value])[] = []
  for (const [name, column] of outputs) if (row[column] !== undefined) pairs.push([name, row[column]])
  if (allColumn >= 0)
    for (const pair of row[allColumn] as [string, string][]) if (!outputs.has(pair[0])) pairs.push(pair)
  reply.map(pairs.length)
  for (const [name, value] of pairs) {
    reply.bulkText(name)
    writeValue(reply, value)
  }
}

function writeValue(reply: ReplyWriter, value: Value): void {
  if (value === null) reply.null()
  else if (isList(value)) {
    reply.array(value.length)
    for (const element of value) writeValue(reply, element)
  } else reply.bulkText(typeof value === 'number' ? formatNumber(value) : value)
}
