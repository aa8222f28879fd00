/** What a query of a range of time asks for. */
import type { Aggregate } from './aggregator.ts'

export interface Aggregation {
  /** A row has one value for each. */
  readonly aggregates: readonly Aggregate[]
  readonly duration: number
  /** A time at which a bucket begins. */
  readonly alignment: number
  /** How long after its start a bucket is reported. */
  readonly shift: number
  /** Whether buckets without samples are reported too. */
  readonly hasEmpty: boolean
}

export interface Query {
  readonly from: number
  readonly to: number
  readonly isReversed: boolean
  /** The most rows. */
  readonly count: number
  /** Only samples at these times count. */
  readonly times: ReadonlySet<number> | null
  /** Only samples with such values count. */
  readonly values: { readonly min: number; readonly max: number } | null
  readonly aggregation: Aggregation | null
}

/** The numbers in each row of the result. */
export function widthOf({ aggregation }: Query): number {
  return 1 + (aggregation?.aggregates.length ?? 1)
}

export type Filter = Pick<Query, 'times' | 'values'>

export function passes({ times, values }: Filter, time: number, value: number): boolean {
  return (
    (values === null || (value >= values.min && value <= values.max)) && (times === null || times.has(time))
  )
}
