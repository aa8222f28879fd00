/** Writes the rows of FT.AGGREGATE and FT.CURSOR READ. */
import type { ReplyWriter } from '../../../shared/resp/reply-writer.ts'
import type { Format } from '../fields.ts'
import { writeJson, writeNumber, writeResults } from '../reply.ts'
import type { Pipeline } from './pipeline.ts'
import { formatNumber, isList, isSelection, type Row, type Value } from './value.ts'

/** What a reply has beyond the values, since each row repeats the names of its properties. */
export function bytesOfNames({ outputs }: Pipeline, rows: number): number {
  return rows * outputs.keys().reduce((sum, { length }) => sum + length, 0)
}

export function writeRows(reply: ReplyWriter, pipeline: Pipeline, rows: readonly Row[], total: number): void {
  writeResults(reply, pipeline, total, rows, 1, row => {
    if (reply.resp3) reply.status('extra_attributes')
    writeProperties(reply, pipeline, row)
  })
}

export function writeProperties(
  reply: ReplyWriter,
  { outputs, allColumn, format }: Pipeline,
  row: Row,
): void {
  const pairs: (readonly [string, Value])[] = []
  for (const [name, column] of outputs) if (row[column] !== undefined) pairs.push([name, row[column]])
  const all = allColumn < 0 ? [] : (row[allColumn] as [string, string][])
  for (const [name, text] of all)
    if (!outputs.has(name)) pairs.push([name, format === 'first' ? text : { first: null, json: text }])
  reply.map(pairs.length)
  for (const [name, value] of pairs) {
    reply.bulkText(name)
    writeValue(reply, value, format)
  }
}

function writeValue(reply: ReplyWriter, value: Value, format: Format): void {
  if (value === null) reply.null()
  else if (typeof value === 'string') reply.bulkText(value)
  else if (isSelection(value)) writeJson(reply, value.json, format)
  else if (isList(value)) {
    reply.array(value.length)
    for (const element of value) writeValue(reply, element, format)
  } else if (format === 'expanded') writeNumber(reply, value)
  else reply.bulkText(formatNumber(value))
}
