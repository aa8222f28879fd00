/** The two ends of a pipeline: rows from the documents of an index, and rows that are pulled in steps. */
import type { Index } from '../index/index.ts'
import type { Source } from '../index/source.ts'
import { metered } from '../profile/profile.ts'
import { isPause, type Match, matchesOf } from '../query/matches.ts'
import { isRelative, scaleOf } from '../results.ts'
import { Pace, type Pause, type Steps } from '../steps.ts'
import type { Visibility } from '../visibility.ts'
import type { Pipeline } from './pipeline.ts'
import { type Flow, type Run, STEP_BYTES, through } from './stages.ts'
import { bytesOf, type Row } from './value.ts'

/** One step of a flow, in units of `Pace`. */
const STEP_WORK = 32

/** A row for each match, in no certain order. */
export function documentRows(index: Index, pipeline: Pipeline, visibility: Visibility, run: Run): Flow {
  const query = run.profile?.watch(pipeline.query) ?? pipeline.query
  const matches = matchesOf(index, query, visibility, pipeline.isScored, run.budget)
  return metered(run.profile, 'Loader', loaded(metered(run.profile, 'Index', matches), pipeline, run))
}

function* loaded(matches: Iterable<Match | Pause>, pipeline: Pipeline, run: Run): Flow {
  for (const match of matches) {
    const document = isPause(match) ? null : match.open()
    if (isPause(match)) run.pause ??= match
    if (isPause(match) || document === null) {
      yield
      continue
    }
    const row = rowOf(pipeline, match, document, run)
    for (let bytes = bytesOf(row); bytes > STEP_BYTES; bytes >>>= 1) yield
    yield row
  }
}

export function rowOf({ inputs }: Pipeline, match: Match, document: Source, { budget }: Run): Row {
  const row: Row = []
  let bytes = 0
  for (const { column, read } of inputs) {
    row[column] = read(match, document)
    if ((bytes += bytesOf(row[column])) > STEP_BYTES) budget.expectRoom(bytes)
  }
  return row
}

/** Whether `ranked` must see the rows of all documents before the first step can run. */
export function needsAllRows({ query, isScored }: Pipeline): boolean {
  return query.nearest !== null || (isScored && isRelative(query))
}

/** Keeps the nearest rows for KNN, the very nearest first, and makes scores relative if they are to be. */
export function ranked(pipeline: Pipeline, all: Flow, run: Run): Flow {
  const { query, isScored, scoreColumns, width } = pipeline
  const sorted = (rows: Flow, column: number, sign: number, count: number): Flow => {
    const keys = [
      { column, sign },
      { column: width - 1, sign: 1 },
    ]
    return through([{ does: 'arrange', keys, offset: 0, count }], rows, { ...run })
  }
  const rows = query.nearest === null ? all : sorted(all, query.nearest.slot, 1, query.nearest.count)
  return isScored && isRelative(query) ? scaled(pipeline, sorted(rows, scoreColumns[0]!, -1, Infinity)) : rows
}

function* scaled({ query, scoreColumns }: Pipeline, bestFirst: Flow): Flow {
  let scale: number | undefined
  for (const row of bestFirst) {
    for (const column of row === undefined ? [] : scoreColumns) {
      const score = row![column] as number
      row![column] = score / (scale ??= scaleOf(query, score))
    }
    yield row
  }
}

/** The next rows, at most `count`. They are counted in the budget. */
export function* pull(flow: Flow, run: Run, count = Infinity): Steps<{ rows: Row[]; bytes: number }> {
  const pace = new Pace()
  const rows: Row[] = []
  let bytes = 0
  while (rows.length < count) {
    const { done, value: row } = flow.next()
    if (done) break
    if (row !== undefined) {
      const size = bytesOf(row)
      run.budget.take(size)
      bytes += size
      rows.push(row)
    }
    const { pause } = run
    run.pause = undefined
    if (pause !== undefined || pace.isDue(STEP_WORK)) yield pause
  }
  return { rows, bytes }
}
