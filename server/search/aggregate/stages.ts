/**
 * The stages of an aggregation, as generators that pull rows from each other. A stage yields `undefined` for
 * each step that has made no row, so whoever pulls can stop after any small amount of work and go on later:
 * in the next slice, or with the next FT.CURSOR READ.
 */
import { metered, type Profile } from '../profile/profile.ts'
import type { Pause } from '../steps.ts'
import { TopCollector } from '../top-collector.ts'
import type { Expression } from './expression.ts'
import type { Accumulator, Means, Reducer } from './reducers.ts'
import {
  bytesOf,
  identity,
  isList,
  isTrue,
  normalised,
  type Property,
  plain,
  type Row,
  sortOrder,
  type Value,
} from './value.ts'

export type Flow = Generator<Row | undefined, void>

export interface SortKey extends Property {
  /** -1 for descending. */
  readonly sign: number
}

/** SORTBY, LIMIT, or both. */
export interface Arrange {
  readonly does: 'arrange'
  readonly keys: readonly SortKey[]
  readonly offset: number
  readonly count: number
  /** Without keys: it reads on after its last row, to count the rest. */
  readonly countsAll?: boolean
}

interface Filter {
  readonly does: 'filter'
  readonly expression: Expression
  /** Its rows are already in the total, which those that it drops must leave. */
  readonly isCounted: boolean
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
  | Filter
  | Arrange
  | Group

export interface Run extends Means {
  /** The number of rows that the last SORTBY or LIMIT has had to choose from; null without one. */
  total: number | null
  /** Set if the steps since the last pause have worked on the index, and not on the query. */
  pause: Pause
  profile?: Profile | undefined
}

/** Making so many bytes of a row counts as one more step. */
export const STEP_BYTES = 4096
/** An entry of the map of groups, and an accumulator, without their values. */
const GROUP_BYTES = 96
const ACCUMULATOR_BYTES = 96

/** The rows that come out of the stages. */
export function through(stages: readonly Stage[], source: Flow, run: Run): Flow {
  return stages.reduce((rows, stage) => metered(run.profile, ...begun(stage, rows, run)), source)
}

/** With its name in a profile. */
function begun(stage: Stage, rows: Flow, run: Run): [string, Flow] {
  if (stage.does === 'apply') return ['Projector', apply(rows, stage.column, stage.expression, run)]
  if (stage.does === 'filter') return ['Filter', filter(rows, stage, run)]
  if (stage.does === 'group') return ['Grouper', group(rows, stage, run)]
  return stage.keys.length > 0
    ? ['Sorter', sort(rows, stage, run)]
    : ['Pager/Limiter', limit(rows, stage, run)]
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

function* filter(rows: Flow, { expression, isCounted }: Filter, run: Run): Flow {
  for (const row of rows) {
    const isDropped = row !== undefined && !isTrue(expression(row))
    if (isDropped && isCounted && run.total !== null) run.total--
    yield isDropped ? undefined : row
  }
}

function* limit(rows: Flow, { offset, count, countsAll }: Arrange, run: Run): Flow {
  let seen = 0
  for (const row of rows) {
    if (row !== undefined) run.total = seen++ === 0 ? 1 : (run.total ?? 0) + 1
    yield seen > offset && seen <= offset + count ? row : undefined
    if (seen >= offset + count && !countsAll) break
  }
}

interface Sorted {
  readonly row: Row
  /** The row as the keys see it. */
  readonly seen: Row
  readonly bytes: number
  /** Equal rows keep the order in which they came. */
  readonly arrival: number
}

function* sort(rows: Flow, { keys, offset, count }: Arrange, run: Run): Flow {
  const top = new TopCollector<Sorted>(Infinity, (a, b) => {
    for (const { column, sign } of keys) {
      const order = sortOrder(a.seen[column], b.seen[column], sign)
      if (order !== 0) return order
    }
    return a.arrival - b.arrival
  })
  const folded = new Set(keys.filter(({ isFolded }) => isFolded).map(({ column }) => column))
  let arrival = 0
  for (const row of rows) {
    yield
    if (row === undefined) continue
    const seen =
      folded.size === 0 ? row : row.map((value, at) => (folded.has(at) ? normalised(value) : value))
    const bytes = bytesOf(row) * (seen === row ? 1 : 2)
    top.add({ row, seen, bytes, arrival: arrival++ })
    run.budget.take(bytes - (top.size > offset + count ? top.pop().bytes : 0))
  }
  run.total = arrival
  const lastFirst: Sorted[] = []
  while (top.size > offset) {
    lastFirst.push(top.pop())
    yield
  }
  for (let next = lastFirst.pop(); next !== undefined; next = lastFirst.pop()) {
    run.budget.take(-next.bytes)
    yield next.row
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
    const name = values.length === 1 ? plain(values[0]!) : identity(values)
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
