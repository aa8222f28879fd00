/** Writes the rows of FT.AGGREGATE and FT.CURSOR READ. */
import type { ReplyWriter } from '../../../shared/resp/reply-writer.ts'
import { writeResults } from '../reply.ts'
import type { Pipeline } from './pipeline.ts'
import { formatNumber, isList, type Row, type Value } from './value.ts'

/** What a reply has beyond the values, since each row repeats the names of its properties. */
export function bytesOfNames({ outputs }: Pipeline, rows: number): number {
  return rows * outputs.keys().reduce((sum, { length }) => sum + length, 0)
}

export function writeRows(reply: ReplyWriter, pipeline: Pipeline, rows: readonly Row[], total: number): void {
  writeResults(reply, total, rows, 1, row => writeRow(reply, pipeline, row))
}

function writeRow(reply: ReplyWriter, { outputs, allColumn }: Pipeline, row: Row): void {
  const pairs: (readonly [string, Value])[] = []
  for (const [name, column] of outputs) if (row[column] !== undefined) pairs.push([name, row[column]])
  if (allColumn >= 0)
    for (const pair of row[allColumn] as [string, string][]) if (!outputs.has(pair[0])) pairs.push(pair)
  if (reply.resp3) reply.status('extra_attributes')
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
