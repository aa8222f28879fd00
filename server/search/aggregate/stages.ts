/**
 * The stages of an aggregation, as generators that pull rows from each other. A stage yields `undefined` for
 * each step that has made no row, so whoever pulls can stop after any small amount of work and go on later:
 * in the next slice, or with the next FT.CURSOR READ.
 */
import type { Pause } from '../steps.ts'
import { TopCollector } from '../top-collector.ts'
import type { Expression } from './expression.ts'
import type { Accumulator, Means, Reducer } from './reducers.ts'
import { bytesOf, identity, isList, isTrue, type Row, sortOrder, type Value } from './value.ts'

export type Flow = Generator<Row | undefined, void>

export interface SortKey {
  readonly column: number
  /** -1 for descending. */
  readonly sign: number
}

/** SORTBY, LIMIT, or both. */
export interface Arrange {
  readonly does: 'arrange'
  readonly keys: readonly SortKey[]
  readonly offset: number
  readonly count: number
}

/** Its rows have the values of `columns`, and then one value for each reducer. */
export interface Group {
  readonly does: 'group'
  readonly columns: readonly number[]
  readonly reducers: readonly Reducer[]
  /**
   * In a cluster: a shard gives the reducers' `states` for their results, and one node `merges` such rows.
   */
  readonly part?: 'states' | 'merges'
}

export type Stage =
  | { readonly does: 'apply'; readonly column: number; readonly expression: Expression }
  | { readonly does: 'filter'; readonly expression: Expression }
  | Arrange
  | Group

export interface Run extends Means {
  /** The number of rows that the last SORTBY or LIMIT has had to choose from; null without one. */
  total: number | null
  /** Set if the steps since the last pause have worked on the index, and not on the query. */
  pause: Pause
}

/** Making so many bytes of a row counts as one more step. */
export const STEP_BYTES = 4096
/** An entry of the map of groups, and an accumulator, without their values. */
const GROUP_BYTES = 96
const ACCUMULATOR_BYTES = 96

/** The rows that come out of the stages. */
export function through(stages: readonly Stage[], source: Flow, run: Run): Flow {
  let flow = source
  /** The documents have been read before the first row comes, so counting the rest costs little. */
  let isGathered = false
  for (const stage of stages) {
    if (stage.does === 'apply') flow = apply(flow, stage.column, stage.expression, run)
    else if (stage.does === 'filter') flow = filter(flow, stage.expression)
    else if (stage.does === 'group') flow = group(flow, stage, run)
    else if (stage.keys.length > 0) flow = sort(flow, stage, run)
    else flow = limit(flow, stage, isGathered || stage.count === 0, run)
    isGathered ||= stage.does === 'group' || (stage.does === 'arrange' && stage.keys.length > 0)
  }
  return flow
}

function* apply(rows: Flow, column: number, expression: Expression, run: Run): Flow {
  for (const row of rows) {
    if (row !== undefined) {
      row[column] = expression(row)
      if (bytesOf(row[column]) > STEP_BYTES) {
        run.budget.expectRoom(bytesOf(row))
        yield
      }
    }
    yield row
  }
}

function* filter(rows: Flow, expression: Expression): Flow {
  for (const row of rows) yield row !== undefined && isTrue(expression(row)) ? row : undefined
}

function* limit(rows: Flow, { offset, count }: Arrange, countsAll: boolean, run: Run): Flow {
  let seen = 0
  for (const row of rows) {
    if (row !== undefined) seen++
    yield seen > offset && seen <= offset + count ? row : undefined
    if (seen >= offset + count && !countsAll) break
  }
  run.total = seen
}

function* sort(rows: Flow, { keys, offset, count }: Arrange, run: Run): Flow {
  /** Equal rows keep the order in which they came. */
  const top = new TopCollector<{ row: Row; arrival: number }>(Infinity, (a, b) => {
    for (const { column, sign } of keys) {
      const order = sortOrder(a.row[column], b.row[column], sign)
      if (order !== 0) return order
    }
    return a.arrival - b.arrival
  })
  let seen = 0
  for (const row of rows) {
    yield
    if (row === undefined) continue
    top.add({ row, arrival: seen++ })
    run.budget.take(bytesOf(row) - (top.size > offset + count ? bytesOf(top.pop().row) : 0))
  }
  run.total = seen
  const lastFirst: Row[] = []
  while (top.size > offset) {
    lastFirst.push(top.pop().row)
    yield
  }
  for (let row = lastFirst.pop(); row !== undefined; row = lastFirst.pop()) {
    run.budget.take(-bytesOf(row))
    yield row
  }
}

/** A row with an array in a column of the group belongs to the group of each element. */
function* combinations(values: readonly Value[]): Generator<readonly Value[], void> {
  const at = values.findIndex(isList)
  if (at < 0) return yield values
  const list = values[at] as readonly Value[]
  for (const element of list.length > 0 ? list : [null]) yield* combinations(values.with(at, element))
}

function* group(rows: Flow, { columns, reducers, part }: Group, run: Run): Flow {
  const groups = new Map<Value, { values: readonly Value[]; accumulators: Accumulator[] }>()
  const add = (values: readonly Value[], row: Row): void => {
    const name = values.length === 1 ? values[0]! : identity(values)
    let found = groups.get(name)
    if (found === undefined) {
      run.budget.take(GROUP_BYTES + 2 * bytesOf(values) + reducers.length * ACCUMULATOR_BYTES)
      found = { values, accumulators: reducers.map(reducer => reducer(run)) }
      groups.set(name, found)
    }
    if (part === 'merges')
      for (const [i, each] of found.accumulators.entries()) each.merge(row[values.length + i]!)
    else for (const each of found.accumulators) each.add(row)
  }
  for (const row of rows) {
    yield
    if (row === undefined) continue
    const values = columns.map((column, i) => row[part === 'merges' ? i : column] ?? null)
    if (!values.some(isList)) add(values, row)
    else for (const each of combinations(values)) yield void add(each, row)
  }
  run.total = null
  for (const { values, accumulators } of groups.values())
    yield [...values, ...accumulators.map(each => (part === 'states' ? each.state() : each.result()))]
}
