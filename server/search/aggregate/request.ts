/** Reads a request of FT.AGGREGATE. Steps take effect in their order; other options may come anywhere. */

import type { Args } from '../../../shared/resp/args.ts'
import { notBuilt } from '../error.ts'
import { formatOf, readExpands } from '../fields.ts'
import { defaultQueryOptions, readQueryOption } from '../query/options.ts'
import { parseQuery } from '../query/parse-query.ts'
import type { Definition } from '../schema/definition.ts'
import { textsOf, Words } from '../words.ts'
import { type Pipeline, PipelineBuilder } from './pipeline.ts'
import { StepList } from './step-list.ts'
import { bytesOf } from './value.ts'

const CURSOR_COUNT = 1000
const IDLE_MS_MAX = 300_000

export interface CursorOptions {
  /** Rows for each reply. */
  readonly count: number
  readonly idleMs: number
}

export interface Aggregation extends Pipeline {
  readonly cursor: CursorOptions | null
  /** About what it takes on the heap. */
  readonly bytes: number
}

/** @throws SearchError */
export function parseAggregate(
  args: Args,
  definition: Definition,
  dialect: number,
  rowsMax = Infinity,
): Aggregation {
  const texts = textsOf(args, 3)
  const words = new Words(texts)
  const options = defaultQueryOptions(dialect)
  const steps = new StepList(words, rowsMax)
  let [isScored, countsAll, expands] = [false, false, false]
  let cursor: CursorOptions | null = null
  while (!words.done) {
    if (words.take('ADDSCORES')) isScored = true
    else if (words.take('WITHCURSOR')) cursor = readCursor(words)
    else if (words.take('WITHCOUNT')) countsAll = true
    else if (words.take('WITHOUTCOUNT')) countsAll = false
    else if (words.take('FORMAT')) expands = readExpands(words)
    else if (words.take('WITHSCHEMA')) throw notBuilt('The option WITHSCHEMA of FT.AGGREGATE')
    else if (!steps.read() && !readQueryOption(words, options)) throw words.unknown()
  }
  const query = parseQuery(args.text(2), definition, options)
  const settings = { query, isScored, countsAll, format: formatOf(definition, options.dialect, expands) }
  const given = [...query.distances, ...(isScored ? ['__score'] : [])].map(name => ({ name, as: name }))
  const builder = new PipelineBuilder(settings, definition, [...given, ...steps.loads])
  for (const load of given) builder.load(load)
  steps.build(builder)
  return { ...builder.finish(), cursor, bytes: bytesOf(texts) + query.bytes + steps.bytes }
}

/** After WITHCURSOR. */
export function readCursor(words: Words): CursorOptions {
  let [count, idleMs] = [0, 0]
  for (;;) {
    if (words.take('COUNT')) count = words.count()
    else if (words.take('MAXIDLE')) idleMs = words.count()
    else return { count: count || CURSOR_COUNT, idleMs: Math.min(idleMs || IDLE_MS_MAX, IDLE_MS_MAX) }
  }
}
