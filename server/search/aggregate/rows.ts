/** The two ends of a pipeline: rows from the documents of an index, and rows that are pulled in steps. */
import type { Index } from '../index/index.ts'
import { isPause, matchesOf } from '../query/matches.ts'
import { Pace, type Steps } from '../steps.ts'
import type { Visibility } from '../visibility.ts'
import type { Pipeline } from './pipeline.ts'
import { type Flow, type Run, STEP_BYTES, through } from './stages.ts'
import { bytesOf, type Row } from './value.ts'

/** One step of a flow, in units of `Pace`. */
const STEP_WORK = 32

/** A row for each match, in no certain order. */
export function* documentRows(index: Index, pipeline: Pipeline, visibility: Visibility, run: Run): Flow {
  for (const match of matchesOf(index, pipeline.query, visibility, pipeline.isScored, run.budget)) {
    const document = isPause(match) ? null : match.open()
    if (isPause(match)) run.pause ??= match
    if (isPause(match) || document === null) {
      yield
      continue
    }
    const row: Row = []
    let bytes = 0
    for (const { column, read } of pipeline.inputs) {
      row[column] = read(match, document)
      if ((bytes += bytesOf(row[column])) > STEP_BYTES) run.budget.expectRoom(bytes)
    }
    for (; bytes > STEP_BYTES; bytes >>>= 1) yield
    yield row
  }
}

/** For KNN, the nearest of the rows, the very nearest first; otherwise all as they come. */
export function nearestFirst({ query: { nearest } }: Pipeline, rows: Flow, run: Run): Flow {
  if (nearest === null) return rows
  const keys = [{ column: nearest.slot, sign: 1 }]
  return through([{ does: 'arrange', keys, offset: 0, count: nearest.count }], rows, { ...run })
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
